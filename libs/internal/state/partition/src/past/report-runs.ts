/**
 * The times in which a host has reported, as runs of reports that follow each other within three intervals.
 *
 * 1. Runs ascend. They overlap at most in one instant, in which the later run applies.
 * 2. A report that states no interval has that of the run before it, until a steady pace shows another.
 * 3. At {@link RUNS_MAX}, the shortest silence is closed.
 *
 * Tested against a model in host-past.spec.ts.
 */

/** A host is down after this many intervals without a report. */
export const DOWN_INTERVALS = 3;
/** The interval of a host that states none, until one is learned. */
export const UNSTATED_INTERVAL_MS = 60_000;
export const RUNS_MAX = 2_000;

/** A pace is steady if this many consecutive gaps differ by less than the tolerance. */
const PACE = { gaps: 3, tolerance: 1.25, minMs: 500, maxMs: 25 * 3_600_000 };
/** A steady pace replaces the known interval if they differ by more than this factor. */
const NEW_PACE_FACTOR = 2;

export interface Pace {
  readonly intervalMs: number;
  /** `assumed` is not a known interval. An `estimated` run comes from the counts of hourly rollups. */
  readonly source: 'stated' | 'learned' | 'assumed' | 'estimated';
  /** The reports have a metric `up` of their own. */
  readonly hasUp: boolean;
}

/** The times of its first and last report, in Unix milliseconds. */
export interface Run extends Pace {
  firstMs: number;
  lastMs: number;
}

export function downMsOf({ lastMs, intervalMs }: Run): number {
  return lastMs + DOWN_INTERVALS * intervalMs;
}

/** Returns the position of the last run that begins at or before the time, or -1. */
export function findRun(runs: readonly Run[], timeMs: number): number {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((runs[middle] as Run).firstMs <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

export class ReportRuns {
  /** Counts the changes other than the growth of the last run. */
  changes = 0;
  /** Counts the changes that reach beyond the time of their report. */
  rewrites = 0;

  /** @param recentMs the ascending times of the latest reports without an interval. */
  constructor(
    public all: Run[] = [],
    public recentMs: number[] = [],
  ) {}

  /** Hot path. @param intervalMs 0 if the report states none. */
  addReport(timeMs: number, intervalMs: number, hasUp: boolean): void {
    const pace: Pace = intervalMs > 0 ? { intervalMs, source: 'stated', hasUp } : this.#paceAt(timeMs, hasUp);
    const last = this.all.at(-1);
    if (last !== undefined && timeMs >= last.lastMs && continues(last, pace, timeMs)) last.lastMs = timeMs;
    else this.add({ ...pace, firstMs: timeMs, lastMs: timeMs });
    if (intervalMs === 0) this.#learn(timeMs, hasUp);
  }

  /** Adds the run, or the part of it that is new. */
  add(run: Run): void {
    const { all } = this;
    let at = findRun(all, run.firstMs);
    if (run.lastMs <= (all[at]?.lastMs ?? -Infinity)) return;
    this.changes++;
    // A lone report at another pace came from a second sender of the host.
    if (isLone(all[at]) && continues(all[at - 1], run, run.firstMs)) all.splice(at--, 1);
    const previous = all[at];
    if (previous !== undefined && continues(previous, run, run.firstMs)) previous.lastMs = run.lastMs;
    else all.splice(++at, 0, { ...run, firstMs: Math.max(run.firstMs, previous?.lastMs ?? -Infinity) });
    this.#absorbAfter(at);
    if (all.length > RUNS_MAX) this.#closeShortestSilence();
  }

  /** Removes the times from `startMs` to `endMs`. @returns whether any run had such a time. */
  cut(startMs: number, endMs: number): boolean {
    const isCut = ({ firstMs, lastMs }: Run): boolean => firstMs <= endMs && lastMs >= startMs;
    if (!this.all.some(isCut)) return false;
    this.all = this.all.flatMap((run) => {
      if (!isCut(run)) return run;
      const parts = [
        { ...run, lastMs: startMs - 1 },
        { ...run, firstMs: endMs + 1 },
      ];
      return parts.filter(({ firstMs, lastMs }) => firstMs <= lastMs);
    });
    this.changes++;
    return true;
  }

  #paceAt(timeMs: number, hasUp: boolean): Pace {
    const before = this.all[findRun(this.all, timeMs)];
    if (before === undefined || before.source === 'estimated')
      return { intervalMs: UNSTATED_INTERVAL_MS, source: 'assumed', hasUp };
    return { intervalMs: before.intervalMs, source: before.source, hasUp };
  }

  #learn(timeMs: number, hasUp: boolean): void {
    const gapMs = timeMs - (this.recentMs.at(-1) ?? -Infinity);
    if (gapMs >= 0 && gapMs < PACE.minMs) return;
    this.recentMs = gapMs < 0 ? [timeMs] : [...this.recentMs.slice(-PACE.gaps), timeMs];
    const intervalMs = findSteadyInterval(this.recentMs);
    if (intervalMs === undefined) return;
    const firstMs = this.recentMs[0] as number;
    const known = this.all[findRun(this.all, timeMs)] as Run;
    const factor = Math.max(intervalMs / known.intervalMs, known.intervalMs / intervalMs);
    if (known.source !== 'assumed' && factor <= NEW_PACE_FACTOR) return;
    if (known.lastMs > timeMs || (known.source === 'stated' && !isLone(known))) return;
    this.cut(firstMs, timeMs);
    this.add({ firstMs, lastMs: timeMs, intervalMs, source: 'learned', hasUp });
    this.rewrites++;
  }

  #absorbAfter(at: number): void {
    const { all } = this;
    const run = all[at] as Run;
    for (let next = all[at + 1]; next !== undefined; next = all[at + 1]) {
      if (next.lastMs > run.lastMs && !continues(run, next, next.firstMs)) {
        run.lastMs = Math.min(run.lastMs, next.firstMs);
        return;
      }
      run.lastMs = Math.max(run.lastMs, next.lastMs);
      all.splice(at + 1, 1);
    }
  }

  #closeShortestSilence(): void {
    const { all } = this;
    const silenceBefore = (at: number): number => (all[at] as Run).firstMs - (all[at - 1] as Run).lastMs;
    let shortest = 1;
    for (let at = 2; at < all.length; at++) if (silenceBefore(at) < silenceBefore(shortest)) shortest = at;
    const [closed] = all.splice(shortest - 1, 1);
    (all[shortest - 1] as Run).firstMs = (closed as Run).firstMs;
    this.rewrites++;
  }
}

function isLone(run: Run | undefined): boolean {
  return run !== undefined && run.firstMs === run.lastMs;
}

function continues(run: Run | undefined, { intervalMs, source, hasUp }: Pace, timeMs: number): boolean {
  if (run === undefined || timeMs > downMsOf(run)) return false;
  return run.intervalMs === intervalMs && run.source === source && run.hasUp === hasUp;
}

function findSteadyInterval(timesMs: readonly number[]): number | undefined {
  if (timesMs.length <= PACE.gaps) return undefined;
  const gapsMs = timesMs.slice(1).map((timeMs, i) => timeMs - (timesMs[i] as number));
  const longestMs = Math.max(...gapsMs);
  if (longestMs > PACE.maxMs || longestMs > PACE.tolerance * Math.min(...gapsMs)) return undefined;
  return gapsMs.toSorted((a, b) => a - b)[gapsMs.length >> 1];
}
