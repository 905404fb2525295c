/** A store without a size flag on a small file system. */
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LeapingClock } from '../ageing/leaping-clock.ts';
import { measureSteadyStore } from '../ageing/store-usage.ts';
import { WatchedBroker } from './watched-broker.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import { scrape } from '../scrape.ts';
import { SHORT_LOG } from '../storage/aged-cluster.ts';

const WAIT = { timeout: 180_000, interval: 500 };
const MIB = 2 ** 20;
const FLAGS = [...SHORT_LOG, '--history-window-seconds=10'];
const STEP_MS = 600_000;
/** Longer than the interval of the store's maintenance. */
const FULL_MS = 70_000;
const START_MS = Date.now() - 23 * 3_600_000;

/** Writes about 1 MiB for each step, when the broker's clock has passed it. */
async function write(system: WatchedBroker, clock: LeapingClock, firstStep: number, steps: number) {
  for (let step = firstStep; step < firstStep + steps; step++) {
    await clock.leapTo(START_MS + (step + 1) * STEP_MS);
    const timesMs = Array.from({ length: 1_000 }, (_, i) => START_MS + step * STEP_MS + 500 * i);
    const series = Array.from({ length: 130 }, (_, i) => ({
      labels: { __name__: `m${i}`, instance: 'db-1' },
      timesMs,
      values: timesMs.map(Math.random),
    }));
    expect(await system.write(...series)).toBe(204);
  }
  await expect.poll(() => read(system), WAIT).toMatchObject({ unflushed: 0, backlog: 0 });
  await measureSteadyStore(join(system.folder, 'broker'));
}

async function read({ broker }: WatchedBroker) {
  const names = [
    'history_block_bytes',
    'store_evicting',
    'store_write_errors_total',
    'log_unflushed_entries',
    'sealing_backlog_seconds',
  ];
  const values = await scrape(broker.http, ...names.map((name) => `ringwatch_${name}`));
  const [bytes = 0, evicting, errors, unflushed, backlog] = values;
  return { bytes, evicting, errors, unflushed, backlog };
}

// Only root can mount a disk.
const rootTest = test.skipIf(process.getuid?.() !== 0);

rootTest('health names a full disk while the log still has room', async () => {
  const system = new WatchedBroker();
  const disk = new SmallDisk(join(system.folder, 'broker'), 256);
  try {
    await system.start();
    disk.fill(0);
    const listProblems = async () => (await system.health()).problems.join();
    await expect.poll(listProblems, WAIT).toContain('disk is full: this broker will soon refuse reports');
    disk.makeRoom();
    await expect.poll(listProblems, WAIT).not.toContain('disk is full');
  } finally {
    await system.close();
    disk.unmount();
  }
});

rootTest(
  'a store grows, warns and keeps its size, and a program that fills its disk erases nothing',
  { timeout: 900_000 },
  async () => {
    const system = new WatchedBroker();
    const folder = join(system.folder, 'broker', 'store');
    const disk = new SmallDisk(folder, 128);
    const clock = new LeapingClock(system.folder, START_MS);
    for (const [name, value] of Object.entries(clock.env)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    try {
      await system.start(...FLAGS);
      for (let step = 0; step < 40; step += 10) await write(system, clock, step, 10);
      await expect.poll(() => system.warnings(), WAIT).toContain('RingwatchStoreFillingUp');
      const grown = await read(system);
      expect(grown).toMatchObject({ evicting: 0 });

      disk.fill(MIB);
      await system.start(...FLAGS);
      // An hour becomes due for sealing, which has no room.
      await clock.leapTo(START_MS + 46 * STEP_MS);
      await delay(FULL_MS);
      await measureSteadyStore(join(system.folder, 'broker'));
      const full = await read(system);
      expect(full).toMatchObject({ evicting: 0 });
      expect(full.bytes).toBeGreaterThanOrEqual(grown.bytes);
      disk.makeRoom();

      for (let step = 40; step < 100; step += 10) await write(system, clock, step, 10);
      await expect.poll(() => read(system), WAIT).toMatchObject({ evicting: 1, errors: 0 });
      expect((await read(system)).bytes).toBeGreaterThan(grown.bytes);
      const { bavail, blocks } = statfsSync(folder);
      expect(bavail / blocks).toBeGreaterThan(0.1);
    } finally {
      await system.close();
      disk.unmount();
    }
  },
);
