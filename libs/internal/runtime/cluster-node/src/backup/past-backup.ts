/** Serves the pasts and retirements of a partition's hosts to a backup, and logs those of a restore. */
import { SINCE_VERSION } from '@ringwatch/cluster';
import { Fault, isSystemHost } from '@ringwatch/kernel';
import type { RestoredPast } from '@ringwatch/partition';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import type { ControlGroup } from '../membership/control-group.ts';

/** A page ends when it has this many hosts, runs and label periods. */
const PAGE_ITEMS = 2_000;

export interface PastBackupOptions {
  readonly partitions: Pick<ReplicaSet, 'partitionOf' | 'replica'>;
  readonly readIndex: Pick<ReadIndex, 'catchUp'>;
  readonly control: Pick<ControlGroup, 'state'>;
}

export class PastBackup {
  constructor(private readonly options: PastBackupOptions) {}

  /** Whether every broker serves pasts, and can apply their entries. */
  get isSupported(): boolean {
    return this.options.control.state.clusterVersion >= SINCE_VERSION.pasts;
  }

  /** Omits a past that still lacks stored reports, so that a restore rebuilds it from them. */
  async list(partition: number, after: string): Promise<{ pasts: RestoredPast[]; next?: string }> {
    const { state } = await this.#catchUp(partition);
    const pasts: RestoredPast[] = [];
    let items = 0;
    for (const { hostId, past, latestSchema, retirement } of state.hosts.after(after)) {
      if (past.stored === 'has' || isSystemHost(hostId) || (latestSchema ?? retirement) === undefined)
        continue;
      const { arrival: _arrival, ...retired } = retirement ?? {};
      pasts.push(
        structuredClone({ hostId, ...past.times, retirement: retirement && (retired as typeof retirement) }),
      );
      items += 1 + past.times.runs.length + past.times.periods.length;
      if (items >= PAGE_ITEMS) return { pasts, next: hostId };
    }
    return { pasts };
  }

  /** Idempotent. It has no effect on a host that does not exist. @throws {Fault} unless this broker leads. */
  async restore(partition: number, past: RestoredPast): Promise<void> {
    if (!this.isSupported) {
      const version = `cluster version ${SINCE_VERSION.pasts}`;
      const detail = `cannot restore the past of a host below ${version}; finish the upgrade`;
      throw new Fault('failed_precondition', detail);
    }
    if (this.options.partitions.partitionOf(past.hostId) !== partition) {
      const detail = `cannot restore the past of a host: it does not belong to partition ${partition}`;
      throw new Fault('invalid_argument', detail, { reason: 'request_invalid' });
    }
    await this.options.partitions.replica(partition).writer.restorePast(past);
  }

  async #catchUp(partition: number): Promise<ReturnType<ReplicaSet['replica']>> {
    const [gap] = await this.options.readIndex.catchUp(partition);
    if (gap !== undefined) throw new Fault('unavailable', gap.why);
    return this.options.partitions.replica(partition);
  }
}
