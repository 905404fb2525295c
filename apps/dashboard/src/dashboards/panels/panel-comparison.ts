/** The series of a panel in the period that the charts are compared with. */
import { secondsOf, type Panel, type Scope } from '@ringwatch/dashboards';
import type { ChartPoints } from '../../chart/chart-shape.ts';
import { compareSeconds } from '../../chart/chart-time.ts';
import { pointAt } from '../../chart/columns.ts';
import type { Steps } from '../../chart/prometheus-api.ts';
import { timesOf } from '../../chart/query-steps.ts';
import { formatCell } from './cell-format.ts';
import { usePanelData, type PanelCache, type PanelData } from './panel-data.ts';
import { chartOf, type Line } from './series-chart.ts';
import type { EarlierSeries, Series } from './series.ts';

interface Comparison {
  /** Undefined unless the panel is a time series and a comparison is chosen. */
  readonly data: PanelData | undefined;
  readonly warnings: readonly string[];
}

export function useComparison(panel: Panel, scope: Scope, cache: PanelCache): Comparison {
  const seconds = panel.type === 'timeseries' ? compareSeconds.value : undefined;
  const shift = `${(secondsOf(panel.shift) ?? 0) + (seconds ?? 0)}s`;
  const shifted = seconds === undefined ? { ...panel, queries: [] } : { ...panel, shift };
  cache.earlier ??= {};
  const { value, problem } = usePanelData(shifted, scope, cache.earlier);
  if (seconds === undefined) return { data: undefined, warnings: [] };
  const warnings = problem && !value ? [`the comparison failed: ${problem.detail}`] : (value?.warnings ?? []);
  return { data: value, warnings };
}

export function toEarlierSeries(series: readonly Series[], { start, end, step }: Steps): EarlierSeries {
  const seconds = compareSeconds.peek() ?? 0;
  return { series, steps: { start: start + seconds, end: end + seconds, step } };
}

/** A series without a legend is named among the others, so only its labels identify it. */
function keyOf({ name, query, labels = {} }: Series): string {
  return JSON.stringify(Object.keys(labels).length === 0 ? [query, name] : [query, labels]);
}

/** Returns one column per line. */
export function earlierPointsOf(lines: readonly Line[], { series, steps }: EarlierSeries): ChartPoints {
  const columns = new Map(series.map((each) => [keyOf(each), each.column]));
  const none = timesOf(steps).map(() => null);
  const paired = lines.map((line) => ({ ...line, column: columns.get(keyOf(line)) ?? none }));
  return chartOf(paired, series, steps).points;
}

/** Returns a function that formats a line's earlier value at a displayed time, for a tooltip. */
export function earlierTextsAt(earlier: EarlierSeries | undefined, time: number): (line: Line) => string {
  if (earlier === undefined) return () => '';
  const at = pointAt(timesOf(earlier.steps), time, earlier.steps.step);
  const values = new Map(earlier.series.map((each) => [keyOf(each), each.column[at]]));
  return (line) => `, was ${formatCell(values.get(keyOf(line)) ?? null, line)}`;
}
