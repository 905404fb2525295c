/** Serves writes and host descriptions from this broker's replicas. It never forwards a request. */
import type {
  ForwardSamplesReply,
  ForwardSamplesRequest,
  GetLeadershipReply,
  Part,
  PartOutcome,
} from '@ringwatch/contracts';
import { FirstDeltas, submitChecked, submitSamplesChecked, toItemFault } from '@ringwatch/ingest';
import { Fault, toFault } from '@ringwatch/kernel';
import {
  Block,
  LIMITS_CEILING,
  resolveSchemas,
  toPlain,
  type PlainReport,
  type SchemaTable,
  type Selection,
} from '@ringwatch/metrics';
import type { DeleteSeries, RetireHost } from '@ringwatch/partition';
import type { NodeId } from '@ringwatch/raft';
import type { HostStorage, Outcome, PartitionReplica, SampleOutcome, SampleWrite } from '@ringwatch/replica';
import { toForwardReply, writeOfRequest } from './forwarded-samples.ts';

type ServingReplica = Pick<PartitionReplica, 'state' | 'writer' | 'reader' | 'flush'>;

/** The part of `ReplicaSet` that routing uses. */
export interface LocalPartitions {
  readonly count: number;
  readonly local: ReadonlyMap<
    number,
    { readonly leader: NodeId; readonly replica: ServingReplica; readonly group: { readonly term: number } }
  >;
  serves(partition: number): boolean;
  partitionOf(hostId: string): number;
  /** @throws {Fault} `unavailable` if the replica is not open or has stopped. */
  replica(partition: number): ServingReplica;
}

/** The log position of a host's deletion. */
export interface HostDeletion {
  readonly partition: number;
  readonly index: number;
}

/** The descriptions of a host, by topic. Each survives a round trip through JSON. */
export interface HostDescriptions {
  /** The storage clusters that hold the host's reports. */
  readonly storage: HostStorage;
  /** The host's reports that the store refused. */
  readonly refused: {
    readonly count: number;
    readonly last: { readonly refused: PlainReport; readonly kept?: PlainReport }[];
  };
}

export class LocalWrites {
  readonly #deltas = new FirstDeltas();

  constructor(
    private readonly partitions: LocalPartitions,
    private readonly nodeId: NodeId,
  ) {}

  /**
   * @param checks the `LeaderCheck` bits to apply first.
   * @throws {Fault} `unavailable` unless this broker leads the partition.
   */
  async submit(partition: number, selection: Selection, checks: number): Promise<Outcome> {
    const replica = this.partitions.replica(partition);
    if (checks === 0) return replica.writer.submit(selection);
    // A follower may lag, so it must not reject reports by its own state.
    if (this.#leaderOf(partition) !== this.nodeId) throw notLeader(partition);
    return submitChecked(replica.writer, selection, checks);
  }

  /** Stores a forwarded part. A broker that is not the leader names the leader, if it knows one. */
  async storePart(part: Part, table: SchemaTable): Promise<PartOutcome> {
    const { sequence, partition, checks = 0 } = part;
    try {
      // Decoded first: the sender omits the keys of these schemas from later parts, whatever the outcome.
      const selection = selectionOf(new Block(part.block), table);
      const { index, statuses } = await this.submit(partition, selection, checks);
      return { sequence, index, statuses: Buffer.from(statuses), fault: undefined };
    } catch (error) {
      const fault = toItemFault({ index: 0, fault: toFault(error) });
      const leader = fault.reason === 'not_leader' ? this.#leaderOf(partition) : 0;
      return { sequence, index: 0, statuses: Buffer.alloc(0), fault, ...(leader !== 0 && { leader }) };
    }
  }

  /** As {@link submit}, for samples. */
  async submitSamples(partition: number, write: SampleWrite, checks: number): Promise<SampleOutcome> {
    const replica = this.partitions.replica(partition);
    if (checks !== 0 && this.#leaderOf(partition) !== this.nodeId) throw notLeader(partition);
    return submitSamplesChecked(replica.writer, write, checks, this.#deltas);
  }

  /** Stores forwarded samples. A broker that is not the leader names the leader, if it knows one. */
  async storeForwardedSamples(request: ForwardSamplesRequest): Promise<ForwardSamplesReply> {
    const { partition, checks } = request;
    try {
      return toForwardReply(await this.submitSamples(partition, writeOfRequest(request), checks));
    } catch (error) {
      const leader = toFault(error).reason === 'not_leader' ? this.#leaderOf(partition) : 0;
      if (leader === 0) throw error;
      return { index: 0, accepted: 0, refusals: [], leader };
    }
  }

  /** @throws {Fault} as `ReplicaWriter.deleteHost`. */
  async deleteHost(hostId: string, by: string): Promise<HostDeletion> {
    const partition = this.partitions.partitionOf(hostId);
    return { partition, index: await this.partitions.replica(partition).writer.deleteHost(hostId, by) };
  }

  /** @throws {Fault} as `ReplicaWriter.retireHost`. */
  async retireHost(request: RetireHost): Promise<void> {
    const partition = this.partitions.partitionOf(request.hostId);
    await this.partitions.replica(partition).writer.retireHost(request);
  }

  /** @returns the log index. @throws {Fault} as `ReplicaWriter.deleteSeries`. */
  async deleteSeries(partition: number, deletion: DeleteSeries): Promise<number> {
    return this.partitions.replica(partition).writer.deleteSeries(deletion);
  }

  /** Whether {@link describeHost} has the data. With a shared store, only the leader has refused reports. */
  canDescribe(partition: number, topic: string): boolean {
    const { partitions } = this;
    return (
      partitions.serves(partition) && (topic !== 'refused' || partitions.replica(partition).flush.isFlushing)
    );
  }

  /** @throws {Fault} `invalid_argument` for an unknown topic, `unavailable` unless {@link canDescribe}. */
  describeHost(hostId: string, topic: string): HostDescriptions[keyof HostDescriptions] {
    if (topic !== 'storage' && topic !== 'refused')
      throw new Fault('invalid_argument', 'cannot describe a host: the topic must be storage or refused');
    const partition = this.partitions.partitionOf(hostId);
    const replica = this.partitions.replica(partition);
    if (!this.canDescribe(partition, topic)) throw notLeader(partition);
    if (topic === 'storage') return replica.reader.targets.storageOf(hostId);
    const { count, last } = replica.reader.refused.of(hostId);
    return {
      count,
      last: last.map(({ refused, kept }) => ({
        refused: toPlain(refused),
        ...(kept && { kept: toPlain(kept) }),
      })),
    };
  }

  /** Lists the partitions that this broker leads. */
  leadership(): GetLeadershipReply {
    const led = Array.from(this.partitions.local).filter(([, { leader }]) => leader === this.nodeId);
    return {
      partitions: led.map(([partition, { group, replica }]) => {
        return { partition, term: group.term, appliedIndex: replica.state.appliedIndex };
      }),
    };
  }

  #leaderOf(partition: number): NodeId {
    return this.partitions.local.get(partition)?.leader ?? 0;
  }
}

function notLeader(partition: number): Fault {
  return new Fault('unavailable', `this broker does not lead partition ${partition}`, {
    reason: 'not_leader',
  });
}

/** Selects every record of a block. @throws {Fault} if a schema is invalid or unknown. */
function selectionOf(block: Block, table: SchemaTable): Selection {
  const schemas = resolveSchemas(block.schemas, table, LIMITS_CEILING);
  const unknown = schemas.find((schema) => schema instanceof Fault);
  if (unknown !== undefined) throw unknown;
  const records: number[] = [];
  for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
  return { block, schemas, records };
}
