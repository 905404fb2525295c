/** A state timeline or a status history: one row per series, coloured by its state. */
import { boundsOf } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { ChartShape } from '../../chart/chart-shape.ts';
import { timesOf } from '../../chart/query-steps.ts';
import { shownText } from '../../shell/shown-name.ts';
import { palette } from '../../theme.ts';
import { formatCell } from './cell-format.ts';
import { markColour, textColourOn } from './colours.ts';
import { HoverPlot, type TooltipLine } from './hover-plot.tsx';
import { buildPaintedChart, rowAxis } from './row-chart.ts';
import { findExtremes, type ChartProps, type Series } from './series.ts';
import { findStatePeriods, type StatePeriod } from './states.ts';

interface StateRow extends Series {
  readonly periods: readonly (StatePeriod & { readonly colour: string })[];
}

const ROWS_MAX = 200;
/** More states are a continuous value, which a legend cannot list. */
const LEGEND_STATES_MAX = 20;
const SUMMARISED_MAX = 10;
const FONT_PIXELS = 11;
/** The share of a row's height that stays empty on each side. */
const ROW_MARGIN = 0.07;

export function Timeline(props: ChartProps): JSX.Element {
  const { panel, series, span, steps, hosts } = props;
  const rows = useMemo(() => buildRows(series.slice(0, ROWS_MAX)), [series, palette.value]);
  const states = Map.groupBy(
    rows.flatMap(({ periods }) => periods),
    ({ text, colour }) => `${text} ${colour}`,
  );
  const legend = [...states.values()].flatMap((periods) => periods.slice(0, 1));
  const latest = rows
    .slice(0, SUMMARISED_MAX)
    .map(({ name, periods }) => `${name}: ${periods.at(-1)?.text ?? 'no data'}`);
  const summary = `Timeline of ${rows.length} series. Last states: ${latest.join('; ')}`;
  const upwards = rows.toReversed();
  const chart = buildPaintedChart(rowAxis(upwards.map(({ name }) => name)), timesOf(steps), {
    summary,
    hosts,
    paint: createPainter(upwards, props),
  });
  return (
    <div class="series-chart">
      <HoverPlot {...chart} span={span} linesAt={(step) => describeStep(rows, step)} />
      {panel.legend !== false && legend.length <= LEGEND_STATES_MAX && (
        <ul class="panel-legend" aria-label="States" tabIndex={0}>
          {legend.map(({ text, colour }, index) => (
            <li key={index}>
              <i style={{ background: colour }} />
              <span>{text}</span>
            </li>
          ))}
        </ul>
      )}
      {series.length > ROWS_MAX && (
        <p class="muted">
          The first {ROWS_MAX} of {series.length} series are drawn.
        </p>
      )}
    </div>
  );
}

function buildRows(series: readonly Series[]): StateRow[] {
  const extremes = findExtremes(series);
  const rows = series.map((each) => ({
    ...each,
    periods: findStatePeriods(each, boundsOf(each.style, extremes)),
  }));
  // The states are sorted, so that their palette colours do not depend on the order of their appearance.
  const texts = new Set(rows.flatMap(({ periods }) => periods.map(({ text }) => text)));
  const indexes = new Map([...texts].sort().map((text, index) => [text, index]));
  return rows.map((row) => ({
    ...row,
    name: shownText(row.name),
    periods: row.periods.map((period) => ({
      ...period,
      colour: markColour(period.colour, indexes.get(period.text)),
    })),
  }));
}

/** The rarest state is first, so that a tooltip names the one failure among many series. */
function describeStep(rows: readonly StateRow[], step: number): TooltipLine[] {
  const lines = rows.flatMap((row): TooltipLine[] => {
    const period = row.periods.find(({ first, after }) => first <= step && step < after);
    if (period === undefined) return [];
    const value = row.column[step] ?? null;
    return [
      {
        name: row.name,
        colour: period.colour,
        value: value ?? Number.NaN,
        text: formatCell(value, row),
        series: row,
      },
    ];
  });
  const groups = [...Map.groupBy(lines, ({ colour }) => colour).values()];
  return groups.sort((a, b) => a.length - b.length).flat();
}

function countSteps(periods: readonly StatePeriod[]): number {
  return periods.reduce((sum, { first, after }) => sum + after - first, 0);
}

function createPainter(rows: readonly StateRow[], { span, steps }: ChartProps): ChartShape['paint'] {
  const all = rows.flatMap(({ periods, style }, row) => periods.map((period) => ({ ...period, row, style })));
  // Rare colours are drawn last, so that a failure that is smaller than a pixel stays visible.
  const layers = [...Map.groupBy(all, ({ colour }) => colour).values()];
  const ordered = layers.sort((a, b) => countSteps(b) - countSteps(a)).flat();
  return (chart, yOf) => {
    const { ctx } = chart;
    const fontSize = FONT_PIXELS * devicePixelRatio;
    // A step is drawn around its time, where the cursor selects it.
    const startOf = (step: number): number => {
      const time = steps.start + (step - 0.5) * steps.step;
      return Math.round(chart.valToPos(Math.min(span.end, Math.max(span.start, time)), 'x', true));
    };
    ctx.save();
    ctx.font = `${fontSize}px system-ui, sans-serif`;
    ctx.textAlign = 'center';
    ctx.textBaseline = 'middle';
    for (const { row, style, first, after, text, colour } of ordered) {
      const top = Math.round(yOf(row + 1 - ROW_MARGIN));
      const height = Math.max(1, Math.round(yOf(row + ROW_MARGIN)) - top);
      const left = startOf(first);
      const full = startOf(after) - left;
      const gap = style.draw === 'bars' && full > 2 * devicePixelRatio ? devicePixelRatio : 0;
      const width = Math.max(1, full - gap);
      ctx.fillStyle = colour;
      ctx.fillRect(left, top, width, height);
      if (Math.min(height, width) <= fontSize || ctx.measureText(text).width + fontSize > width) continue;
      ctx.fillStyle = textColourOn(colour);
      ctx.fillText(text, left + width / 2, top + height / 2);
    }
    ctx.restore();
  };
}
