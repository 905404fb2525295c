import type { Layout } from './table.ts';

/**
 * Sorts the rows of a loaded table by time. Late reports leave a few rows out of order, so only the span
 * that changes is moved. @returns false, and changes nothing, unless all timestamps are distinct numbers.
 */
export function sortRows({ kernel, rows, stride, scratch }: Layout, columns: number): boolean {
  const { doubles } = kernel;
  const times = doubles.subarray(kernel.heap / 8, kernel.heap / 8 + rows);
  const order: number[] = [];
  for (let row = 0; row < rows; row++) order.push(row);
  order.sort((a, b) => (times[a] as number) - (times[b] as number));
  let previous = -Infinity;
  for (const row of order) {
    if (!((times[row] as number) > previous)) return false;
    previous = times[row] as number;
  }
  const isMoved = (row: number, at: number): boolean => row !== at;
  const [from, to, free] = [order.findIndex(isMoved), order.findLastIndex(isMoved) + 1, scratch / 8];
  for (let column = 0; column <= columns; column++) {
    const start = kernel.heap / 8 + column * stride;
    for (let at = from; at < to; at++) doubles[free + at] = doubles[start + (order[at] as number)] as number;
    doubles.copyWithin(start + from, free + from, free + to);
  }
  return true;
}
