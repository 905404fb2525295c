/** The parts of a plot that uPlot does not draw. */
import type uPlot from 'uplot';
import type { AlertPeriod } from '../alerts/alert-periods.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { Palette } from '../theme.ts';
import { isSolid, scaleOf, strokeOf } from './chart-options.ts';
import type { ChartShape } from './chart-shape.ts';
import type { Column } from './columns.ts';
import { isTopLayer, stackOf, type DrawnData } from './drawn-data.ts';

const LINE_PIXELS = 1.5;
const EARLIER = { dash: [2, 3], alpha: 0.75 };
const MARK = { pixels: 4, dash: [3, 3] };
const FUTURE = { alpha: 0.1, fontPixels: 11, paddingPixels: 4 };
/** More lines at the starts of alerts would hide the data. */
const MARKED_STARTS_MAX = 20;

/** A stack or a bar of zeros has no area. A line tells it from missing data. */
export function paintZeros(chart: uPlot, shape: ChartShape, colours: Palette): void {
  for (const [index, series] of shape.series.entries()) {
    if (!isSolid(shape, series) || !isTopLayer(shape, index)) continue;
    const zeros = Array.from(chart.data[index + 1] ?? [], (value) => (value === 0 ? 0 : null));
    paintLine(chart, chart.data[0], zeros, {
      scale: scaleOf(series.axis),
      colour: strokeOf(colours, series),
    });
  }
}

/** Draws the compared period as dotted lines. A stack gets one line, for its total. */
export function paintEarlier(chart: uPlot, shape: ChartShape, colours: Palette, { data }: DrawnData): void {
  for (const [index, series] of shape.series.entries()) {
    if (!isTopLayer(shape, index)) continue;
    const colour = stackOf(shape.kind, series) === undefined ? strokeOf(colours, series) : colours.text;
    const column = (data[index + 1] ?? []) as Column;
    paintLine(chart, data[0], column, { ...EARLIER, scale: scaleOf(series.axis), colour });
  }
}

/** Draws a strip above the plot while an alert fired, and a line at its start. */
export function paintAlerts(chart: uPlot, periods: readonly AlertPeriod[], colours: Palette): void {
  const { ctx, bbox } = chart;
  const { warning, critical } = colours.severities;
  const right = bbox.left + bbox.width;
  const xOf = (time: number): number => Math.max(bbox.left, Math.min(right, chart.valToPos(time, 'x', true)));
  const height = MARK.pixels * devicePixelRatio;
  ctx.save();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash(MARK.dash.map((length) => length * devicePixelRatio));
  // The most severe alerts are drawn last, so that they stay visible.
  for (const [level, colour] of Object.entries({
    info: colours.accent,
    warning: warning.ground,
    critical: critical.ground,
  })) {
    ctx.fillStyle = colour;
    ctx.strokeStyle = colour;
    ctx.beginPath();
    for (const [index, period] of periods.entries()) {
      if (period.level !== level) continue;
      const left = xOf(period.start);
      const width = xOf(Math.min(period.end, presentSeconds())) - left;
      ctx.fillRect(left, bbox.top - 1.5 * height, Math.max(height, width), height);
      if (left === bbox.left || index >= MARKED_STARTS_MAX) continue;
      ctx.moveTo(left, bbox.top - height);
      ctx.lineTo(left, bbox.top + bbox.height);
    }
    ctx.stroke();
  }
  ctx.restore();
}

export function paintKeptTime(chart: uPlot, time: number, colours: Palette): void {
  const { ctx, bbox } = chart;
  const width = LINE_PIXELS * devicePixelRatio;
  ctx.save();
  ctx.fillStyle = colours.text;
  ctx.fillRect(chart.valToPos(time, 'x', true) - width / 2, bbox.top, width, bbox.height);
  ctx.restore();
}

/** Marks the present and shades the time after it, so that the end of the data does not look like a gap. */
export function paintFuture(chart: uPlot, present: number, colours: Palette): void {
  const { ctx, bbox } = chart;
  const x = chart.valToPos(present, 'x', true);
  const left = Math.max(bbox.left, x);
  const width = bbox.left + bbox.width - left;
  const padding = FUTURE.paddingPixels * devicePixelRatio;
  const label = x < left ? 'future' : 'now';
  ctx.save();
  ctx.fillStyle = colours.muted;
  ctx.font = `${FUTURE.fontPixels * devicePixelRatio}px system-ui, sans-serif`;
  ctx.textAlign = 'left';
  ctx.textBaseline = 'top';
  if (x === left) ctx.fillRect(left, bbox.top, devicePixelRatio, bbox.height);
  if (ctx.measureText(label).width + padding < width) ctx.fillText(label, left + padding, bbox.top + padding);
  ctx.globalAlpha = FUTURE.alpha;
  ctx.fillRect(left, bbox.top, width, bbox.height);
  ctx.restore();
}

interface LineStyle {
  readonly scale: string;
  readonly colour: string;
  readonly dash?: readonly number[];
  readonly alpha?: number;
}

function paintLine(chart: uPlot, times: ArrayLike<number>, column: Column, style: LineStyle): void {
  const { ctx, bbox } = chart;
  const width = LINE_PIXELS * devicePixelRatio;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top - width, bbox.width, bbox.height + 2 * width);
  ctx.clip();
  ctx.beginPath();
  for (const [at, value] of column.entries()) {
    if (value === null) continue;
    const x = chart.valToPos(times[at] as number, 'x', true);
    const y = chart.valToPos(value, style.scale, true);
    // The short stroke makes a point without neighbours visible.
    if (typeof column[at - 1] !== 'number') ctx.moveTo(x - width, y);
    ctx.lineTo(x, y);
  }
  ctx.strokeStyle = style.colour;
  ctx.globalAlpha = style.alpha ?? 1;
  ctx.lineWidth = width;
  ctx.setLineDash(style.dash?.map((length) => length * devicePixelRatio) ?? []);
  ctx.stroke();
  ctx.restore();
}
