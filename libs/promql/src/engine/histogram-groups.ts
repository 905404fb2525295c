/** The histograms of one group of `sum` or `avg`, at every step. */
import { HistogramSum } from '../histogram/histogram-sum.ts';
import type { Position } from '../syntax/ast.ts';
import type { Evaluation } from './evaluation.ts';
import { HistogramNotes } from './histogram-notes.ts';
import { sampleAt, workOf, type StepSeries } from './step-series.ts';

export class HistogramGroup {
  readonly #sums: (HistogramSum | undefined)[];

  /** @param position the position of the aggregation's operand. */
  constructor(
    private readonly evaluation: Evaluation,
    private readonly operator: 'sum' | 'avg',
    private readonly position: Position,
    steps: number,
  ) {
    evaluation.hold(8 * steps);
    this.#sums = Array.from({ length: steps });
  }

  /** Adds the histograms of a series, and ignores its floats. Hot path. */
  async add(series: StepSeries): Promise<void> {
    const { evaluation } = this;
    for (let step = 0; step < this.#sums.length; step++) {
      const histogram = sampleAt(series, step);
      if (typeof histogram !== 'object') continue;
      let sum = this.#sums[step];
      const heldBytes = sum?.bytes ?? 0;
      if (sum === undefined) sum = new HistogramSum(this.operator, histogram);
      else sum.add(histogram);
      this.#sums[step] = sum;
      evaluation.hold(sum.bytes - heldBytes);
      const pause = evaluation.work(workOf(histogram));
      if (pause !== undefined) await pause;
    }
  }

  /** Adds the sums to `result`, a held series with the group's floats. A step that has both has no result. */
  async finish(result: StepSeries): Promise<void> {
    const { evaluation } = this;
    const notes = new HistogramNotes(evaluation, this.position);
    evaluation.release([result]);
    await evaluation.fill(result, (step) => {
      const float = sampleAt(result, step);
      const sum = this.#sums[step];
      if (sum === undefined) return float;
      this.#sums[step] = undefined;
      evaluation.hold(-sum.bytes);
      if (float !== undefined) notes.mixedAggregation();
      else if (sum.isIncompatible) notes.mixedSchemas();
      if (float !== undefined || sum.isIncompatible) return undefined;
      notes.reviewSum(sum);
      return sum.finish();
    });
    evaluation.hold(-8 * this.#sums.length);
    evaluation.retain(result);
  }
}
