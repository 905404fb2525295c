import type { Style } from '@ringwatch/dashboards';
import { expect, test } from 'vitest';
import { fittedEnds } from '../../format/axis.ts';
import { axisOf } from './value-axis.ts';

test.each<[Style, number, number, number, number]>([
  [{}, 50, 60, 49, 61],
  [{ softMin: 0, softMax: 100 }, 50, 60, 0, 100],
  [{ softMin: 55, softMax: 56 }, 50, 60, 49, 61],
  [{ softMin: 0, min: 40 }, 50, 60, 40, 61],
  [{ centred: true }, 50, 60, -61, 61],
  [{ log: true, min: 0 }, 0.02, 300, 0.01, 1_000],
  [{ log: true }, 10, 10, 1, 100],
  [{ log: true, unit: 'bytes' }, 1_500, 5_000, 1_024, 8_192],
  [{ log: true }, 1, Number.MAX_VALUE, 1, Number.MAX_VALUE],
])('the axis %j for %d to %d runs from %d to %d', (style, least, most, low, high) => {
  expect(axisOf(style).ends?.(fittedEnds(least, most, 'number'), least, most)).toEqual({ low, high });
});

test.each([
  [0.01, 10, [0.01, 0.1, 1, 10]],
  [1, 1e9, [1, 1e3, 1e6, 1e9]],
  [2, 8, [2, 4, 6, 8]],
])('a logarithmic axis from %d to %d has the ticks %j', (low, high, ticks) => {
  expect(axisOf({ log: true }).ticks?.(3, { low, high })).toEqual(ticks);
});
