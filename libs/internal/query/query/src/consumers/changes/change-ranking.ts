/** Keeps the changes with the highest scores, in bounded memory. */
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { rank } from '@ringwatch/top-k';

const CANDIDATES_MAX = 1_024;

export class ChangeRanking<Change extends { readonly labels: Labels; readonly score: number }> {
  #candidates: Change[] = [];

  /** @param perMetricMax the most series of one metric that the ranking contains. */
  constructor(
    private readonly k: number,
    private readonly perMetricMax: number,
  ) {}

  add(change: Change): void {
    this.#candidates.push(change);
    if (this.#candidates.length >= CANDIDATES_MAX) this.#candidates = this.top();
  }

  /** Returns the highest score first. Equal scores keep the order in which they were added. */
  top(): Change[] {
    const scores = Float64Array.from(this.#candidates, ({ score }) => score);
    const needed = this.perMetricMax < this.k ? scores.length : this.k;
    const counts = new Map<string | undefined, number>();
    const kept: Change[] = [];
    for (const index of rank(scores, needed)) {
      const change = this.#candidates[index] as Change;
      const metric = change.labels[METRIC_NAME];
      const count = counts.get(metric) ?? 0;
      counts.set(metric, count + 1);
      if (count < this.perMetricMax) kept.push(change);
    }
    return kept.slice(0, this.k);
  }
}
