/**
 * Decides how rollups serve the selectors within subqueries.
 *
 * A subquery with a step of less than an hour looks into the hours, of which a rollup has only aggregates.
 * Its result is close only if the outer function and everything up to the selector preserve one aggregate:
 * the mean passes through sums, and the maximum through maxima.
 */
import type { Expression, Matcher } from '@ringwatch/promql';
import { childrenOf, typeOf, unwrap } from '@ringwatch/promql/internal';

export type HourStatistic = 'mean' | 'min' | 'max';

/** `any` needs only the presence of a series, or one of its values. `none` cannot be served. */
export type SubqueryNeed = HourStatistic | 'any' | 'none';

export const SUBQUERY_NOTICE =
  'PromQL info: a subquery with a step of less than 1 hour has no value beyond the retention, because ' +
  'hourly rollups cannot approximate it; use a step of 1h, or a range function without a subquery';

/** By the function that reduces a subquery or a range selector. */
const NEEDS: Readonly<Record<string, SubqueryNeed>> = {
  avg_over_time: 'mean',
  sum_over_time: 'mean',
  min_over_time: 'min',
  max_over_time: 'max',
  count_over_time: 'any',
  present_over_time: 'any',
  absent_over_time: 'any',
  first_over_time: 'any',
  last_over_time: 'any',
};
/** The range functions whose mean over an hour follows from its rollup. */
const LINEAR_FUNCTIONS = ['rate', 'irate', 'increase', 'delta', 'avg_over_time', 'sum_over_time'];
const COUNTING_FUNCTIONS = ['count_over_time', 'present_over_time', 'absent_over_time', 'absent'];
const RELABELLING_FUNCTIONS = ['label_replace', 'label_join'];

type Needs = Map<readonly Matcher[], SubqueryNeed>;

const known = new WeakMap<Expression, Needs>();

/** Returns the need of each selector within a subquery, by the identity of its matchers. */
export function findSubqueryNeeds(root: Expression): ReadonlyMap<readonly Matcher[], SubqueryNeed> {
  let needs = known.get(root);
  if (needs === undefined) {
    needs = new Map();
    visit(root, undefined, needs);
    known.set(root, needs);
  }
  return needs;
}

/** @param need undefined outside subqueries. */
function visit(node: Expression, need: SubqueryNeed | undefined, needs: Needs): void {
  if (node.kind === 'selector' || node.kind === 'range') {
    if (need !== undefined) needs.set((node.kind === 'range' ? node.selector : node).matchers, need);
    return;
  }
  for (const child of childrenOf(node)) {
    const passed = need && passNeed(node, child, need);
    const opensSubquery = node.kind === 'call' && unwrap(child).kind === 'subquery';
    if (opensSubquery && passed !== 'none') visit(child, NEEDS[node.name] ?? 'none', needs);
    else visit(child, passed, needs);
  }
}

/** Returns what `child` must preserve so that the result of `node` preserves `need`. */
function passNeed(node: Expression, child: Expression, need: SubqueryNeed): SubqueryNeed {
  switch (node.kind) {
    case 'aggregation':
      if (node.operator === 'count' || node.operator === 'group') return 'any';
      if (need === 'any' || need === node.operator) return need;
      return need === 'mean' && (node.operator === 'sum' || node.operator === 'avg') ? need : 'none';
    case 'call':
      if (COUNTING_FUNCTIONS.includes(node.name)) return 'any';
      if (need === 'any' || RELABELLING_FUNCTIONS.includes(node.name)) return need;
      if (need === 'mean') return LINEAR_FUNCTIONS.includes(node.name) ? need : 'none';
      return NEEDS[node.name] === need ? need : 'none';
    case 'binary':
      return passThroughOperator(node, child, need);
    case 'negate':
      return opposite(need);
    default:
      return need;
  }
}

function passThroughOperator(
  { operator, left, right }: Expression & { kind: 'binary' },
  child: Expression,
  need: SubqueryNeed,
): SubqueryNeed {
  if (!['+', '-', '*', '/'].includes(operator)) return 'none';
  if (need === 'any') return need;
  const isSum = operator === '+' || operator === '-';
  const other = unwrap(child === left ? right : left);
  const isScaled = typeOf(other) === 'scalar' && (operator === '*' || child === left);
  if (need === 'mean') return isSum || isScaled ? need : 'none';
  if (other.kind !== 'number' || !(isSum || isScaled)) return 'none';
  const isReversed = isSum ? operator === '-' && child === right : other.value < 0;
  return isReversed ? opposite(need) : need;
}

function opposite(need: SubqueryNeed): SubqueryNeed {
  if (need === 'min') return 'max';
  return need === 'max' ? 'min' : need;
}
