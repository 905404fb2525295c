import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { drawnData } from './drawn-data.ts';

test('values of any magnitude are scaled into a drawable range without loss', async () => {
  const value = fc.double({ noNaN: true, noDefaultInfinity: true });
  await fc.assert(
    fc.property(fc.array(value, { minLength: 1 }), (column) => {
      const { data, magnitude } = drawnData([...column.keys()], [column], 'lines', 2);
      const drawn = data[1] as number[];
      expect(Math.max(...drawn) - Math.min(...drawn)).toBeLessThan(1e13);
      const largest = Math.max(...column.map(Math.abs));
      const kept = column.map((each) => (Math.abs(each) > largest / 1e15 ? each : 0));
      expect(drawn.map((each, i) => (kept[i] === 0 ? 0 : each * magnitude))).toEqual(kept);
    }),
  );
});

test('the layers of a stack are added up from the bottom, and a gap breaks all of them', () => {
  const { data } = drawnData(
    [1, 2, 9],
    [
      [1, 2, 3],
      [10, null, 30],
    ],
    'stack',
    3,
  );
  expect(data).toEqual([
    [1, 2, 5.5, 9],
    [1, 2, null, 3],
    [11, null, null, 33],
  ]);
});
