/** Sends writes to the leaders of their partitions, which may be this broker or any other. */
import type { Selection } from '@ringwatch/metrics';
import type { Outcome } from '@ringwatch/replica';
import type { HostDeletion, Partitions } from '../hosting/partitions.ts';
import { LeaderFinder, type LeaderFinderOptions } from './leader-finder.ts';
import type { Peers } from './peers.ts';

export interface WriteRouterOptions extends Omit<LeaderFinderOptions, 'probe'> {
  readonly local: Pick<Partitions, 'partitionOf' | 'submitHere' | 'deleteHostHere'>;
  readonly peers: Pick<Peers, 'forward' | 'deleteHost' | 'probe'>;
}

export class WriteRouter {
  readonly #finder: LeaderFinder;

  constructor(private readonly options: WriteRouterOptions) {
    this.#finder = new LeaderFinder({ ...options, probe: (node) => options.peers.probe(node) });
  }

  /**
   * Stores reports of one partition through its leader.
   * @throws {Fault} as {@link LeaderFinder.run}. The reports may have been stored.
   */
  submit(partition: number, selection: Selection): Promise<Outcome> {
    const { nodeId, local, peers } = this.options;
    return this.#finder.run(partition, (node) =>
      node === nodeId ? local.submitHere(partition, selection) : peers.forward(node, partition, selection),
    );
  }

  /**
   * Deletes a host through its partition's leader.
   * @throws {Fault} `not_found` / `host_not_found`, or as {@link LeaderFinder.run}.
   */
  deleteHost(hostId: string, by: string): Promise<HostDeletion> {
    const { nodeId, local, peers } = this.options;
    return this.#finder.run(local.partitionOf(hostId), (node) =>
      node === nodeId ? local.deleteHostHere(hostId, by) : peers.deleteHost(node, hostId, by),
    );
  }
}
