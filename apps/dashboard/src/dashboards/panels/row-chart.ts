/** A plot that paints its own content, such as named rows. */
import type { ChartPoints, ChartShape, ValueAxis } from '../../chart/chart-shape.ts';

const NAME_CHARACTERS_MAX = 22;

/** Names often differ only at one of their ends, so the middle is cut. */
function shorten(name: string): string {
  const half = NAME_CHARACTERS_MAX / 2;
  return name.length <= NAME_CHARACTERS_MAX ? name : `${name.slice(0, half - 1)}…${name.slice(-half)}`;
}

/** Row `n` covers the values from `n` to `n + 1`. @param names from the bottom row to the top row. */
export function rowAxis(names: readonly string[]): ValueAxis {
  return {
    id: names.join('\n'),
    unit: 'number',
    ends: () => ({ low: 0, high: names.length }),
    ticks: (room) =>
      names.flatMap((_, row) => (row % Math.ceil(names.length / (3 * room)) === 0 ? [row + 0.5] : [])),
    labels: (ticks) => ticks.map((tick) => shorten(names[Math.floor(tick)] ?? '')),
  };
}

export function buildPaintedChart(
  axis: ValueAxis,
  times: readonly number[],
  content: Pick<ChartShape, 'summary' | 'paint' | 'hosts'>,
): { shape: ChartShape; points: ChartPoints } {
  // An empty series gives the plot its value axis and its cursor.
  const series = [{ label: '', colour: 0 }];
  return {
    shape: { id: '', title: '', unit: 'number', kind: 'lines', series, axes: [axis], ...content },
    points: { times, columns: [times.map(() => null)], gapSeconds: Infinity },
  };
}
