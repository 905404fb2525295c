/** Draws the sum of a result's native histograms. Each cell has the bounds of its own bucket. */
import type { Style } from '@ringwatch/dashboards';
import type { QuerySeries } from '@ringwatch/kernel/text';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { ValueAxis } from '../chart/chart-shape.ts';
import type { Steps } from '../chart/prometheus-api.ts';
import { formatNumber } from '../dashboards/panels/cell-format.ts';
import { HeatmapPlot, type HeatmapLayout } from '../dashboards/panels/heatmap-plot.tsx';
import type { TimeSpan } from '../route.ts';
import { BucketScale } from './bucket-scale.ts';
import { coarsenCells, heatmapCells, type HeatmapCell } from './heatmap-cells.ts';

/** The tooltip adds up neighbouring buckets to stay within this many lines. */
const TOOLTIP_LINES_MAX = 14;
/** The labels of a heatmap may be closer than those of a line chart. */
const TICKS_PER_ROOM = 1.5;
/** A smaller bound, such as the usual zero threshold of 2^-128, is written as 0. */
const NEGLIGIBLE = 1e-30;

export interface HistogramHeatmapProps {
  readonly series: readonly QuerySeries[];
  readonly steps: Steps;
  readonly span: TimeSpan;
  /** The unit and the decimals of the buckets' bounds. */
  readonly style: Style;
}

export function HistogramHeatmap({ series, steps, span, style }: HistogramHeatmapProps): JSX.Element {
  const layout = useMemo(() => layOut(heatmapCells(series, steps), style), [series, steps, style]);
  if (layout === undefined) return <p class="panel-empty">The histograms have no observations.</p>;
  return <HeatmapPlot layout={layout} steps={steps} span={span} />;
}

function layOut(columns: readonly HeatmapCell[][], style: Style): HeatmapLayout | undefined {
  const all = columns.flat();
  if (all.length === 0) return undefined;
  const scale = new BucketScale(all);
  const format = (bound: number): string => formatNumber(Math.abs(bound) < NEGLIGIBLE ? 0 : bound, style);
  const nameOf = ({ lower, upper }: HeatmapCell): string =>
    [...new Set([format(lower), format(upper)])].join(' to ');
  const lowest = all.reduce((bound, { lower }) => Math.min(bound, lower), Infinity);
  const highest = all.reduce((bound, { upper }) => Math.max(bound, upper), -Infinity);
  return {
    subject: `histograms from ${format(lowest)} to ${format(highest)}`,
    axis: buildAxis(scale, format, JSON.stringify([scale.id, style.unit, style.decimals])),
    columns: columns.map((cells) =>
      cells.map((cell) => ({ extent: scale.extentOf(cell), count: cell.count })),
    ),
    gapPixels: 0,
    linesAt: (step) =>
      coarsenCells(columns[step] ?? [], TOOLTIP_LINES_MAX).map((cell) => ({
        name: nameOf(cell),
        count: cell.count,
      })),
  };
}

function buildAxis(scale: BucketScale, format: (value: number) => string, id: string): ValueAxis {
  let values: readonly number[] = [];
  return {
    id,
    unit: 'number',
    ends: () => ({ low: scale.low, high: scale.high }),
    ticks: (room) => {
      const ticks = scale.ticks(room * TICKS_PER_ROOM);
      values = ticks.map(({ value }) => value);
      return ticks.map(({ position }) => position);
    },
    // uPlot requests the labels of the ticks that it has just requested.
    labels: () => values.map((value) => format(value)),
  };
}
