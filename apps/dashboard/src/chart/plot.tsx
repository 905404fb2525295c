/** The canvas of a chart. uPlot is updated outside Preact, so new data does not rebuild its DOM. */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import type { AlertPeriod } from '../alerts/alert-periods.ts';
import { useSize } from '../fleet/use-size.ts';
import { timeZone } from '../format/time-zone.ts';
import { digitsAmong, formatValue } from '../format/units.ts';
import { nowMs } from '../live/live-state.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { route, type TimeSpan } from '../route.ts';
import { palette } from '../theme.ts';
import { chartHeight, chartOptions } from './chart-options.ts';
import type { ChartPoints, ChartShape } from './chart-shape.ts';
import { cursorTime, follow, freeze, keepTime } from './chart-time.ts';
import type { Column } from './columns.ts';
import { drawnData, type DrawnData } from './drawn-data.ts';
import { paintAlerts, paintEarlier, paintFuture, paintKeptTime, paintZeros } from './plot-layers.ts';
import { keptTimeWithin } from './shown-point.ts';
import { watchClicks } from './time-click.ts';
import { selectByTouch } from './touch-selection.ts';

const SUMMARY_EVERY_MS = 5_000;
/** The error of the page's estimate of the present. It must not delay live reports. */
const CLOCK_SLACK_SECONDS = 2;
const SERIES_KEYS = ['label', 'colour', 'area', 'stroke', 'dashed', 'draw', 'stack', 'mirrored', 'axis'];

export interface PlotProps {
  readonly shape: ChartShape;
  readonly points: ChartPoints;
  readonly span: TimeSpan;
  /** The height in CSS pixels. By default it follows the width. */
  readonly height?: number | undefined;
  readonly alerts?: readonly AlertPeriod[] | undefined;
}

/** The state that uPlot's hooks read. */
interface Drawing {
  span: TimeSpan;
  shape: ChartShape;
  magnitude: number;
  alerts?: PlotProps['alerts'];
  kept?: number | undefined;
  earlier?: DrawnData | undefined;
  chart?: uPlot | undefined;
}

export function Plot({ shape, points, span, alerts, height: fixed }: PlotProps): JSX.Element {
  const [element, { width }] = useSize<HTMLDivElement>();
  const height = fixed ?? chartHeight(width);
  const colours = palette.value;
  const drawing = useRef<Drawing>({ span, shape, magnitude: 1 }).current;
  drawing.alerts = alerts;
  drawing.span = span;
  drawing.kept = keptTimeWithin(span);
  drawing.shape = shape;
  const lines = JSON.stringify([
    shape.series.map((series) => JSON.stringify(series, SERIES_KEYS)),
    shape.axes,
  ]);
  const options = [width, height, colours, lines, shape.unit, shape.kind, shape.full, timeZone.value];
  useLayoutEffect(() => {
    if (element.current === null || width === 0) return undefined;
    const hooks = {
      span: () => drawing.span,
      magnitude: () => drawing.magnitude,
      earlier: () => drawing.earlier,
      onCursor: (time: number | undefined) => void (cursorTime.value = time),
      onDraw: (chart: uPlot) => {
        paintZeros(chart, drawing.shape, colours);
        if (drawing.earlier) paintEarlier(chart, drawing.shape, colours, drawing.earlier);
        drawing.shape.paint?.(chart, (value) => chart.valToPos(value / drawing.magnitude, 'y', true));
        paintAlerts(chart, drawing.alerts ?? [], colours);
        if (drawing.kept !== undefined) paintKeptTime(chart, drawing.kept, colours);
        if (drawing.span.end > drawnUntil()) paintFuture(chart, presentSeconds(), colours);
      },
      onSelect: freeze,
      onDoubleClick: follow,
    };
    drawing.chart = new uPlot(chartOptions(shape, colours, { width, height }, hooks), [[]], element.current);
    selectByTouch(drawing.chart);
    if (route.peek().page === 'host') watchClicks(drawing.chart, keepTime);
    return () => {
      drawing.chart?.destroy();
      drawing.chart = undefined;
      cursorTime.value = undefined; // The next plot may have no point at that time.
    };
  }, options);
  // A chart that reaches into the future is redrawn as the present advances.
  const tick = span.end > drawnUntil() ? nowMs.value : 0;
  useLayoutEffect(() => {
    const drawn = (all: ChartPoints, magnitude?: number): DrawnData =>
      drawnData(
        all.times,
        blankAfter(all, drawnUntil()),
        shape.kind,
        all.gapSeconds,
        shape.series,
        magnitude,
      );
    const { data, magnitude } = drawn(points);
    drawing.magnitude = magnitude;
    drawing.earlier = points.earlier && drawn(points.earlier, magnitude);
    drawing.chart?.setData(data);
  }, [...options, points, alerts, span.start, span.end, tick, drawing.kept]);
  // The summary for screen readers is throttled, so that it is not announced every second.
  const turn = Math.floor(nowMs.value / SUMMARY_EVERY_MS);
  const summary = useMemo(
    () => shape.summary ?? summaryOf(shape, points.columns),
    [lines, turn, points.times.length > 1],
  );
  return (
    <div ref={element} class="plot" role="img" aria-label={summary} style={{ minHeight: `${height}px` }} />
  );
}

function drawnUntil(): number {
  return presentSeconds() + CLOCK_SLACK_SECONDS;
}

/** Hides the reports of a host whose clock is ahead, and the rest of a compared period. */
function blankAfter({ times, columns }: ChartPoints, until: number): readonly Column[] {
  const last = times.findLastIndex((time) => time <= until);
  if (last === times.length - 1) return columns;
  return columns.map((column) => column.map((value, at) => (at <= last ? value : null)));
}

function summaryOf({ title, series, unit }: ChartShape, columns: readonly Column[]): string {
  const digits = digitsAmong(columns);
  const parts = series.map(({ label }, i) => {
    const values = (columns[i] ?? []).filter((value) => value !== null);
    if (values.length === 0) return `${label}: no data`;
    const low = formatValue(Math.min(...values), unit, digits);
    const high = formatValue(Math.max(...values), unit, digits);
    return `${label}: now ${formatValue(values.at(-1), unit, digits)}, between ${low} and ${high}`;
  });
  return `${title}. ${parts.join('. ')}.`;
}
