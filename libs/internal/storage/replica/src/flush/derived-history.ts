/** Passes a replica's writes and deletions to the planners of its summaries and rollups. */
import type { Report } from '@ringwatch/metrics';
import type { HostRecord, Tombstone } from '@ringwatch/partition';
import { RollupMaker } from './rollup-maker.ts';
import type { HistoryTarget } from '../target.ts';
import type { ReplicaOptions } from '../replica-options.ts';
import type { RetainedLog } from '../log/retained-log.ts';
import { SummaryMaker } from './summary-maker.ts';
import { windowsOf } from './summary-scan.ts';
import type { Targets } from './targets.ts';
import type { Leadership } from '../leadership.ts';
import type { FlushStatus } from './flush-status.ts';

export interface DerivedHistoryOptions extends Pick<ReplicaOptions, 'clock' | 'logger' | 'state' | 'log'> {
  readonly retained: RetainedLog;
  readonly targets: Pick<Targets, 'historiesOf' | 'written'>;
  readonly flush: Pick<FlushStatus, 'isFlushing' | 'isDeletingSeries'>;
  readonly leadership: Pick<Leadership, 'nowMs' | 'guard' | 'stopFault'>;
}

export class DerivedHistory {
  readonly #summaries: SummaryMaker;
  readonly #rollupMaker: RollupMaker;
  #hasStaleSummaries = false;

  constructor(private readonly options: DerivedHistoryOptions) {
    const { log, targets, flush, leadership } = options;
    const nowMs = (): number => leadership.nowMs;
    this.#summaries = new SummaryMaker({ ...options, nowMs, guardedMs: () => leadership.guard(nowMs()) });
    this.#rollupMaker = new RollupMaker({
      ...options,
      nowMs,
      logId: log.logId,
      historiesOf: (hostId) => targets.historiesOf(hostId),
      isActive: () => flush.isFlushing && !leadership.stopFault,
    });
  }

  reportsWritten(target: HistoryTarget, reports: readonly Report[]): void {
    this.#summaries.written(target, reports);
  }

  samplesWritten(target: HistoryTarget, host: HostRecord, firstMs: number): void {
    this.#rollupMaker.written(target, host, firstMs);
  }

  /** Schedules the rollups that a step has removed. Summaries wait for the last step. */
  seriesDeleted(target: HistoryTarget, tombstones: readonly Tombstone[]): void {
    for (const { origin, hostIds = [] } of tombstones) {
      this.#hasStaleSummaries ||= origin === 'reported';
      const hosts =
        origin === 'imported' ? hostIds.flatMap((hostId) => this.options.state.hosts.get(hostId) ?? []) : [];
      for (const host of hosts) this.#rollupMaker.written(target, host, 0);
    }
  }

  /** Removes the summaries of the hours that start at `hours`, in Unix seconds, and schedules new ones. */
  async invalidate(hours: readonly number[]): Promise<void> {
    const { flush, targets } = this.options;
    for (const { target } of flush.isFlushing ? targets.written : []) {
      const { summaries } = target;
      for (const hour of hours) await summaries?.invalidate(windowsOf(hour, summaries.windowSeconds));
    }
    this.#summaries.reset();
  }

  /** Drops the schedules, because another replica or a copy has written the targets. */
  reset(): void {
    this.#summaries.reset();
    this.#rollupMaker.reset();
  }

  /** Starts the builds that are due. */
  maintain(): void {
    const { flush, targets } = this.options;
    if (this.#hasStaleSummaries && !flush.isDeletingSeries) {
      this.#hasStaleSummaries = false;
      this.#summaries.reset();
    }
    if (flush.isFlushing) void this.#summaries.look(targets.written);
    void this.#rollupMaker.run();
  }

  stop(): void {
    this.#summaries.stop();
  }
}
