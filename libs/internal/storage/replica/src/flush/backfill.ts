/** Accounts for history that bypasses the log: a copy from another replica, or restored blocks. */
import type { Report } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import type { ReplicaOptions } from '../replica-options.ts';
import type { WindowRevisions } from '../read/window-revisions.ts';
import type { Targets } from './targets.ts';
import type { Leadership } from '../leadership.ts';
import type { DerivedHistory } from './derived-history.ts';

export interface BackfillOptions extends Pick<ReplicaOptions, 'state' | 'target'> {
  readonly targets: Pick<Targets, 'main'>;
  readonly revisions: WindowRevisions;
  readonly derived: DerivedHistory;
  readonly leadership: Pick<Leadership, 'certainMs'>;
}

export class Backfill {
  constructor(private readonly options: BackfillOptions) {}

  /** Backfills the target with older reports of one host, unless the host has been deleted meanwhile. */
  async fill({ hostId, sinceIndex }: HostRecord, reports: readonly Report[]): Promise<void> {
    const { target, state, revisions, derived, leadership } = this.options;
    await target.turn(async () => {
      if (state.hosts.get(hostId)?.sinceIndex !== sinceIndex) return;
      const options = { retentionMs: target.retentionMs, nowMs: leadership.certainMs };
      await target.write(reports, options).finally(() => revisions.backfilled(reports));
      derived.reportsWritten(target, reports);
    });
  }

  /** See `TargetFlusher.filled`. The summaries that the backfill invalidated are then rebuilt. */
  filled(lostUntil: number, stillUntil?: number): Promise<void> {
    this.options.derived.reset();
    return this.options.targets.main.filled(lostUntil, stillUntil);
  }

  /**
   * Invalidates the caches and summaries that lack the history of adopted blocks.
   * @param reportedHours the starts of the hours in which the blocks have reports, in Unix seconds.
   */
  async adopted(reportedHours: readonly number[]): Promise<void> {
    await this.options.derived.invalidate(reportedHours);
    this.options.revisions.adopted();
  }
}
