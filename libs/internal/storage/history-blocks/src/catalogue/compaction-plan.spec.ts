import { expect, test } from 'vitest';
import type { LiveBlock } from './catalogue.ts';
import { planMerge } from './compaction-plan.ts';

const HOUR_MS = 3_600_000;
const SIZES = { bytes: 100, series: 1, rowsMax: 1, lifetimeSeconds: 15 * 86_400 };
const BLOCKS = [0, 1].map(
  (i) => ({ ...SIZES, resolution: 'raw', startMs: i * 1_000, endMs: (i + 1) * 1_000 }) as LiveBlock,
);

test.each([
  [200, 2],
  [199, undefined],
  [0, undefined],
  [-1, undefined],
])('with room for %i bytes, a merge has %j inputs', (blockBytesMax, inputs) => {
  const state = { nowMs: 48 * HOUR_MS, sealedUntilMs: 48 * HOUR_MS, blockBytesMax };
  expect(planMerge(BLOCKS, state)?.length).toBe(inputs);
});
