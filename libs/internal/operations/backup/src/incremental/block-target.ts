/** The cluster that a restore copies blocks into. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { readWholeBlock, type Bucket, type ByteRange, type LiveBlock } from '@ringwatch/history-blocks';
import type { BrokerApi } from '@ringwatch/operator-client';
import {
  locateReplicas,
  onLeader,
  PIECE_BYTES,
  retryTransient,
  type ClusterReplicas,
  type ReplicaClient,
} from '../transfer/replica-client.ts';

const HOSTS_PER_REQUEST = 500;

type Placement = BrokerResponses['placeHosts']['placements'][number];

/** Hosts that may share a block. */
export interface HostGroup extends Placement {
  readonly hostIds: string[];
}

export class BlockTarget {
  readonly #placements = new Map<string, Placement>();

  /** @param isShared true with Redis, where only a partition's leader stores blocks. */
  constructor(
    private readonly broker: BrokerApi,
    private readonly cluster: ClusterReplicas,
    private readonly isShared: boolean,
  ) {}

  async group(hostIds: readonly string[]): Promise<HostGroup[]> {
    const unknown = hostIds.filter((hostId) => !this.#placements.has(hostId));
    while (unknown.length > 0) {
      const value = { hostIds: unknown.splice(0, HOSTS_PER_REQUEST) };
      const response = await retryTransient(() =>
        this.broker.request('POST', 'backup/placements', { headers: {}, value }),
      );
      const { placements } = response as BrokerResponses['placeHosts'];
      for (const [i, hostId] of value.hostIds.entries())
        this.#placements.set(hostId, placements[i] as Placement);
    }
    const groups = new Map<string, HostGroup>();
    for (const hostId of hostIds) {
      const placement = this.#placements.get(hostId) as Placement;
      const key = JSON.stringify(placement);
      const group = groups.getOrInsertComputed(key, () => ({ ...placement, hostIds: [] }));
      group.hostIds.push(hostId);
    }
    return [...groups.values()];
  }

  /** Uploads a block of `bucket` to each store of its partition. @returns false if all of them had it. */
  async import(bucket: Bucket, block: LiveBlock): Promise<boolean> {
    const replicas = (this.cluster.replicas[block.partition] ?? []).filter(({ isDown }) => !isDown);
    const read = async (range: ByteRange): Promise<Uint8Array> =>
      (await bucket.read(block.name, [range]))[0] as Uint8Array;
    const upload = (replica: ReplicaClient): Promise<boolean> =>
      replica.import(block, readWholeBlock(block, PIECE_BYTES, read));
    if (this.isShared) return retryTransient(() => onLeader(block.partition, replicas, upload));
    const added = await Promise.all(replicas.map((replica) => retryTransient(() => upload(replica))));
    return added.includes(true);
  }

  /** Whether a partition has gained a replica, which may lack the imported blocks. */
  async hasMoved(): Promise<boolean> {
    if (this.isShared) return false;
    const { replicas } = await locateReplicas(this.broker);
    return replicas.some((current, partition) => {
      const known = new Set(this.cluster.replicas[partition]?.map(({ memberId }) => memberId));
      return current.some(({ memberId }) => !known.has(memberId));
    });
  }
}
