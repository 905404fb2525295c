import { expect, test } from 'vitest';
import { SlotValues } from './slot-values.ts';

const SLOTS = 200;

function fill(values: SlotValues, rows: readonly number[]) {
  values.reserve(SLOTS);
  for (const [row, value] of rows.entries())
    for (let slot = 0; slot < SLOTS; slot++) values.set(slot, row, value);
  return values;
}

test.each([[[7, 7, 7]], [[7, 7, 8, 7]], [[0, 0, -0]], [[NaN, NaN, 1]]])(
  'a slot returns the rows of %s',
  (rows) => {
    const into = new Float64Array(rows.length + 1);
    fill(new SlotValues(), rows).copy(SLOTS - 1, 1, rows.length, into, 2);
    expect([...into]).toEqual([0, 0, ...rows.slice(1)]);
  },
);

test('constant slots need no columns', () => {
  expect(fill(new SlotValues(), [7, 7, 7]).bytes).toBeLessThan(fill(new SlotValues(), [7, 7, 8]).bytes / 10);
});

test('released columns are reused', () => {
  const values = fill(new SlotValues(), [1, 2]);
  const { bytes } = values;
  for (let slot = 0; slot < SLOTS; slot++) values.release(slot);
  expect(fill(values, [3, 4]).bytes).toBe(bytes);
});
