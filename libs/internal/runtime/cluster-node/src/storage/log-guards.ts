/**
 * Tells the stores what the broker's logs permit. The stores open first, so each guard refuses until its log
 * is open.
 */
import { needsMigration } from '@ringwatch/cluster';
import { migrationGap } from '@ringwatch/migration';
import type { SealingGuards } from '@ringwatch/sealing';
import type { HostedPartition } from '../hosting/hosted-partition.ts';
import type { ControlGroup } from '../membership/control-group.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';

type GuardedPartition = Pick<HostedPartition, 'hasCaughtUp' | 'unflushedFrom'>;

export class LogGuards implements SealingGuards {
  /** Set it when the control log is open. */
  control: Pick<ControlGroup, 'state'> | undefined;
  /** Set it when the local partitions are open. */
  partitions: { readonly local: ReadonlyMap<number, GuardedPartition> } | undefined;

  constructor(private readonly settings: Pick<SettingsHolder, 'hasBuckets'>) {}

  isAllowed(): boolean {
    if (this.control === undefined) return false;
    const { state } = this.control;
    // The import of a single-broker folder reads the store without its blocks.
    return !needsMigration(state) && migrationGap(state.members.values()) === undefined;
  }

  unflushedFrom(partition: number): number {
    if (this.partitions === undefined) return 0;
    return this.partitions.local.get(partition)?.unflushedFrom ?? Infinity;
  }

  knowsRoutes(partition: number): boolean {
    if (this.partitions === undefined) return false;
    return !this.settings.hasBuckets || this.hasCaughtUp(partition);
  }

  hasCaughtUp(partition: number): boolean {
    return this.partitions?.local.get(partition)?.hasCaughtUp ?? false;
  }

  /** Returns the time at which a recovery last restarted the partition empty. */
  restartedAtMs(partition: number): number | undefined {
    return this.control?.state.copies?.restartedAtMs(partition);
  }
}
