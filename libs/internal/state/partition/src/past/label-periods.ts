/**
 * The labels that a host has had over time. A period lasts until the next one begins, and the first period
 * also covers all earlier times. At a limit, the shortest period is dropped.
 *
 * Tested against a model in host-past.spec.ts.
 */
import { sameLabels, type Labels } from '@ringwatch/metrics';

export const LABEL_PERIODS_MAX = { count: 1_000, characters: 256 * 1024 };

/** The times of the first and the last report that had the labels, in Unix milliseconds. */
export interface LabelPeriod {
  readonly fromMs: number;
  untilMs: number;
  labels: Labels;
}

/** The times of two reports with the same labels, between which the reports had none. */
export type LabelGap = readonly [afterMs: number, beforeMs: number];

const GAPS_MAX = 100;

const characterCounts = new WeakMap<Labels, number>();

export class LabelPeriods {
  /** Counts the changes of the labels of any time. */
  changes = 0;

  /** @param gaps the most recent gaps. A late change of labels lasts until the end of its gap. */
  constructor(
    public all: LabelPeriod[] = [],
    public gaps: readonly LabelGap[] = [],
  ) {}

  /**
   * Hot path.
   * @param findNextMs returns the time of the host's next report.
   * @param latestMs the time of the host's latest report so far.
   */
  addReport(timeMs: number, labels: Labels, findNextMs: () => number, latestMs: number): void {
    const at = this.all.findLastIndex(({ fromMs }) => fromMs <= timeMs);
    const period = this.all[at];
    const isAfter = period === undefined || period.untilMs < timeMs;
    const gap = isAfter ? undefined : this.#splitGap(timeMs);
    if (period !== undefined && sameLabels(period.labels, labels)) {
      if (isAfter && period.untilMs < latestMs) this.#addGaps([period.untilMs, timeMs]);
      period.untilMs = Math.max(period.untilMs, timeMs);
      // The next comparison then finds the same object.
      period.labels = labels;
      return;
    }
    const added = { fromMs: timeMs, untilMs: timeMs, labels };
    if (isAfter) {
      const next = this.all[at + 1];
      if (next !== undefined && sameLabels(next.labels, labels)) this.#addGaps([timeMs, next.fromMs]);
      return this.add([added]);
    }
    // The first report of a timestamp wins.
    if (timeMs === period.fromMs || timeMs === period.untilMs) return;
    const [untilMs, resumedMs] = gap ?? [period.fromMs, Math.min(findNextMs(), period.untilMs)];
    this.add([{ ...period, untilMs }, added, { ...period, fromMs: resumedMs }]);
  }

  findGap(timeMs: number): LabelGap | undefined {
    return this.gaps.find(([afterMs, beforeMs]) => afterMs < timeMs && timeMs < beforeMs);
  }

  /** Notes a report with labels. @returns the gap that it has divided. */
  #splitGap(timeMs: number): LabelGap | undefined {
    const gap = this.findGap(timeMs);
    if (gap === undefined) return undefined;
    this.gaps = this.gaps.filter((other) => other !== gap);
    this.#addGaps([gap[0], timeMs], [timeMs, gap[1]]);
    return gap;
  }

  #addGaps(...gaps: LabelGap[]): void {
    this.gaps = [...this.gaps, ...gaps].slice(-GAPS_MAX);
  }

  /** Adds the periods as their first and last reports would. */
  add(periods: readonly LabelPeriod[]): void {
    const reports = [...this.all, ...periods]
      .flatMap(({ fromMs, untilMs, labels }) => [fromMs, untilMs].map((timeMs) => ({ timeMs, labels })))
      .sort((a, b) => a.timeMs - b.timeMs);
    const all: LabelPeriod[] = [];
    for (const { timeMs, labels } of reports) {
      const last = all.at(-1);
      if (last !== undefined && sameLabels(last.labels, labels)) last.untilMs = timeMs;
      else if (last?.untilMs !== timeMs) all.push({ fromMs: timeMs, untilMs: timeMs, labels });
    }
    while (all.length > 2 && exceedsLimits(all)) dropShortest(all);
    this.all = all;
    this.changes++;
  }
}

function exceedsLimits(all: readonly LabelPeriod[]): boolean {
  if (all.length > LABEL_PERIODS_MAX.count) return true;
  const count = (labels: Labels): number => JSON.stringify(labels).length;
  const characters = all.reduce(
    (sum, { labels }) => sum + characterCounts.getOrInsertComputed(labels, count),
    0,
  );
  return characters > LABEL_PERIODS_MAX.characters;
}

/** The first and the last period stay. */
function dropShortest(all: LabelPeriod[]): void {
  const lengthOf = (at: number): number =>
    (all[at + 1] as LabelPeriod).fromMs - (all[at] as LabelPeriod).fromMs;
  let shortest = 1;
  for (let at = 2; at < all.length - 1; at++) if (lengthOf(at) < lengthOf(shortest)) shortest = at;
  all.splice(shortest, 1);
}
