/** One row per bucket. The panel's unit is that of the buckets' bounds. */
import { groupBy, reduceCells } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import type { ChartShape } from '../../chart/chart-shape.ts';
import type { Column } from '../../chart/columns.ts';
import { timesOf } from '../../chart/query-steps.ts';
import { shownText } from '../../shell/shown-name.ts';
import { formatNumber } from './cell-format.ts';
import { markColour } from './colours.ts';
import { HoverPlot, type TooltipLine } from './hover-plot.tsx';
import { buildRowChart } from './row-chart.ts';
import type { ChartProps } from './series.ts';

/** Keeps the smallest count visible. */
const ALPHA_MIN = 0.12;

export function Heatmap(props: ChartProps): JSX.Element {
  const { span, steps } = props;
  const times = timesOf(steps);
  const rows = bucketsOf(props);
  const highest = Number(
    reduceCells(
      rows.flatMap(({ column }) => column),
      'max',
    ),
  );
  const colour = markColour(undefined);
  const paint: ChartShape['paint'] = (chart, yOf) => {
    const { ctx } = chart;
    const xOf = (time: number): number =>
      Math.round(chart.valToPos(Math.min(span.end, Math.max(span.start, time)), 'x', true));
    ctx.save();
    ctx.fillStyle = colour;
    for (const [row, { column }] of rows.entries()) {
      const top = yOf(row + 1);
      for (const [at, time] of times.entries()) {
        const value = column[at] ?? 0;
        if (value <= 0) continue;
        const left = xOf(time - steps.step / 2);
        ctx.globalAlpha = ALPHA_MIN + ((1 - ALPHA_MIN) * value) / highest;
        ctx.fillRect(left, top, xOf(time + steps.step / 2) - left, Math.max(1, yOf(row) - top - 1));
      }
    }
    ctx.restore();
  };
  const linesAt = (step: number): TooltipLine[] =>
    rows
      .filter(({ column }) => column[step])
      .map(({ name, column }) => ({
        name,
        colour,
        value: Number(column[step]),
        text: formatNumber(Number(column[step]), {}),
      }))
      .reverse();
  const summary = `Heatmap of ${rows.length} buckets. The highest value is ${formatNumber(highest, {})}.`;
  const chart = buildRowChart(
    rows.map(({ name }) => name),
    times,
    { summary, paint },
  );
  return (
    <>
      <HoverPlot {...chart} span={span} linesAt={linesAt} />
      <p class="heatmap-scale muted">
        0 <i /> {formatNumber(highest, {})}
      </p>
    </>
  );
}

/** Adds up the buckets that several histograms have in common. */
function bucketsOf({ panel, series, steps }: ChartProps): { name: string; column: Column }[] {
  const times = timesOf(steps);
  const buckets = [...groupBy(series, ({ labels, name }) => labels?.['le'] ?? name)].map(([key, members]) => {
    const bound = Number(key.replace(/Inf$/, 'Infinity'));
    const name = Number.isNaN(bound) ? shownText(key) : formatNumber(bound, panel.style ?? {});
    const column = times.map((_, at) => members.reduce((sum, member) => sum + (member.column[at] ?? 0), 0));
    return { name, bound, column };
  });
  return buckets.sort((a, b) => a.bound - b.bound || 0);
}
