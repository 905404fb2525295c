/** Finds the uses of a selector that would treat the increments of a delta series as totals. */
import type { Expression, Matcher, SelectRequest, Series } from '@ringwatch/promql';
import { childrenOf } from '@ringwatch/promql/internal';
import { describeSeries } from '../../select/warnings.ts';

/** They compare consecutive samples. */
const COMPARING = new Set(['irate', 'delta', 'idelta', 'resets']);
/** Over a range selector, they add deltas up. */
export const SUMMING = new Set(['rate', 'increase']);

/** By query: the wrong use of each instant selector, by the identity of its matchers. */
const known = new WeakMap<Expression, Map<readonly Matcher[], string>>();

/** Returns a description of the use if it is wrong for deltas. @param root the whole query. */
export function findMisuse(
  { matchers, reduction }: SelectRequest,
  root: Expression | undefined,
): string | undefined {
  if (reduction === undefined) return undefined;
  if (COMPARING.has(reduction.function)) return `${reduction.function}()`;
  if (reduction.function !== 'instant' || root === undefined) return undefined;
  const uses = known.getOrInsertComputed(root, () => collectUses(root, undefined, new Map()));
  return uses.get(matchers);
}

export function describeMisuse(use: string, series: Series): string {
  return (
    `PromQL warning: ${use} is not meaningful for the delta series ${describeSeries(series)}, whose ` +
    'samples are increases; apply rate() or increase() directly to a range of the series'
  );
}

function collectUses(
  node: Expression,
  outer: string | undefined,
  uses: Map<readonly Matcher[], string>,
): Map<readonly Matcher[], string> {
  if (node.kind === 'selector' && outer !== undefined) uses.set(node.matchers, `${outer}() of a subquery`);
  const isCompared = node.kind === 'call' && (SUMMING.has(node.name) || COMPARING.has(node.name));
  if (node.kind !== 'range')
    for (const child of childrenOf(node)) collectUses(child, isCompared ? node.name : outer, uses);
  return uses;
}
