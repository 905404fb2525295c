/** The groups of an aggregation whose input arrives in any order, as series or as groups of other brokers. */
import { SERIES_BYTES, SERIES_WORK, type Evaluation, type Grid } from '../engine/evaluation.ts';
import type { StepSeries } from '../engine/step-series.ts';
import { ONE_GROUP } from '../engine/reduce.ts';
import { Grouper } from '../labels.ts';
import type { Labels } from '../series-source.ts';
import type { Aggregation, Expression } from '../syntax/ast.ts';
import { OrderDependent } from './order-dependent.ts';
import { PartialTotals, type MergeableReduction, type StepColumns } from './partial-totals.ts';

export type MergeableAggregation = Aggregation & { readonly operator: MergeableReduction };

/** One series or group of a fragment's result. */
export interface FragmentRow extends StepColumns {
  readonly labels: Labels;
}

const MERGEABLE = new Set(['sum', 'avg', 'min', 'max', 'count', 'group']);

export function isMergeable(node: Expression): node is MergeableAggregation {
  return node.kind === 'aggregation' && MERGEABLE.has(node.operator);
}

export class PartialGroups {
  readonly #groups = new Map<string, { readonly labels: Labels; readonly totals: PartialTotals }>();
  readonly #grouper: Grouper;
  readonly #groupBytes: number;

  constructor(
    private readonly evaluation: Evaluation,
    private readonly node: MergeableAggregation,
    private readonly grid: Grid,
  ) {
    this.#grouper = new Grouper(node.grouping ?? ONE_GROUP);
    this.#groupBytes = SERIES_BYTES + grid.count * PartialTotals.BYTES_PER_STEP;
  }

  get bytes(): number {
    return this.#groups.size * this.#groupBytes;
  }

  /** @throws {OrderDependent} for a native histogram, unless only its presence counts. */
  add(batch: readonly StepSeries[]): Promise<void> | undefined {
    const readsValues = this.node.operator !== 'count' && this.node.operator !== 'group';
    if (readsValues && batch.some(({ histograms }) => histograms !== undefined)) throw new OrderDependent();
    for (const series of batch) this.#totalsOf(series.labels).add(series);
    return this.evaluation.work(batch.length * (SERIES_WORK + this.grid.count));
  }

  merge(rows: readonly FragmentRow[]): Promise<void> | undefined {
    for (const row of rows) this.#totalsOf(row.labels).merge(row);
    return this.evaluation.work(rows.length * (SERIES_WORK + this.grid.count));
  }

  *rows(): Generator<FragmentRow> {
    for (const { labels, totals } of this.#groups.values()) yield { labels, ...totals.toColumns() };
  }

  /** Releases the groups. `isUnique` is true if no order of the input could give other series. */
  async finish(): Promise<{ readonly series: StepSeries[]; readonly isUnique: boolean }> {
    const { evaluation, grid } = this;
    const series: StepSeries[] = [];
    let isUnique = true;
    for (const [key, { labels, totals }] of this.#groups) {
      this.#groups.delete(key);
      evaluation.hold(-this.#groupBytes);
      const result = evaluation.newSeries(labels, grid);
      totals.finish(result);
      series.push(result);
      isUnique &&= totals.isUnique();
      const pause = evaluation.work(SERIES_WORK + grid.count);
      if (pause !== undefined) await pause;
    }
    return { series, isUnique };
  }

  #totalsOf(labels: Labels): PartialTotals {
    const key = this.#grouper.keyOf(labels);
    const known = this.#groups.get(key);
    if (known !== undefined) return known.totals;
    this.evaluation.hold(this.#groupBytes);
    const totals = new PartialTotals(this.node.operator, this.grid.count);
    this.#groups.set(key, { labels: this.#grouper.labelsOf(labels), totals });
    return totals;
  }
}
