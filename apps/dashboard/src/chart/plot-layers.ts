/** The parts of a plot that uPlot does not draw. */
import type uPlot from 'uplot';
import type { Palette } from '../theme.ts';
import { isSolid, scaleOf, strokeOf } from './chart-options.ts';
import type { ChartShape } from './chart-shape.ts';
import type { Column } from './columns.ts';
import { isTopLayer } from './drawn-data.ts';

const LINE_PIXELS = 1.5;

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

interface LineStyle {
  readonly scale: string;
  readonly colour: string;
  readonly dash?: readonly number[];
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
  ctx.lineWidth = width;
  ctx.setLineDash(style.dash?.map((length) => length * devicePixelRatio) ?? []);
  ctx.stroke();
  ctx.restore();
}
