import { expect, test } from 'vitest';
import { SlotPage } from './slot-page.ts';

test('a page grows only when two occupied slots disagree, and then keeps both offsets', () => {
  const page = new SlotPage();
  expect([page.set(0, 0, 30, 1), page.set(1, 0, 30, 2)]).toEqual([0, 0]);
  page.release(1);
  page.release(1);
  expect(page.set(0, 0, 32, 3)).toBe(0);
  expect(page.set(1, 0, 34, 4)).toBeGreaterThan(0);
  expect([0, 1].map((slot) => [page.offsetAt(slot, 0), page.valueAt(slot, 0)])).toEqual([
    [32, 3],
    [34, 4],
  ]);
});
