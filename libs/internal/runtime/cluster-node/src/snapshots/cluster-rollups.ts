/**
 * Reads and merges a host's hourly rollups for a backup or a restore, through any broker. Rollups are not in
 * the log, so with the embedded store a merge must reach every copy of the partition, including one that a
 * move is still filling. Redis needs one merge.
 */
import type { ControlState } from '@ringwatch/cluster';
import type { GetRollupsReply } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import type { RollupRecord } from '@ringwatch/metrics';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import { callPeer } from '../routing/call-peer.ts';
import type { Routing } from '../routing/routing.ts';

export interface ClusterRollupsOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly state: () => Pick<ControlState, 'members' | 'copiesOf' | 'hasRestoredBlocks'>;
  readonly control: Pick<ControlGroup, 'propose'>;
  readonly partitions: Pick<ReplicaSet, 'partitionOf' | 'serves' | 'replica'>;
  readonly routing: Pick<Routing, 'directory' | 'channels'>;
  /** True with Redis. */
  readonly isShared: boolean;
}

export interface RollupsPage {
  readonly records: readonly RollupRecord[];
  readonly corruptDays: readonly number[];
  readonly next?: number | undefined;
}

const REQUEST_TIMEOUT_MS = 10_000;

export class ClusterRollups {
  constructor(private readonly options: ClusterRollupsOptions) {}

  /** Reads a page of rollups from `start` on, Unix seconds. @throws {Fault} if no replica responds. */
  read(hostId: string, start: number, isImported = false): Promise<RollupsPage> {
    const { partitions, routing } = this.options;
    const partition = partitions.partitionOf(hostId);
    if (partitions.serves(partition)) {
      const { rollups } = partitions.replica(partition).reader;
      return isImported ? rollups.readImported(hostId, start) : rollups.read(hostId, start);
    }
    return this.#onAnyReplica(partition, (address) =>
      callPeer<GetRollupsReply>(
        { channels: routing.channels, address },
        REQUEST_TIMEOUT_MS,
        (peer, ...rest) => peer.getRollups({ hostId, start, isImported }, ...rest),
      ),
    );
  }

  /** Idempotent. Brokers that are marked down are skipped. @throws {Fault} as `HostRollups.merge`. */
  async merge(hostId: string, records: readonly RollupRecord[]): Promise<void> {
    const { partitions, routing, isShared, state, self } = this.options;
    const partition = partitions.partitionOf(hostId);
    if (isShared && partitions.serves(partition)) return this.mergeHere(hostId, records);
    const request = {
      hostId,
      records: records.map(({ day, schemas, data }) => ({
        day,
        schemas: [...schemas],
        data: Buffer.from(data),
      })),
    };
    const send = (address: string): Promise<unknown> =>
      callPeer({ channels: routing.channels, address }, REQUEST_TIMEOUT_MS, (peer, ...rest) =>
        peer.mergeRollups(request, ...rest),
      );
    if (isShared) {
      await this.#onAnyReplica(partition, send);
      return;
    }
    // From this entry on, a new broker copies the store, even while the log seems to have all history.
    if (!state().hasRestoredBlocks) await this.options.control.propose({ kind: 'restore' });
    const { members } = state();
    const holders = [...state().copiesOf(partition).keys()].flatMap((id) => members.get(id) ?? []);
    const up = holders.filter((member) => member.id === self || member.state !== 'down');
    if (up.length === 0) throw noReplica(partition, 'all its brokers are down');
    const located = routing.directory.replicasOf(partition);
    await Promise.all(
      up.map(({ id, addresses }) => {
        if (id === self) return this.mergeHere(hostId, records);
        return send(located.find((replica) => replica.id === id)?.address ?? addresses.grpc);
      }),
    );
  }

  /** Merges into this broker's store only. */
  async mergeHere(hostId: string, records: readonly RollupRecord[]): Promise<void> {
    const { partitions } = this.options;
    await partitions.replica(partitions.partitionOf(hostId)).reader.rollups.merge(hostId, records);
  }

  async #onAnyReplica<T>(partition: number, call: (address: string) => Promise<T>): Promise<T> {
    let problem = 'no broker serves it';
    for (const { address, isLocal } of this.options.routing.directory.replicasOf(partition)) {
      try {
        if (!isLocal) return await call(address);
      } catch (error) {
        const fault = toFault(error);
        if (fault.code !== 'unavailable' && fault.code !== 'deadline_exceeded') throw fault;
        problem = fault.detail;
      }
    }
    throw noReplica(partition, problem);
  }
}

function noReplica(partition: number, problem: string): Fault {
  return new Fault(
    'unavailable',
    `cannot reach the rollups of partition ${partition}: ${problem}; retry later`,
  );
}
