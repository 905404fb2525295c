/** Scores a new series by its size among the other series of its metric and host. */
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import type { Change } from './change.ts';
import type { Departure } from './departure.ts';

/** The sums of the baselines' medians. */
interface Totals {
  all: number;
  /** The part of the series that have ended. */
  ended: number;
}

/** A new series that dwarfs its metric gains this much, and then scores like a large, lasting rise. */
const SIZE_SCORE_MAX = 30;
/** Further new series keep their base score. */
const HELD_MAX = 1_024;

export class NewSeries {
  /** It has at most one entry per selected series, whose number the query limits. */
  readonly #totals = new Map<string, Totals>();
  readonly #held: Change[] = [];

  /** Counts a series towards the size of its metric. */
  count(hostId: string, labels: Labels, { kind, before }: Departure): void {
    if (before === undefined) return;
    const key = formatMetricKey(hostId, labels);
    const totals = this.#totals.get(key) ?? { all: 0, ended: 0 };
    totals.all += Math.abs(before);
    if (kind === 'missing') totals.ended += Math.abs(before);
    this.#totals.set(key, totals);
  }

  /** Holds the change of a new series until all series are counted. Returns false for any other change. */
  hold(change: Change): boolean {
    if (change.kind !== 'new' || this.#held.length >= HELD_MAX) return false;
    this.#held.push(change);
    return true;
  }

  /** Returns the held changes with their final scores. */
  list(): Change[] {
    return this.#held.map((change) => ({
      ...change,
      score: change.score + SIZE_SCORE_MAX * this.#share(change),
    }));
  }

  /** A series that only replaces ended series, as after a deployment, adds nothing. */
  #share({ hostId, labels, during = 0 }: Change): number {
    const totals = this.#totals.get(formatMetricKey(hostId, labels));
    if (totals === undefined) return 0; // The first series of a metric has no scale.
    const growth = Math.abs(during) - totals.ended;
    return growth > 0 && Number.isFinite(growth) ? growth / (totals.all + growth) : 0;
  }
}

function formatMetricKey(hostId: string, labels: Labels): string {
  return JSON.stringify([hostId, labels[METRIC_NAME]]);
}
