/** Sends writes and host administration to the leaders of their partitions: this broker, or any other. */
import { Fault, toFault } from '@ringwatch/kernel';
import type { Selection } from '@ringwatch/metrics';
import type { DeleteSeries, PartitionState, RetireHost } from '@ringwatch/partition';
import type { Outcome, SampleOutcome, SampleWrite } from '@ringwatch/replica';
import { outcomeOfReply, toForwardRequest } from './forwarded-samples.ts';
import { LeaderFinder, type LeaderFinderOptions } from './leader-finder.ts';
import {
  LocalWrites,
  type HostDeletion,
  type HostDescriptions,
  type LocalPartitions,
} from './local-writes.ts';
import type { Peers } from './peers.ts';

export interface WriteRouterOptions extends Omit<LeaderFinderOptions, 'probe'> {
  readonly partitions: LocalPartitions;
  readonly peers: Pick<
    Peers,
    'forward' | 'forwardSamples' | 'deleteHost' | 'retireHost' | 'forwardDeletion' | 'describeHost' | 'probe'
  >;
}

/** Reasons which guarantee that a request had no effect. */
const UNSENT_REASONS = new Set([
  'not_leader',
  'no_leader',
  'partition_not_hosted',
  'no_connection',
  'peer_unknown',
]);

export class WriteRouter {
  /** Serves the requests of other brokers. */
  readonly local: LocalWrites;
  readonly #finder: LeaderFinder;

  constructor(private readonly options: WriteRouterOptions) {
    this.local = new LocalWrites(options.partitions, options.nodeId);
    this.#finder = new LeaderFinder({ ...options, probe: (node) => options.peers.probe(node) });
  }

  /** Returns the local replica's state if admission checks may use it. */
  stateOf(partition: number): PartitionState | undefined {
    const { partitions } = this.options;
    return partitions.serves(partition) ? partitions.local.get(partition)?.replica.state : undefined;
  }

  leads(partition: number): boolean {
    const { partitions, nodeId } = this.options;
    return partitions.local.get(partition)?.leader === nodeId;
  }

  /**
   * Stores reports of one partition through its leader.
   * @param checks the `LeaderCheck` bits that the leader applies first.
   * @throws {Fault} as {@link LeaderFinder.run}. The reports may have been stored.
   */
  submit(partition: number, selection: Selection, checks = 0): Promise<Outcome> {
    const { nodeId, peers } = this.options;
    return this.#finder.run(partition, (node) =>
      node === nodeId
        ? this.local.submit(partition, selection, checks)
        : peers.forward(node, partition, selection, checks),
    );
  }

  /** As {@link submit}, for samples. */
  submitSamples(partition: number, write: SampleWrite, checks = 0): Promise<SampleOutcome> {
    const { nodeId, peers } = this.options;
    return this.#finder.run(partition, async (node) =>
      node === nodeId
        ? this.local.submitSamples(partition, write, checks)
        : outcomeOfReply(await peers.forwardSamples(node, toForwardRequest(partition, write, checks))),
    );
  }

  /**
   * Deletes a host through its partition's leader.
   * @throws {Fault} `not_found` / `host_not_found`, or as {@link LeaderFinder.run}.
   */
  async deleteHost(hostId: string, by: string): Promise<HostDeletion> {
    const { nodeId, partitions, peers } = this.options;
    let unconfirmed: Fault | undefined;
    try {
      return await this.#finder.run(partitions.partitionOf(hostId), async (node) => {
        try {
          return await (node === nodeId
            ? this.local.deleteHost(hostId, by)
            : peers.deleteHost(node, hostId, by));
        } catch (error) {
          const fault = toFault(error);
          if (fault.code !== 'not_found' && !UNSENT_REASONS.has(fault.reason)) unconfirmed = fault;
          throw fault;
        }
      });
    } catch (error) {
      // The unconfirmed attempt may have deleted the host, so "not found" could be false.
      throw toFault(error).code === 'not_found' ? (unconfirmed ?? error) : error;
    }
  }

  /** Retires a host through its partition's leader. @throws {Fault} as {@link LeaderFinder.run}. */
  async retireHost(request: RetireHost): Promise<void> {
    const { nodeId, partitions, peers } = this.options;
    await this.#finder.run(partitions.partitionOf(request.hostId), (node) =>
      node === nodeId ? this.local.retireHost(request) : peers.retireHost(node, request),
    );
  }

  /** Sends a request to a partition's leader. @throws {Fault} as {@link LeaderFinder.run}. */
  atLeader<T>(partition: number, send: (node: number) => Promise<T>): Promise<T> {
    return this.#finder.run(partition, send);
  }

  /** Appends a series deletion through a partition's leader. @throws {Fault} as {@link LeaderFinder.run}. */
  async deleteSeries(partition: number, deletion: DeleteSeries): Promise<void> {
    const { nodeId, peers } = this.options;
    await this.#finder.run<unknown>(partition, (node) =>
      node === nodeId
        ? this.local.deleteSeries(partition, deletion)
        : peers.forwardDeletion(node, { partition, json: JSON.stringify(deletion) }),
    );
  }

  /**
   * Describes a host from the local replica, or else from the leader.
   * @throws {Fault} as {@link LeaderFinder.run}.
   */
  async describeHost<T extends keyof HostDescriptions>(
    hostId: string,
    topic: T,
  ): Promise<HostDescriptions[T]> {
    const { nodeId, partitions, peers } = this.options;
    const partition = partitions.partitionOf(hostId);
    const describe = async (node: number): Promise<unknown> =>
      node === nodeId ? this.local.describeHost(hostId, topic) : peers.describeHost(node, hostId, topic);
    const isLocal = this.local.canDescribe(partition, topic);
    const description = await (isLocal ? describe(nodeId) : this.#finder.run(partition, describe));
    return description as HostDescriptions[T];
  }
}
