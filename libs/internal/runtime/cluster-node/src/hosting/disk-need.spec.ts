import type { BlockInfo } from '@ringwatch/history-blocks';
import { DAY_MS } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { estimateDiskNeed } from './disk-need.ts';

const block = (firstDay: number, days: number, bytes: number) =>
  ({ startMs: firstDay * DAY_MS, endMs: (firstDay + days) * DAY_MS, bytes }) as BlockInfo;

test('the rollups of the whole retention count against the disk', () => {
  // Two partitions have 75 MB a day together, on a disk of 40 GB.
  const hourlyBlocks = [block(0, 10, 400e6), block(0, 10, 350e6), block(30, 1, 75e6)];
  const history = { bytes: 20e9, neededBytes: 29e9 };
  const use = { hourlyBlocks, history, logBytes: 1e9, availableBytes: 18_175e6 };
  expect(estimateDiskNeed({ ...use, rollupRetentionMs: 400 * DAY_MS })).toBe(1.5);
  expect(estimateDiskNeed({ ...use, rollupRetentionMs: 80 * DAY_MS })).toBe(0.9);
  expect(estimateDiskNeed({ ...use, hourlyBlocks: [], rollupRetentionMs: DAY_MS })).toBeUndefined();
});
