import type { Style } from '@ringwatch/dashboards';
import type { Column } from '../../chart/columns.ts';

/** Fills the steps without a sample as the style demands. Only the drawing uses the filled values. */
export function fillGaps(column: Column, { gaps = 'show', draw = 'lines' }: Style): Column {
  if (gaps === 'zero') return column.map((value) => value ?? 0);
  if (gaps === 'show' || draw === 'bars' || draw === 'points') return column;
  const filled = [...column];
  let previous: { readonly at: number; readonly value: number } | undefined;
  for (const [at, value] of column.entries()) {
    if (value === null) continue;
    if (previous !== undefined) {
      const length = at - previous.at;
      const slope = draw === 'steps' ? 0 : (value - previous.value) / length;
      for (let step = 1; step < length; step++) filled[previous.at + step] = previous.value + slope * step;
    }
    previous = { at, value };
  }
  return filled;
}
