/** Applies the pasts of reporting hosts to the PromQL results of a Top-K query. */
import { downMsOf, findRun } from '@ringwatch/partition';
import { formatLabels, METRIC_NAME, type Expression, type Labels } from '@ringwatch/promql';
import { childrenOf } from '@ringwatch/promql/internal';
import type { TimeSpan } from '@ringwatch/series-index';
import { keyOfLabels } from '../../model/host-labels.ts';
import { findLabelSpans, hasLabels, type Past } from '../../model/past.ts';
import { UP } from '../../model/up.ts';
import type { TopFunction } from './top-request.ts';

/** The result of one series. */
export interface SeriesValue {
  readonly labels: Labels;
  readonly value: number;
}

/** The result of a series for the time in which its host had certain labels. */
interface Part extends SeriesValue {
  /** Equal for the parts of one series of reports. */
  readonly id: string;
  readonly endMs: number;
}

/**
 * Returns whether a host is down at the end of the span, and has no report in it. An expression may still
 * have a value, from a range or a lookback that reaches back to earlier reports.
 */
export function isSilent({ runs, lagMs }: Past, { startMs, endMs }: TimeSpan): boolean {
  const run = runs[findRun(runs, endMs)];
  if (run === undefined || run.source === 'assumed') return false;
  return run.lastMs < startMs && downMsOf(run) + lagMs <= endMs;
}

export function selectsUp(node: Expression): boolean {
  if (node.kind !== 'selector' && node.kind !== 'range') return childrenOf(node).some(selectsUp);
  const { matchers } = node.kind === 'range' ? node.selector : node;
  return matchers.some(({ name, type, value }) => name === METRIC_NAME && type === '=' && value === UP);
}

/**
 * Joins the results into which a change of their host's labels has divided a series.
 * @param counts the number of samples of each result, by its formatted labels.
 */
export function joinLabelPeriods(
  results: readonly SeriesValue[],
  past: Past,
  span: TimeSpan,
  name: TopFunction,
  counts: ReadonlyMap<string, number>,
): number[] {
  // One period may have all the labels of another, so the largest matching set is the host's.
  const periods = findLabelSpans(past, span).toSorted(
    (a, b) => Object.keys(b.target).length - Object.keys(a.target).length || b.endMs - a.endMs,
  );
  const parts = results.map(({ labels, value }): Part => {
    const period = periods.find(({ target }) => hasLabels(labels, target));
    if (period === undefined) return { labels, value, id: formatLabels(labels), endMs: span.endMs };
    const key = keyOfLabels(period.target, labels);
    const id = key.name + formatLabels(Object.fromEntries(key.labels));
    return { labels, value, id, endMs: period.endMs };
  });
  return Array.from(Map.groupBy(parts, ({ id }) => id).values(), (same) => joinParts(same, name, counts));
}

function joinParts(parts: readonly Part[], name: TopFunction, counts: ReadonlyMap<string, number>): number {
  const values = parts.map(({ value }) => value);
  switch (name) {
    case 'min':
    case 'max':
      return Math[name](...values);
    case 'last':
      return parts.reduce((newest, part) => (part.endMs > newest.endMs ? part : newest)).value;
    case 'rate':
      // Each part has its increase divided by the whole range.
      return sumOf(values);
    case 'avg':
    case 'p95': {
      const weights = parts.map(({ labels }) => counts.get(formatLabels(labels)) ?? 1);
      const total = sumOf(weights);
      return sumOf(weights.map((weight, i) => (values[i] as number) * (weight / total)));
    }
  }
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
