import type { JSX } from 'preact';
import type { Column } from '../chart/columns.ts';
import { shareOfScale, type Ends } from '../format/axis.ts';

const HEIGHT = 100;

export interface SparklineProps {
  readonly column: Column;
  /** The value axis. All rows share it, so that their heights are comparable. */
  readonly ends: Ends;
  /** The index of a step to mark with a vertical line. */
  readonly mark: number | undefined;
  readonly label: string;
}

export function Sparkline({ column, ends, mark, label }: SparklineProps): JSX.Element {
  const yOf = (value: number): string => (HEIGHT * (1 - shareOfScale(value, ends))).toFixed(1);
  let [line, area] = ['', ''];
  for (const [x, value] of column.entries()) {
    if (value === null) continue;
    const [opens, closes] = [typeof column[x - 1] !== 'number', typeof column[x + 1] !== 'number'];
    const point = `${x} ${yOf(value)}`;
    line += opens ? `M${point}h0` : `L${point}`; // `h0` draws a dot for a value without neighbours.
    area += `${opens ? `M${x} ${yOf(0)}` : ''}L${point}${closes ? `V${yOf(0)}Z` : ''}`;
  }
  const box = `0 0 ${Math.max(1, column.length - 1)} ${HEIGHT}`;
  return (
    <svg class="sparkline" viewBox={box} preserveAspectRatio="none" role="img" aria-label={label}>
      <path class="spark-area" d={area} />
      <path class="spark-line" d={line} />
      {mark !== undefined && <path class="spark-mark" d={`M${mark} 0V${HEIGHT}`} />}
    </svg>
  );
}
