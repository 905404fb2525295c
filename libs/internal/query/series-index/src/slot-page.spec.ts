import { expect, test } from 'vitest';
import { SampleList } from './sample-buffer.ts';
import { SlotPage } from './slot-page.ts';

test('a page grows only when two occupied slots disagree, and then keeps both offsets', () => {
  const page = new SlotPage();
  expect([page.set(0, 0, 30), page.set(1, 0, 30)]).toEqual([0, 0]);
  page.release(1);
  page.release(1);
  expect(page.set(0, 0, 32)).toBe(0);
  expect(page.set(1, 0, 34)).toBeGreaterThan(0);
  const list = new SampleList();
  for (const slot of [0, 1]) page.list(slot, 1, 0, 0, list);
  expect([0, 1].map((i) => 2 * (list.stamps[i] as number))).toEqual([32, 34]);
});
