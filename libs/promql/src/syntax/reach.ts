/** Finds the samples on which one step of an expression depends. */
import type { Matcher } from '../matcher.ts';
import { childrenOf, type Duration, type Expression } from './ast.ts';
import { durationSeconds } from './durations.ts';

/** At the time t, a selector reads only samples from t + `fromMs` to t + `toMs`, both inclusive. */
export interface SelectorReach {
  readonly matchers: readonly Matcher[];
  readonly fromMs: number;
  readonly toMs: number;
}

/** The functions that return a property of the whole query. */
const QUERY_FUNCTIONS = new Set(['start', 'end', 'range', 'step']);

/**
 * Returns the reach of each selector, or undefined if a step also depends on the query's range or on a fixed
 * time: through `@`, `step()` or `range()`.
 */
export function reachOf(node: Expression, lookbackMs: number): SelectorReach[] | undefined {
  if (node.kind === 'call' && QUERY_FUNCTIONS.has(node.name)) return undefined;
  const inner =
    node.kind === 'selector' || node.kind === 'range'
      ? [[{ matchers: (node.kind === 'range' ? node.selector : node).matchers, fromMs: 0, toMs: 0 }]]
      : childrenOf(node).map((child) => reachOf(child, lookbackMs));
  if (inner.includes(undefined)) return undefined;
  const reaches = inner.flatMap((some) => some ?? []);
  if (node.kind !== 'selector' && node.kind !== 'range' && node.kind !== 'subquery') return reaches;
  const offsetMs = fixedMs(node.offset);
  const widthMs = node.kind === 'selector' ? lookbackMs : fixedMs(node.range);
  const stepMs = node.kind === 'subquery' ? fixedMs(node.step) : 0;
  if (node.at !== undefined || !Number.isFinite(offsetMs + widthMs + stepMs)) return undefined;
  return reaches.map(({ matchers, fromMs, toMs }) => ({
    matchers,
    fromMs: fromMs + Math.floor(-offsetMs - widthMs),
    toMs: toMs + Math.ceil(-offsetMs),
  }));
}

/** NaN if the duration depends on the query. */
function fixedMs(duration: Duration | undefined): number {
  if (duration === undefined) return 0;
  return isFixed(duration) ? durationSeconds(duration, { step: 0, range: 0 }) * 1_000 : Number.NaN;
}

function isFixed(duration: Duration): boolean {
  if ('operand' in duration) return isFixed(duration.operand);
  return 'left' in duration ? isFixed(duration.left) && isFixed(duration.right) : duration.kind === 'seconds';
}
