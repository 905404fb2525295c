import { expect, test } from 'vitest';
import { FlushProgress, TRAIL_MS } from './flush-progress.ts';

test('a watermark is believed once the target is unchanged a minute later', () => {
  const progress = new FlushProgress(4, 2);
  progress.acknowledged(5);
  progress.watermarkWritten(1_000);
  progress.confirmed(1_000 + TRAIL_MS - 1);
  expect({ flushed: progress.flushed, believed: progress.believed }).toEqual({ flushed: 5, believed: 2 });
  progress.confirmed(1_000 + TRAIL_MS);
  expect(progress.believed).toBe(5);
});

test('a later watermark is believed later', () => {
  const progress = new FlushProgress(0, 0);
  for (const [index, atMs] of [1_000, 1_900, 3_000].entries()) {
    progress.acknowledged(index + 1);
    progress.watermarkWritten(atMs);
  }
  progress.confirmed(1_900 + TRAIL_MS);
  expect(progress.believed).toBe(1);
  progress.confirmed(2_999 + TRAIL_MS);
  expect(progress.believed).toBe(2);
});

test('a target can set a shorter trail', () => {
  const progress = new FlushProgress(5, 2);
  progress.watermarkWritten(1_000);
  progress.confirmed(2_999, 2_000);
  expect(progress.believed).toBe(2);
  progress.confirmed(3_000, 2_000);
  expect(progress.believed).toBe(5);
});
