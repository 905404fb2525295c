/** Converts styled series to the shape and the points of a plot. */
import { boundsOf, thresholdsOf, unitScaleOf, type Style } from '@ringwatch/dashboards';
import type { ChartPoints, ChartShape, SeriesShape } from '../../chart/chart-shape.ts';
import type { Column } from '../../chart/columns.ts';
import type { Steps } from '../../chart/prometheus-api.ts';
import { timesOf } from '../../chart/query-steps.ts';
import { formatCell } from './cell-format.ts';
import { markColour } from './colours.ts';
import { fillGaps } from './gaps.ts';
import type { Series } from './series.ts';
import { axisOf } from './value-axis.ts';

export interface Line extends Series {
  readonly colour: string;
}

/** More translucent areas than these hide each other. */
const AREAS_MAX = 4;
const SUMMARISED_MAX = 10;

function axisStyleOf({ style }: Series): Style {
  return style.stack === 'percent' ? { unit: 'percentunit', max: 1, axisLabel: style.axisLabel } : style;
}

/** Series share an axis only if they have the same unit and scale. */
function axisKeyOf(series: Series): string {
  const { unit = 'short', log = false } = axisStyleOf(series);
  return `${series.style.rightAxis ? 'right' : 'left'} ${unit} ${log}`;
}

/** An axis has the style of its first series, and the first label that any of its series has. */
function sharedAxisStyle(members: readonly Series[]): Style {
  const axisLabel = members.find(({ style }) => style.axisLabel)?.style.axisLabel;
  return { ...axisStyleOf(members[0] as Series), axisLabel };
}

function withFilledGaps(series: Series): Series {
  return { ...series, column: fillGaps(series.column, series.style) };
}

function stackKeyOf(series: Series): string | undefined {
  const { stack = 'none', stackGroup = 'A', mirrored = false } = series.style;
  return stack === 'none' ? undefined : `${stack} ${stackGroup} ${mirrored} ${axisKeyOf(series)}`;
}

function totalOf(members: readonly Series[], times: readonly number[]): Column {
  return times.map((_, at) => {
    const values = members.flatMap(({ column }) => column[at] ?? []);
    return values.length === 0 ? null : values.reduce((a, b) => a + b);
  });
}

/** A missing layer counts as zero while its stack has data, or it would cut a hole into the layers above. */
function drawnColumn({ column, style }: Series, totals: Column | undefined): Column {
  const { factor } = unitScaleOf(style.unit);
  if (totals === undefined && style.log)
    return column.map((value) => (value !== null && value > 0 ? value * factor : null));
  if (totals === undefined) return column.map((value) => value && value * factor);
  return totals.map((total, at) => {
    const value = column[at] ?? 0;
    if (total === null) return null;
    return style.stack === 'percent' ? total && value / total : value * factor;
  });
}

/** @param all includes the series that are not drawn, because a percentage is a share of all series. */
export function chartOf(
  lines: readonly Line[],
  all: readonly Series[],
  steps: Steps,
): { shape: ChartShape; points: ChartPoints } {
  const times = timesOf(steps);
  const stacks = Map.groupBy(all.filter(stackKeyOf).map(withFilledGaps), stackKeyOf);
  const totals = new Map([...stacks].map(([key, members]) => [key, totalOf(members, times)]));
  const leftFirst = lines.toSorted((a, b) => Number(a.style.rightAxis ?? 0) - Number(b.style.rightAxis ?? 0));
  const byAxis = Map.groupBy(leftFirst, axisKeyOf);
  const layers = Map.groupBy(lines, stackKeyOf);
  const axisKeys = [...byAxis.keys()];
  const styles = [...byAxis.values()].map(sharedAxisStyle);
  const series = lines.map((line): SeriesShape => ({
    label: line.name,
    colour: 0,
    stroke: line.colour,
    area: line.style.fill && lines.length <= AREAS_MAX,
    dashed: line.style.dashed,
    draw: line.style.draw,
    mirrored: line.style.mirrored,
    stack: (layers.get(stackKeyOf(line))?.length ?? 0) > 1 ? stackKeyOf(line) : undefined,
    axis: axisKeys.indexOf(axisKeyOf(line)),
  }));
  const latest = lines
    .slice(0, SUMMARISED_MAX)
    .map((line) => `${line.name}: ${formatCell(line.values.at(-1) ?? null, line)}`);
  const summary = `Chart of ${lines.length} series. Last values: ${latest.join('; ')}`;
  const paint = styles[0]?.thresholdLines ? thresholdPainter(styles[0], lines) : undefined;
  return {
    shape: {
      id: '',
      title: '',
      unit: 'number',
      kind: 'lines',
      series,
      axes: styles.map(axisOf),
      summary,
      paint,
    },
    points: {
      times,
      columns: lines.map((line) => drawnColumn(withFilledGaps(line), totals.get(stackKeyOf(line)))),
      gapSeconds: Infinity,
    },
  };
}

function thresholdPainter(style: Style, lines: readonly Line[]): ChartShape['paint'] {
  const thresholds = thresholdsOf(
    style,
    boundsOf(
      style,
      lines.flatMap(({ column }) => column),
    ),
  );
  return ({ ctx, bbox }, yOf) => {
    ctx.save();
    for (const { from, colour = 'grey' } of thresholds) {
      const y = yOf(from * unitScaleOf(style.unit).factor);
      ctx.fillStyle = markColour(colour);
      if (y >= bbox.top && y <= bbox.top + bbox.height)
        ctx.fillRect(bbox.left, y, bbox.width, devicePixelRatio);
    }
    ctx.restore();
  };
}
