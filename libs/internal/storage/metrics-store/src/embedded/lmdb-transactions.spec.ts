import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { LmdbTransactions } from './lmdb-transactions.ts';

/** Creates transactions that fail with `message`, and counts the calls of `onBroken`. */
function scene() {
  const disk = { isFull: false, message: '' };
  const broken: string[] = [];
  const clock = new FakeClock();
  const transactions = new LmdbTransactions({
    root: { transaction: () => Promise.reject(new Error(disk.message)) },
    isFull: async () => disk.isFull,
    clock,
    onBroken: ({ detail }) => broken.push(detail),
  });
  const fail = async (message: string): Promise<void> => {
    disk.message = message;
    await expect(transactions.run(() => undefined)).rejects.toMatchObject({ code: 'unavailable' });
  };
  return { disk, broken, clock, fail };
}

test.each(['Input/output error', 'MDB_PANIC: Update of meta page failed'])(
  '%s marks the database as broken, once',
  async (message) => {
    const { broken, fail } = scene();
    await fail(message);
    await fail('anything');
    expect(broken).toEqual([message]);
  },
);

test('a full disk does not break the database, even after space is freed', async () => {
  const { disk, broken, clock, fail } = scene();
  disk.isFull = true;
  await fail('No space left on device');
  disk.isFull = false;
  await fail('Input/output error');
  expect(broken).toEqual([]);
  await clock.advance(10_000);
  await fail('Input/output error');
  expect(broken).toEqual(['Input/output error']);
});

test.each([
  { isUrgent: false, sliceMs: 5, restMs: 5 },
  { isUrgent: true, sliceMs: 20, restMs: 0 },
  { isUrgent: true, waitMs: 50, sliceMs: 50, restMs: 0 },
  { isUrgent: true, waitMs: 500, sliceMs: 80, restMs: 0 },
])('work whose urgency is $isUrgent ends after $sliceMs ms, and rests $restMs ms', async (expected) => {
  const { isUrgent, sliceMs, restMs, waitMs = 0 } = expected;
  const clock = new FakeClock();
  let passedMs = 0;
  const transactions = new LmdbTransactions({
    root: {
      transaction: async <T>(work: () => T) => {
        passedMs += waitMs;
        return work();
      },
    },
    isFull: async () => false,
    clock: {
      nowMs: () => clock.nowMs(),
      monotonicMs: () => clock.monotonicMs() + passedMs,
      after: (delayMs, fire) => clock.after(delayMs, fire),
    },
    onBroken: () => undefined,
  });
  const busy = (isOver: () => boolean): void => {
    while (!isOver()) passedMs++;
  };
  const urgency = (): boolean => isUrgent;
  await transactions.run(busy, urgency);
  expect(passedMs).toBe(waitMs + sliceMs);
  let isNextDone = false;
  const next = transactions.run(() => undefined, urgency).then(() => (isNextDone = true));
  await clock.advance(Math.max(0, restMs - 1));
  expect(isNextDone).toBe(restMs === 0);
  await clock.advance(1);
  await next;
});

test.each([
  { title: 'finishes after the resume does not break the database', finishes: true },
  { title: 'still hangs after the resume breaks the database', finishes: false },
])('a transaction that spans a 20 s pause of the process and $title', async ({ finishes }) => {
  const clock = new FakeClock();
  const broken: string[] = [];
  let finish = (): void => undefined;
  // Nothing runs during the pause, and the timers that became due fire when it ends.
  const resumeAtMs = 20_000;
  const transactions = new LmdbTransactions({
    root: {
      transaction: <T>(work: () => T) => new Promise<T>((resolve) => (finish = () => resolve(work()))),
    },
    isFull: async () => false,
    clock: {
      nowMs: () => clock.nowMs(),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, fire) => clock.after(Math.max(delayMs, resumeAtMs - clock.monotonicMs()), fire),
    },
    onBroken: ({ detail }) => broken.push(detail),
  });
  const outcome = transactions.run(() => 'committed').catch(() => 'failed');
  await clock.advance(resumeAtMs + 100);
  expect(broken).toEqual([]);
  if (finishes) finish();
  await clock.advance(15_000);
  expect([await outcome, broken.length]).toEqual(finishes ? ['committed', 0] : ['failed', 1]);
});

test('express transactions get every second turn, and none during a pause', async () => {
  const clock = new FakeClock();
  const transactions = new LmdbTransactions({
    root: { transaction: async <T>(work: () => T) => work() },
    isFull: async () => false,
    clock,
    onBroken: () => undefined,
  });
  const order: string[] = [];
  const all = Promise.all([
    transactions.pause(() => new Promise((resume) => clock.after(10, resume))),
    ...['a', 'b', 'c', 'd'].map((name) => transactions.run(() => order.push(name))),
    ...['X', 'Y'].map((name) => transactions.runExpress(() => order.push(name))),
  ]);
  await clock.advance(9);
  expect(order).toEqual([]);
  await clock.advance(1);
  await all;
  expect(order.join('')).toBe('aXbYcd');
});
