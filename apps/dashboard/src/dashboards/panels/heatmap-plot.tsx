/** Draws the cells of a heatmap, with their tooltip and their colour scale. */
import type { JSX } from 'preact';
import type { ChartShape, ValueAxis } from '../../chart/chart-shape.ts';
import type { Steps } from '../../chart/prometheus-api.ts';
import { timesOf } from '../../chart/query-steps.ts';
import type { TimeSpan } from '../../route.ts';
import { formatNumber } from './cell-format.ts';
import { markColour } from './colours.ts';
import { HoverPlot, type TooltipLine } from './hover-plot.tsx';
import { buildPaintedChart } from './row-chart.ts';
import './panels.css';

interface PlacedCell {
  /** In the values of the axis. */
  readonly extent: readonly [bottom: number, top: number];
  readonly count: number;
}

export interface HeatmapLayout {
  /** Completes "Heatmap of" for screen readers. */
  readonly subject: string;
  readonly axis: ValueAxis;
  /** The cells of each step. */
  readonly columns: readonly (readonly PlacedCell[])[];
  /** The space between the cells of a step. */
  readonly gapPixels: number;
  /** Returns the lines of the tooltip, from the bottom to the top. */
  linesAt(step: number): readonly { readonly name: string; readonly count: number }[];
}

interface HeatmapPlotProps {
  readonly layout: HeatmapLayout;
  readonly steps: Steps;
  readonly span: TimeSpan;
}

/** Keeps the smallest count visible. */
const ALPHA_MIN = 0.12;

export function HeatmapPlot({ layout, steps, span }: HeatmapPlotProps): JSX.Element {
  const { subject, axis, columns, gapPixels } = layout;
  const times = timesOf(steps);
  const highest = columns.flat().reduce((max, { count }) => Math.max(max, count), 0);
  const colour = markColour(undefined);
  const paint: ChartShape['paint'] = (chart, yOf) => {
    const { ctx } = chart;
    const xOf = (time: number): number =>
      Math.round(chart.valToPos(Math.min(span.end, Math.max(span.start, time)), 'x', true));
    ctx.save();
    ctx.fillStyle = colour;
    for (const [at, time] of times.entries()) {
      const left = xOf(time - steps.step / 2);
      const width = xOf(time + steps.step / 2) - left;
      for (const { extent, count } of columns[at] ?? []) {
        if (count <= 0) continue;
        const top = Math.round(yOf(extent[1]));
        const bottom = Math.round(yOf(extent[0]));
        ctx.globalAlpha = ALPHA_MIN + ((1 - ALPHA_MIN) * count) / highest;
        ctx.fillRect(left, top, width, Math.max(1, bottom - top - gapPixels));
      }
    }
    ctx.restore();
  };
  const linesAt = (step: number): TooltipLine[] =>
    layout
      .linesAt(step)
      .map(({ name, count }) => ({ name, colour, value: count, text: formatNumber(count, {}) }))
      .reverse();
  const summary = `Heatmap of ${subject}. The highest value is ${formatNumber(highest, {})}.`;
  return (
    <>
      <HoverPlot {...buildPaintedChart(axis, times, { summary, paint })} span={span} linesAt={linesAt} />
      <p class="heatmap-scale muted">
        0 <i /> {formatNumber(highest, {})}
      </p>
    </>
  );
}
