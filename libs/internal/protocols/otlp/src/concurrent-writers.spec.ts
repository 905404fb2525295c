import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ConcurrentWriters, type SeriesRange } from './concurrent-writers.ts';
import type { Total } from './point-samples.ts';

const INTERVAL_MS = 10_000;
const ROUNDS = 12;

function totalOf(startMs: number, timeMs: number, value: number, key = 'c'): Total {
  return {
    hostId: 'h',
    sourceId: 's',
    key,
    startNs: BigInt(startMs) * 1_000_000n,
    timeMs,
    value,
    isCounting: true,
  };
}

function start(stored: readonly number[] = []) {
  const clock = new FakeClock();
  const reads: SeriesRange[] = [];
  const writers = new ConcurrentWriters(clock, (range) => {
    reads.push(range);
    return Promise.resolve(stored);
  });
  return { clock, reads, writers, send: (...totals: Total[]) => writers.find(totals, true) };
}

test('two processes in one request collide, unless one began at the end of the other', async () => {
  expect(await start().send(totalOf(1, 10, 5), totalOf(2, 11, 5))).toBeDefined();
  expect(await start().send(totalOf(1, 10, 5), totalOf(10, 11, 5))).toBeUndefined();
});

test('the warning ends with the overlap of a rolling update', async () => {
  const { send } = start();
  await send(totalOf(1, 10, 5));
  await send(totalOf(8, 12, 1));
  expect(await send(totalOf(1, 20, 6))).toBeDefined();
  await send(totalOf(8, 22, 2));
  expect(await send(totalOf(8, 32, 3))).toBeUndefined();
});

test('a sender whose start time moves with each export does not collide with itself', async () => {
  const { send } = start();
  for (let i = 1; i < 20; i++) expect(await send(totalOf(i, 100 + i, i))).toBeUndefined();
});

test('a refused request is not compared with others', async () => {
  const { send, writers } = start();
  await send(totalOf(1, 10, 5));
  await writers.find([totalOf(2, 11, 5)], false);
  expect(await send(totalOf(1, 20, 6))).toBeUndefined();
});

test('a broker reads one series a second, and a colliding series with each request', async () => {
  const healthy = start([1]);
  const mixed = start([99]);
  for (let i = 1; i <= 5; i++) for (const { send } of [healthy, mixed]) await send(totalOf(1, 10 * i, 1));
  expect(healthy.reads).toMatchObject([{ key: 'c', afterMs: 10, untilMs: 20 }]);
  expect(mixed.reads).toHaveLength(4);
});

test('a large sender leaves capacity for the replicas of another service', async () => {
  const { send } = start();
  await send(...Array.from({ length: 2_000 }, (_, i) => totalOf(1, 10, 1, String(i).padEnd(10_000))));
  await send(totalOf(1, 10, 5));
  await send(totalOf(2, 11, 5));
  expect(await send(totalOf(1, 20, 6))).toBeDefined();
});

interface Bug {
  readonly alter?: (total: Total) => Total;
  readonly read?: (range: SeriesRange) => SeriesRange;
}

/**
 * Replicas export to three brokers, each to its own or at random. A single replica restarts, and its
 * requests are delayed and repeated.
 */
async function checkService(seed: number, { alter = (total) => total, read = (range) => range }: Bug) {
  const random = new SeededRandom(seed);
  const pick = (count: number) => randomBelow(random, count);
  const replicas = pick(2) === 0 ? 1 : 2 + pick(7);
  const exports: { replica: number; total: Total }[] = [];
  const startsMs = Array.from({ length: replicas }, (_, replica) => 1 + replica);
  for (let round = 1; round <= ROUNDS; round++)
    for (const [replica, startMs] of startsMs.entries()) {
      const timeMs = round * INTERVAL_MS + 100 * replica;
      exports.push({ replica, total: totalOf(startMs, timeMs, (timeMs - startMs) * (1 + replica) ** 4) });
      if (replicas === 1 && pick(4) === 0) startsMs[replica] = timeMs + pick(2) * pick(INTERVAL_MS);
    }
  if (replicas === 1) {
    exports.push(...exports.filter(() => pick(3) === 0));
    if (pick(2) === 0) exports.sort(() => random.next() - 0.5);
  }
  const clock = new FakeClock();
  const stored: Total[] = [];
  const readValues = (range: SeriesRange) => {
    const { afterMs, untilMs } = read(range);
    const found = stored.filter(({ timeMs }) => timeMs > afterMs && timeMs <= untilMs);
    return Promise.resolve(found.map(({ value }) => value));
  };
  const brokers = Array.from({ length: 3 }, () => new ConcurrentWriters(clock, readValues));
  const isSticky = pick(2) === 0;
  let isFound = false;
  for (const { replica, total } of exports) {
    stored.push(total);
    await clock.advance(1_000);
    const broker = brokers[isSticky ? replica % 3 : pick(3)];
    if ((await broker?.find([alter(total)], true)) !== undefined) isFound = true;
  }
  expect(isFound, `${replicas > 1 ? 'missed' : 'false'} collision, seed ${seed}`).toBe(replicas > 1);
}

async function checkServices(bug: Bug): Promise<void> {
  for (let seed = 1; seed <= 200; seed++) await checkService(seed, bug);
}

test('exactly the services with several replicas collide, whichever brokers they use', async () => {
  await expect(checkServices({})).resolves.toBeUndefined();
});

test.each<[string, Bug]>([
  ['missed collision', { read: (range) => ({ ...range, afterMs: range.untilMs }) }],
  ['false collision', { read: (range) => ({ ...range, afterMs: 0 }) }],
  ['false collision', { alter: (total) => ({ ...total, startNs: total.startNs / 2n }) }],
])('the model finds a planted bug: %s', async (violation, bug) => {
  await expect(checkServices(bug)).rejects.toThrow(violation);
});
