/**
 * uPlot's options for one chart. All canvas colours come from the palette, so a new theme means new options.
 */
import uPlot from 'uplot';
import { axisEnds, fittedEnds, ticksOf } from '../format/axis.ts';
import { formatTimeTick } from '../format/instant.ts';
import { timeZone } from '../format/time-zone.ts';
import { formatTicks } from '../format/units.ts';
import type { TimeSpan } from '../route.ts';
import type { Palette } from '../theme.ts';
import { SOLID_LINES_MAX, type ChartShape, type SeriesShape, type ValueAxis } from './chart-shape.ts';
import { lonePoints, pointsWithin, type Column } from './columns.ts';
import { stackOf, type DrawnData } from './drawn-data.ts';

/** Minimum chart height. Very wide charts are taller. */
const HEIGHT_MIN = 190;
const HEIGHT_SHARE = 0.36;
/** Charts with this key share their crosshair. */
const SYNC_KEY = 'page';
const FONT = '11px system-ui, sans-serif';
const AXIS_WIDTH = 66;
const DRAG_MIN_PIXELS = 8;
const DOT_SIZE = 6;
const DASH = [6, 4];
/** Opacity of stacked areas. They have no outlines, which would hide thin layers. */
const STACK_ALPHA = 0.8;
/** Tick steps of the time axis: these numbers of seconds or minutes, then hours. */
const ROUND = [1, 2, 5, 10, 15, 30];
const HOURS = [1, 2, 3, 6, 12, 24, 48, 120, 240, 720, 2_160, 8_760];
const STEPS_SECONDS = [...ROUND, ...ROUND.map((n) => n * 60), ...HOURS.map((n) => n * 3_600)];
/** Widths of the labels `14:05` and `14:05:30`, in pixels. */
const MINUTES_WIDTH = 46;
const SECONDS_WIDTH = 64;
/** Distance between ticks of the value axis. */
const TICK_PIXELS = 36;
/** Approximate width of a label character. */
const CHARACTER_WIDTH = 6.4;
/** uPlot requires a step, although the ticks are computed here. */
const ANY_STEP = [8];
/** uPlot's numbers for the kinds of scales. */
const LINEAR = 1;
const LOGARITHMIC = 3;

export interface ChartHooks {
  span(): TimeSpan;
  /** The factor by which drawn values were scaled down; see `drawn-data.ts`. */
  magnitude(): number;
  /** The compared period, which the value axes also cover. */
  earlier(): DrawnData | undefined;
  onCursor(time: number | undefined): void;
  onDraw(chart: uPlot): void;
  onSelect(span: TimeSpan): void;
  onDoubleClick(): void;
}

export function chartOptions(
  shape: ChartShape,
  colours: Palette,
  size: { readonly width: number; readonly height: number },
  hooks: ChartHooks,
): uPlot.Options {
  const axis = {
    stroke: colours.muted,
    font: FONT,
    ticks: { show: false },
    grid: { stroke: colours.grid, width: 1 },
  };
  const { axes = [{ unit: shape.unit }] } = shape;
  const scales = axes.map((each, index): [string, uPlot.Scale] => [
    scaleOf(index),
    {
      distr: each.isLogarithmic ? LOGARITHMIC : LINEAR,
      range: (_chart, min, max) => valueRange(shape, index, hooks, min, max),
    },
  ]);
  return {
    ...size,
    ...(timeZone.value === 'utc' && { tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1_000), 'UTC') }),
    padding: [8, axes.length > 1 ? 0 : 20, 0, 0],
    legend: { show: false },
    cursor: {
      y: false,
      points: { size: 6, width: 2 },
      drag: { x: true, y: false, setScale: false, dist: DRAG_MIN_PIXELS },
      sync: { key: SYNC_KEY },
      bind: { dblclick: () => () => (hooks.onDoubleClick(), null) },
    },
    scales: {
      x: { time: true, range: () => [hooks.span().start, hooks.span().end] },
      ...Object.fromEntries(scales),
    },
    axes: [
      {
        ...axis,
        size: 26,
        gap: 4,
        incrs: STEPS_SECONDS,
        space: (_chart, _axis, min, max, pixels) => timeSpace((max - min) / pixels),
        values: (_chart, splits, _axis, _space, step) => splits.map((at) => formatTimeTick(at, step)),
      },
      ...axes.map((each, index) => ({
        ...axis,
        ...valueAxis(each, hooks),
        scale: scaleOf(index),
        ...(index > 0 && { side: 1, grid: { show: false } }),
      })),
    ],
    series: [{}, ...shape.series.map((series) => seriesOptions(shape, series, strokeOf(colours, series)))],
    bands: stackBands(shape, colours),
    hooks: {
      draw: [hooks.onDraw],
      setCursor: [(chart) => chart.cursor.event && hooks.onCursor(timeUnderCursor(chart))],
      setSelect: [(chart) => select(chart, hooks)],
    },
  };
}

/** Returns the height of a plot with this width, in CSS pixels. */
export function chartHeight(width: number): number {
  return Math.max(HEIGHT_MIN, Math.round(width * HEIGHT_SHARE));
}

/** The palette's colour for a series; colours repeat when there are more series than colours. */
export function colourOf(colours: Palette, index: number): string {
  return colours.series[index % colours.series.length] as string;
}

/** Only the first colours differ for colour-blind viewers, so further lines are also dashed. */
export function isDashed({ kind }: ChartShape, colour: number): boolean {
  return kind === 'lines' && colour >= SOLID_LINES_MAX;
}

export function strokeOf(colours: Palette, { stroke, colour }: SeriesShape): string {
  return stroke ?? colourOf(colours, colour);
}

export function scaleOf(axis = 0): string {
  return axis === 0 ? 'y' : `y${axis}`;
}

/** Whether a series is drawn as an area from zero or from the layer below it, without a line. */
export function isSolid({ kind }: ChartShape, series: SeriesShape): boolean {
  return stackOf(kind, series) !== undefined || series.draw === 'bars';
}

function seriesOptions(shape: ChartShape, series: SeriesShape, colour: string): uPlot.Series {
  const { label, area, draw, dashed = isDashed(shape, series.colour) } = series;
  const solid = isSolid(shape, series);
  const filled = solid || (shape.series.length === 1 && !dashed) || area === true;
  return {
    label,
    scale: scaleOf(series.axis),
    stroke: colour,
    width: solid ? 0 : 1.5,
    ...(dashed && { dash: DASH.map((length) => length * devicePixelRatio) }),
    ...(draw === 'bars' && { paths: uPlot.paths.bars?.({ size: [0.8] }) }),
    ...(draw === 'steps' && { paths: uPlot.paths.stepped?.({ align: 1 }) }),
    points: {
      show: false,
      size: DOT_SIZE,
      fill: colour,
      filter: (chart, index) => lonePoints(chart.data[index] ?? []),
    },
    ...(draw === 'points' && { paths: () => null, points: { show: true, size: 4, fill: colour } }),
    ...(filled && { fill: withAlpha(colour, solid ? STACK_ALPHA : 0.14) }),
  };
}

/** Each layer is filled down to the one below it, not to zero. */
function stackBands({ kind, series }: ChartShape, colours: Palette): uPlot.Band[] {
  const tops = new Map<string | undefined, number>();
  return series.flatMap((layer, index): uPlot.Band[] => {
    const stack = stackOf(kind, layer);
    const below = tops.get(stack);
    tops.set(stack, index);
    if (stack === undefined || below === undefined) return [];
    const fill = withAlpha(strokeOf(colours, layer), STACK_ALPHA);
    return [{ series: [index + 1, below + 1], fill, dir: layer.mirrored ? 1 : -1 }];
  });
}

/** Returns the space per time label. Steps below a minute need the wider format with seconds. */
function timeSpace(secondsPerPixel: number): number {
  return secondsPerPixel * SECONDS_WIDTH < 60 ? SECONDS_WIDTH : MINUTES_WIDTH;
}

/** Returns the axis range in scaled units, given the scaled minimum and maximum that uPlot found. */
function valueRange(
  shape: ChartShape,
  index: number,
  hooks: ChartHooks,
  drawnMin: number | null,
  drawnMax: number | null,
): [number, number] {
  const { unit, ends } = shape.axes?.[index] ?? { unit: shape.unit };
  const magnitude = hooks.magnitude();
  const drawn = [drawnMin, drawnMax, ...earlierValues(shape, index, hooks)].filter((value) => value !== null);
  const min = drawn.length === 0 ? null : drawn.reduce((a, b) => Math.min(a, b)) * magnitude;
  const max = drawn.length === 0 ? null : drawn.reduce((a, b) => Math.max(a, b)) * magnitude;
  // The size of an area or a bar is its value, so it must start at zero.
  const hasAreas = shape.series.some((series) => (series.axis ?? 0) === index && isSolid(shape, series));
  const automatic =
    hasAreas || shape.full !== undefined ? axisEnds(min, max, unit, shape.full) : fittedEnds(min, max, unit);
  const { low, high } = ends?.(automatic, min, max) ?? automatic;
  return [low / magnitude, high / magnitude];
}

function earlierValues({ series }: ChartShape, index: number, hooks: ChartHooks): Column {
  const [times = [], ...columns] = (hooks.earlier()?.data ?? []) as [number[]?, ...Column[]];
  const { first, after } = pointsWithin(times, hooks.span());
  return columns.flatMap((column, at) =>
    (series[at]?.axis ?? 0) === index ? column.slice(first, after) : [],
  );
}

/** Computes ticks and labels here, because uPlot's steps do not cover the full range of doubles. */
function valueAxis(
  { unit, label, ticks, labels }: ValueAxis,
  { magnitude }: ChartHooks,
): Partial<uPlot.Axis> {
  return {
    ...(label && { label, labelFont: FONT, labelSize: 14 }),
    filter: (_chart, splits) => splits,
    gap: 6,
    space: 0,
    incrs: ANY_STEP,
    size: (_chart, labels) => Math.max(AXIS_WIDTH, ...(labels ?? []).map(widthOf)),
    splits: (chart, _axis, min, max) => {
      const ends = { low: min * magnitude(), high: max * magnitude() };
      const room = chart.bbox.height / devicePixelRatio / TICK_PIXELS;
      return (ticks?.(room, ends) ?? ticksOf(ends, unit, room)).map((tick) => tick / magnitude());
    },
    values: (_chart, splits) => {
      const values = splits.map((at) => at * magnitude());
      return [...(labels?.(values) ?? formatTicks(values, unit))];
    },
  };
}

function widthOf(label: string | null): number {
  return (label ?? '').length * CHARACTER_WIDTH + 12;
}

function timeUnderCursor(chart: uPlot): number | undefined {
  const { left, idx } = chart.cursor;
  if (left === undefined || left < 0 || idx === null || idx === undefined) return undefined;
  return chart.data[0][idx];
}

function select(chart: uPlot, hooks: ChartHooks): void {
  const { left, width } = chart.select;
  if (width < DRAG_MIN_PIXELS) return;
  hooks.onSelect({ start: chart.posToVal(left, 'x'), end: chart.posToVal(left + width, 'x') });
  chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

/** A colour of the palette, `#rrggbb`, made translucent. */
function withAlpha(hex: string, alpha: number): string {
  return `${hex}${Math.round(alpha * 255)
    .toString(16)
    .padStart(2, '0')}`;
}
