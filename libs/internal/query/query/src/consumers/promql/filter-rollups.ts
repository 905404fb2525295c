/**
 * Finds the selectors whose values a filter tests at a finer resolution than rollups have.
 *
 * Within an hour, a rollup gives a selector one value and a rate its mean. A chart of these is coarse, but a
 * test of them is wrong: `probe_success == 0` would miss every outage that begins and ends within the hour.
 */
import type { Expression, Matcher } from '@ringwatch/promql';
import { childrenOf, isComparison, unwrap, type RangeReduction } from '@ringwatch/promql/internal';
import { DAY_MS, HOUR_MS } from '@ringwatch/samples';

export const FILTER_NOTICE =
  'PromQL info: a comparison or count_values has no value beyond the retention, because hourly rollups ' +
  'lack the values within an hour; test a range of at least 1h, as in min_over_time(x[1h]) == 0';

/** Their results depend only on the presence of series. */
const PRESENCE_TESTS = ['count', 'group', 'absent', 'absent_over_time', 'present_over_time'];
/** They read only the end of their range. With a day or more, that end is meant to be old or rare. */
const POINT_FUNCTIONS = ['last_over_time', 'irate'];

type Selectors = Set<readonly Matcher[]>;

const known = new WeakMap<Expression, Selectors>();

/** Whether rollups cannot serve a selection of `root`. Selectors are identified by their matchers. */
export function isFilteredWithinHours(
  root: Expression,
  matchers: readonly Matcher[],
  reduction: RangeReduction,
): boolean {
  const filtered = known.getOrInsertComputed(root, () => {
    const selectors: Selectors = new Set();
    visit(root, false, selectors);
    return selectors;
  });
  return filtered.has(matchers) && !readsLastOfHours(reduction);
}

/** A rollup has the last value of its hour. */
function readsLastOfHours({ function: name, ends }: RangeReduction): boolean {
  const isAligned = ends.startMs % HOUR_MS === 0 && ends.stepMs % HOUR_MS === 0;
  return isAligned && (name === 'instant' || name === 'last_over_time');
}

/** @param isTested whether a filter tests the values of `node`. */
function visit(node: Expression, isTested: boolean, filtered: Selectors): void {
  switch (node.kind) {
    case 'selector':
    case 'range':
      if (isTested) filtered.add((node.kind === 'range' ? node.selector : node).matchers);
      return;
    case 'binary':
      return visitOperands(node, isTested, filtered);
    default:
      for (const child of childrenOf(node)) visit(child, testsOperands(node, isTested), filtered);
  }
}

function visitOperands(
  { operator, left, right }: Expression & { kind: 'binary' },
  isTested: boolean,
  filtered: Selectors,
): void {
  if (operator === 'or' || operator === 'unless') {
    // Where the series that exclude others are missing, these others would appear in error.
    const [excluding, excluded] = operator === 'or' ? [left, right] : [right, left];
    const { size } = filtered;
    visit(excluding, isTested && operator === 'or', filtered);
    return visit(excluded, isTested || filtered.size > size, filtered);
  }
  const testsValues = isTested || isComparison(operator);
  visit(left, testsValues, filtered);
  visit(operator === '/' ? withoutZeroGuard(right) : right, testsValues && operator !== 'and', filtered);
}

function testsOperands(node: Expression, isTested: boolean): boolean {
  if (node.kind === 'aggregation')
    return node.operator === 'count_values' || (isTested && !PRESENCE_TESTS.includes(node.operator));
  if (node.kind !== 'call') return isTested;
  const coarseMs = POINT_FUNCTIONS.includes(node.name) ? DAY_MS : HOUR_MS;
  const isCoarse = node.args.some((argument) => rangeMsOf(unwrap(argument)) >= coarseMs);
  return isTested && !isCoarse && !PRESENCE_TESTS.includes(node.name);
}

/** Returns 0 unless `node` has a literal range. */
function rangeMsOf(node: Expression): number {
  return 'range' in node && node.range.kind === 'seconds' ? node.range.value * 1_000 : 0;
}

/** In `a / (b > 0)`, the filter only prevents a division by zero, at any resolution. */
function withoutZeroGuard(divisor: Expression): Expression {
  const node = unwrap(divisor);
  if (node.kind !== 'binary' || node.returnsBool || !['>', '!='].includes(node.operator)) return divisor;
  return node.right.kind === 'number' && node.right.value === 0 ? node.left : divisor;
}
