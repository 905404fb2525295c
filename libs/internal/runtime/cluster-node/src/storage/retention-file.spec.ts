import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GuardedClock, silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { openRetentionHistory } from './retention-file.ts';

test('a retention is remembered across restarts, and a corrupt file does not prevent a start', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'retention-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const wall = new FakeClock();
  const clock = new GuardedClock(wall);
  const open = (keptMs: number) => {
    const settings = { retention: [{ hosts: '*', keptMs }], onChange: () => undefined };
    return openRetentionHistory({ dataDir, settings, clock, logger: silentLogger });
  };
  await open(60_000);
  await wall.advance(1_000);
  await open(3_600_000);
  const past = [{ sinceMs: 0, untilMs: clock.nowMs(), retentionMs: 60_000 }];
  expect((await open(3_600_000)).pastOf('a')).toEqual(past);
  // A change under a wrong clock drops no earlier retention.
  wall.jumpWall(365 * 86_400_000);
  expect((await open(7_200_000)).pastOf('a')).toContainEqual(past[0]);
  await writeFile(join(dataDir, 'retention.json'), '[{"rules":1}]');
  expect((await open(3_600_000)).pastOf('a')).toEqual([]);
});
