/**
 * The past of a host that sends reports: its labels over time, when it has reported, and when it was retired.
 * Queries derive the labels and the ends of its series from it, and `up`, whichever tier has the samples.
 *
 * 1. It outlives the reports, whose rollups have neither labels nor exact times.
 * 2. It never affects the outcome of an entry. So each replica may complete it from its own store.
 *
 * Tested against a model in host-past.spec.ts.
 */
import type { Labels } from '@ringwatch/metrics';
import { LabelPeriods, type LabelGap, type LabelPeriod } from './label-periods.ts';
import { findRun, ReportRuns, RUNS_MAX, type Run } from './report-runs.ts';

/** All times are Unix milliseconds, and all lists ascend. */
export interface PastTimes {
  readonly periods: readonly LabelPeriod[];
  readonly runs: readonly Run[];
  /** Retirements and deletions. From each, the host has no `up` until its next report. */
  readonly endsMs: readonly number[];
}

/** The form in a snapshot. */
export interface SavedPast extends PastTimes, Pick<HostPast, 'isDormant' | 'stored'> {
  readonly recentMs: readonly number[];
  readonly labelGaps?: readonly LabelGap[];
}

export interface PastReport {
  readonly timeMs: number;
  /** 0 if the report states none. */
  readonly intervalMs: number;
  readonly labels: Labels | undefined;
  readonly hasUp: boolean;
}

export class HostPast {
  /** True if the host was long silent when its history was upgraded, imported or restored, and still is. */
  isDormant = false;
  /** Whether the store has reports that did not pass through this state. It `has` them after an upgrade. */
  stored: 'none' | 'unknown' | 'has' = 'unknown';
  #periods = new LabelPeriods();
  #runs = new ReportRuns();
  #endsMs: readonly number[] = [];
  #changes = 0;

  static restore(saved: SavedPast): HostPast {
    const past = Object.assign(new HostPast(), { isDormant: saved.isDormant, stored: saved.stored });
    past.#periods = new LabelPeriods([...saved.periods], saved.labelGaps);
    past.#runs = new ReportRuns([...saved.runs], [...saved.recentMs]);
    past.#endsMs = saved.endsMs;
    return past;
  }

  /** The lists are valid until the next change. */
  get times(): PastTimes {
    return { periods: this.#periods.all, runs: this.#runs.all, endsMs: this.#endsMs };
  }

  /** Grows with every change of {@link times}, except when a report extends the last run. */
  get revision(): number {
    return this.#changes + this.#periods.changes + this.#runs.changes;
  }

  /** Grows with every change that affects other times than that of its report. */
  get rewrites(): number {
    return this.#periods.changes + this.#runs.rewrites;
  }

  /** The interval of the latest reports, if it was learned from them. Otherwise 0. */
  get learnedMs(): number {
    const last = this.#runs.all.at(-1);
    return last?.source === 'learned' ? last.intervalMs : 0;
  }

  save(): SavedPast {
    const { isDormant, stored } = this;
    const { gaps } = this.#periods;
    const labelGaps = gaps.length > 0 && { labelGaps: gaps };
    return { ...this.times, recentMs: this.#runs.recentMs, ...labelGaps, isDormant, stored };
  }

  /** Hot path. @param findLoggedMs returns the time of the next report in the log, or Infinity. */
  addReport({ timeMs, intervalMs, labels, hasUp }: PastReport, findLoggedMs = (): number => Infinity): void {
    const runs = this.#runs;
    const findNextMs = (): number =>
      Math.min(findLoggedMs(), runs.all[findRun(runs.all, timeMs) + 1]?.firstMs ?? Infinity);
    const latestMs = runs.all.at(-1)?.lastMs ?? -Infinity;
    if (labels !== undefined) this.#periods.addReport(timeMs, labels, findNextMs, latestMs);
    runs.addReport(timeMs, intervalMs, hasUp);
  }

  /** Adds the labels of a report, unless a report of its time may have had labels already. */
  addMissingLabels(timeMs: number, labels: Labels): void {
    const period = this.#periods.all.findLast(({ fromMs }) => fromMs <= timeMs);
    if (period === undefined || period.untilMs < timeMs || this.#periods.findGap(timeMs) !== undefined)
      this.#periods.addReport(timeMs, labels, () => Infinity, Infinity);
  }

  /** Whether the time lies between two reports of one run. */
  isWithinRun(timeMs: number): boolean {
    const { all } = this.#runs;
    const run = all[findRun(all, timeMs)];
    return run !== undefined && run.source !== 'estimated' && timeMs <= run.lastMs;
  }

  /** Idempotent. */
  addEnd(timeMs: number): void {
    if (!this.#endsMs.includes(timeMs)) this.#setEnds([...this.#endsMs, timeMs]);
  }

  /** Moves later ends back to the time, after the clock was set back. */
  clampEnds(timeMs: number): void {
    this.#setEnds(this.#endsMs.map((endMs) => Math.min(endMs, timeMs)));
  }

  /** The labels stay, because later reports without labels depend on them. */
  deleteReports(startMs: number, endMs: number): void {
    if (this.#runs.cut(startMs, endMs)) this.addEnd(startMs);
  }

  /** Removes the labels that only the report of this time has had. */
  dropLoneLabels(timeMs: number): void {
    const periods = this.#periods;
    periods.all = periods.all.filter(({ fromMs, untilMs }) => fromMs !== timeMs || untilMs !== timeMs);
    periods.changes++;
  }

  /** Adds a past from a store or a backup. Its runs replace the estimates of their time. Idempotent. */
  merge({ periods, runs, endsMs }: PastTimes): void {
    const own = this.#runs;
    const exactFromMs = runs.find(({ source }) => source !== 'estimated')?.firstMs ?? Infinity;
    // An estimate may begin up to an hour before the first report.
    if (
      exactFromMs < Infinity &&
      own.all.some((run) => run.source === 'estimated' && run.lastMs >= exactFromMs)
    )
      own.all = own.all.filter(({ source }) => source !== 'estimated');
    this.#periods.add(periods);
    for (const run of runs) own.add(run);
    this.#setEnds([...this.#endsMs, ...endsMs]);
  }

  #setEnds(endsMs: readonly number[]): void {
    this.#endsMs = [...new Set(endsMs)].sort((a, b) => a - b).slice(-RUNS_MAX);
    this.#changes++;
  }
}
