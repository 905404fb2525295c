import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { briefly } from '../chaos/briefly.ts';

const IN_MEMORY = '/dev/shm';
const NEEDED_BYTES = 2 ** 30;

/**
 * All brokers of a trial share one disk. When another user of it holds up a sync for a second, they all stand
 * still together, and rightly answer that they may be behind. So the data is in memory where there is room;
 * `npm run chaos` has it on the disk.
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
])('no request of a client passes its deadline: %s on %s', { timeout: 180_000 }, async (scenario, store) => {
  expect(await briefly(scenario, store, quietFolder())).toBe('1 passed, 0 failed');
});
