import { describe, expect, test } from 'vitest';
import { FakeClock, MemoryLogger, settle } from '@ringwatch/kernel/fake';
import type { Mount, Space } from '../proc/mounts.ts';
import {
  ANSWER_MAX_MS,
  SUBPROCESS_INTERVAL_MS,
  PROCESSES_MAX,
  SpaceMeter,
  THREADS_MAX,
  type SpaceQuery,
} from './space-meter.ts';

const SPACE: Space = { bsize: 1, blocks: 10, bfree: 5, bavail: 4 };
const mountsOf = (...paths: string[]): Mount[] =>
  paths.map((path) => ({ device: path, mountpoint: path, fstype: 'ext4', served: false }));

/** Fake file systems that hang until released, respond slowly, or fail. */
class World {
  readonly clock = new FakeClock();
  readonly logger = new MemoryLogger();
  readonly stuck = new Set<string>();
  readonly slowMs = new Map<string, number>();
  readonly refusing = new Set<string>();
  readonly onThread: string[] = [];
  readonly inSubprocess: string[] = [];
  readonly stopped: string[] = [];
  readonly #held: { path: string; free: () => void }[] = [];
  readonly meter = new SpaceMeter({
    clock: this.clock,
    logger: this.logger,
    onThread: (path) => this.#answer(path, this.onThread),
    inSubprocess: (path): SpaceQuery => ({
      answer: this.#answer(path, this.inSubprocess),
      stop: () => void this.stopped.push(path),
    }),
  });

  async #answer(path: string, asked: string[]): Promise<Space> {
    asked.push(path);
    if (this.stuck.has(path)) await new Promise<void>((free) => this.#held.push({ path, free }));
    const slowMs = this.slowMs.get(path);
    if (slowMs !== undefined) await new Promise<void>((after) => this.clock.after(slowMs, after));
    if (this.refusing.has(path)) throw new Error('EACCES');
    return SPACE;
  }

  async free(path: string): Promise<void> {
    this.stuck.delete(path);
    for (const held of this.#held) if (held.path === path) held.free();
    await settle();
  }

  /** Returns the paths measured one second after the previous measurement. */
  async measure(mounts: readonly Mount[]): Promise<string[]> {
    await this.clock.advance(1_000);
    const measuring = this.meter.measure(mounts);
    const over = new AbortController();
    void measuring.then(() => over.abort());
    const startMs = this.clock.monotonicMs();
    while (!over.signal.aborted) await this.clock.advance(10);
    expect(this.clock.monotonicMs() - startMs).toBeLessThanOrEqual(ANSWER_MAX_MS + 10);
    await settle();
    return (await measuring).map(([{ mountpoint }]) => mountpoint);
  }
}

describe('a file system that', () => {
  test('fails does not affect the others, and is logged once', async () => {
    const world = new World();
    const paths = Array.from({ length: 9 }, (_, i) => `/m${i}`);
    world.refusing.add('/m3');
    for (let i = 0; i < 300; i++)
      expect(await world.measure(mountsOf(...paths))).toEqual(paths.filter((path) => path !== '/m3'));
    expect(world.logger.lines).toHaveLength(1);
    expect(world.meter.problems()).toEqual(['/m3: EACCES']);
    world.refusing.clear();
    expect(await world.measure(mountsOf(...paths))).toEqual(paths);
    expect(world.meter.problems()).toEqual([]);
  });

  test('hangs is skipped, not queried again, logged once, and measured when it recovers', async () => {
    const world = new World();
    world.stuck.add('/b');
    const mounts = mountsOf('/a', '/b', '/c');
    for (let i = 0; i < 20; i++) expect(await world.measure(mounts)).toEqual(['/a', '/c']);
    expect(world.onThread.filter((path) => path === '/b')).toHaveLength(1);
    expect(world.meter.problems()).toEqual(['/b does not answer']);
    expect(world.meter.stuck).toBe(true);
    expect(world.logger.lines).toHaveLength(1);
    await world.free('/b');
    expect(await world.measure(mounts)).toEqual(['/a', '/b', '/c']);
    expect([world.meter.problems(), world.meter.stuck, world.logger.lines.length]).toEqual([[], false, 2]);
  });

  test('was unmounted while hung is still not queried again', async () => {
    const world = new World();
    world.stuck.add('/a');
    await world.measure(mountsOf('/a', '/b'));
    await world.measure(mountsOf('/b'));
    expect(await world.measure(mountsOf('/a', '/b'))).toEqual(['/b']);
    expect(world.onThread.filter((path) => path === '/a')).toHaveLength(1);
  });
});

test('network file systems are queried by subprocesses, so they cannot block the exit', async () => {
  const world = new World();
  world.stuck.add('/dead');
  const served = mountsOf('/dead', '/nas').map((mount) => ({ ...mount, served: true }));
  const mounts = [...served, ...mountsOf('/')];
  await world.measure(mounts);
  for (let i = 0; i < 30; i++) expect(await world.measure(mounts)).toEqual(['/nas', '/']);
  expect(new Set(world.onThread)).toEqual(new Set(['/']));
  expect(world.inSubprocess.filter((path) => path === '/dead')).toHaveLength(1);
  expect([world.meter.stuck, world.meter.problems()]).toEqual([false, ['/dead does not answer']]);
});

test.each([
  { title: 'first in the list', order: ['/s1', '/s2', '/s3', '/s4', '/s5', '/a', '/b', '/c'] },
  { title: 'last in the list', order: ['/a', '/b', '/c', '/s1', '/s2', '/s3', '/s4', '/s5'] },
  { title: 'among others', order: ['/s1', '/a', '/s2', '/s3', '/b', '/s4', '/c', '/s5'] },
])('five stuck mounts, $title, hold two threads, and all others are measured', async ({ order }) => {
  const world = new World();
  for (const path of order) if (path.startsWith('/s')) world.stuck.add(path);
  const mounts = mountsOf(...order);
  for (let i = 0; i < 5; i++) await world.measure(mounts);
  for (let i = 0; i < 30; i++) expect(await world.measure(mounts)).toEqual(['/a', '/b', '/c']);
  const stuckOnThreads = world.onThread.filter((path) => path.startsWith('/s'));
  expect(stuckOnThreads).toHaveLength(THREADS_MAX);
  expect(world.inSubprocess.filter((path) => path.startsWith('/s'))).toHaveLength(5 - THREADS_MAX);
  expect(world.inSubprocess.filter((path) => path === '/a').length).toBeLessThanOrEqual(
    40_000 / SUBPROCESS_INTERVAL_MS,
  );
  expect(world.meter.problems()).toHaveLength(5);
  for (const path of order) await world.free(path);
  expect((await world.measure(mounts)).toSorted()).toEqual(order.toSorted());
});

test.each([100, 150, 400, 3_000])(
  'mounts that answer after %i ms cost the others nothing, and are measured themselves',
  async (slowMs) => {
    const world = new World();
    const slow = ['/nas1', '/nas2', '/nas3', '/nas4'];
    for (const path of slow) world.slowMs.set(path, slowMs);
    const mounts = mountsOf(...slow, '/a', '/b');
    for (let i = 0; i < 10; i++) await world.measure(mounts);
    const lines = world.logger.lines.length;
    for (let i = 0; i < 60; i++)
      expect(await world.measure(mounts)).toEqual(mounts.map(({ mountpoint }) => mountpoint));
    expect(world.logger.lines).toHaveLength(lines);
    expect(world.meter.problems()).toEqual([]);
  },
);

test('hung mounts use bounded threads and subprocesses, and skipped mounts are reported', async () => {
  const world = new World();
  const stuck = Array.from({ length: 40 }, (_, i) => `/s${i}`);
  for (const path of stuck) world.stuck.add(path);
  for (let i = 0; i < 10; i++) expect(await world.measure(mountsOf(...stuck))).toEqual([]);
  expect([world.onThread.length, world.inSubprocess.length]).toEqual([THREADS_MAX, PROCESSES_MAX]);
  expect(world.meter.problems().at(-1)).toBe(
    `${40 - THREADS_MAX - PROCESSES_MAX} file systems are skipped until hung queries return`,
  );
  world.meter.close();
  expect(world.stopped).toHaveLength(PROCESSES_MAX);
});

test('a mount whose subprocess fails is not retried every second', async () => {
  const world = new World();
  for (const path of ['/s1', '/s2']) world.stuck.add(path);
  world.refusing.add('/r');
  for (let i = 0; i < 31; i++) await world.measure(mountsOf('/s1', '/s2', '/r'));
  expect(world.inSubprocess.length).toBeLessThanOrEqual(4);
});
