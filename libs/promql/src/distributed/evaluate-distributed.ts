/** Evaluates an expression whose fragments run at other brokers. The result equals that of `evaluate`. */
import { selectExtremes } from '../engine/aggregate.ts';
import { evaluateWith, settingsOf, type QueryResult } from '../engine/evaluate.ts';
import { SERIES_WORK, type Grid, type VectorStream } from '../engine/evaluation.ts';
import { Evaluator } from '../engine/evaluator.ts';
import type { Matcher } from '../matcher.ts';
import { childrenOf, selectorsOf, type Expression, type Selector } from '../syntax/ast.ts';
import type { Fragment, DistributedOptions } from './evaluate-fragment.ts';
import { planFragments, type NodePath } from './fragment-plan.ts';
import { OrderDependent } from './order-dependent.ts';
import { isMergeable, PartialGroups, type FragmentRow, type MergeableAggregation } from './partial-groups.ts';

/** The results of a fragment over disjoint sets of series, in any order. The evaluator owns the rows. */
export interface FragmentResults extends Omit<QueryResult, 'value'> {
  readonly batches: Iterable<readonly FragmentRow[]>;
}

/** Returns undefined if the evaluator must read the fragment's samples from its own source. */
export type RunFragment = (
  fragment: Fragment,
  matchers: readonly Matcher[],
) => Promise<FragmentResults | undefined>;

/** @throws {OrderDependent}, and as `evaluate`. */
export function evaluateDistributed(
  root: Expression,
  options: DistributedOptions,
  runFragment: RunFragment,
): Promise<QueryResult> {
  return evaluateWith(new DistributedEvaluator(root, options, runFragment), root, options.time);
}

class DistributedEvaluator extends Evaluator {
  readonly #fragments: ReadonlyMap<Expression, NodePath>;

  constructor(
    root: Expression,
    options: DistributedOptions,
    private readonly runFragment: RunFragment,
  ) {
    super(settingsOf(options), root);
    this.#fragments = planFragments(root, typeof options.time === 'number');
  }

  override vector(node: Expression, grid: Grid): VectorStream {
    const path = this.#fragments.get(node);
    if (path !== undefined) return this.#delegate(node, { path, grid });
    if (isMergeable(node) && this.#hasFragment(node)) return this.#reduce(node, grid);
    return super.vector(node, grid);
  }

  #hasFragment(node: Expression): boolean {
    return this.#fragments.has(node) || childrenOf(node).some((child) => this.#hasFragment(child));
  }

  async *#delegate(node: Expression, fragment: Fragment): VectorStream {
    const { grid } = fragment;
    const { matchers } = selectorsOf(node)[0] as Selector;
    const results = await this.runFragment(fragment, matchers);
    if (results === undefined) return yield* super.vector(node, grid);
    for (const warning of results.warnings) this.addAnnotation('warning', warning);
    for (const info of results.infos) this.addAnnotation('info', info);
    if (isMergeable(node)) yield* this.#merge(node, grid, results);
    else if (node.kind === 'aggregation')
      yield* selectExtremes(this, node, grid, this.#series(grid, results));
    else yield* this.#series(grid, results);
  }

  async *#series(grid: Grid, { batches }: FragmentResults): VectorStream {
    for (const rows of batches) {
      yield rows.map(({ labels, values, details }) => ({
        labels,
        values,
        present: details,
        histograms: undefined,
        dropsName: false,
      }));
      await this.work(rows.length * (SERIES_WORK + grid.count));
    }
  }

  async *#merge(node: MergeableAggregation, grid: Grid, { batches }: FragmentResults): VectorStream {
    const groups = new PartialGroups(this, node, grid);
    for (const rows of batches) await groups.merge(rows);
    yield* this.#finish(groups);
  }

  /** An aggregation above a fragment also receives its series in an order that depends on placement. */
  async *#reduce(node: MergeableAggregation, grid: Grid): VectorStream {
    const groups = new PartialGroups(this, node, grid);
    for await (const batch of this.vector(node.operand, grid)) await groups.add(batch);
    yield* this.#finish(groups);
  }

  async *#finish(groups: PartialGroups): VectorStream {
    const { series, isUnique } = await groups.finish();
    if (!isUnique) throw new OrderDependent();
    yield* this.emit(series);
  }
}
