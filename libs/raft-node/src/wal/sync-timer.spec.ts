import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeLogDisk } from './node-log-disk.ts';
import { NO_SYNCS, timeSyncs } from './sync-timer.ts';

test('each sync is counted in the first bucket whose bound it does not exceed', () => {
  const readingsMs = [0, 1, 10, 13, 100, 4_100];
  const { disk, durations } = timeSyncs(nodeLogDisk, { monotonicMs: () => readingsMs.shift() as number });
  const file = disk.open(join(mkdtempSync(join(tmpdir(), 'ringwatch-sync-')), 'segment'), true);
  const faults: unknown[] = [];
  for (let i = 0; i < 3; i++) file.sync((fault) => faults.push(fault));
  file.close();
  expect(faults).toEqual([undefined, undefined, undefined]);
  expect(durations.counts).toEqual([0, 0, 1, 0, 1, 0, 0, 0, 0, 0, 1]);
  expect(durations.sumSeconds).toBeCloseTo(4.004);
  expect(Math.max(...NO_SYNCS.counts)).toBe(0);
});
