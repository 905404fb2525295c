// @module-tag redis
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { briefly } from '../chaos/briefly.ts';

const IN_MEMORY = '/dev/shm';
const NEEDED_BYTES = 2 ** 30;

/**
 * All brokers of a trial share one disk. If another process delays a sync for a second, they all stall and
 * correctly report that they may be behind. This test therefore keeps its data in memory if there is space;
 * `npm run chaos` uses the disk.
 */
function quietFolder(): string {
  let folder: string;
  try {
    const { bavail, bsize } = statfsSync(IN_MEMORY);
    if (bavail * bsize < NEEDED_BYTES) return tmpdir();
    folder = mkdtempSync(join(IN_MEMORY, 'ringwatch-test-'));
  } catch {
    return tmpdir();
  }
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test.each([
  ['rolling-restart', 'redis'],
  ['resize', 'embedded'],
])('no client request exceeds its deadline: %s on %s', async (scenario, store) => {
  expect(await briefly(scenario, store, quietFolder())).toBe('1 passed, 0 failed');
});
