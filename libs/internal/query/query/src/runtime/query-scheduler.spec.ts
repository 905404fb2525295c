import { FakeClock, SeededRandom, settle } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { Pacer } from './pacer.ts';
import { EXPRESS_WORK_MAX, QueryScheduler, SMALL_WORK_MAX } from './query-scheduler.ts';

const SLOTS = 2;

/** The clock stands still, so only the slots make a query wait. */
function open() {
  const pacer = new Pacer({ clock: new FakeClock(), defer: () => undefined, sliceMs: 1 });
  const scheduler = new QueryScheduler(SLOTS, pacer);
  return () => {
    const ticket = scheduler.admit(new AbortController().signal);
    const query = {
      ticket,
      isWaiting: false,
      async work(amount: number) {
        const wait = ticket.checkpoint(amount);
        query.isWaiting = wait !== undefined;
        void wait?.then(() => (query.isWaiting = false));
        await settle();
      },
    };
    return query;
  };
}

test('a chart finishes while long queries hold all slots, and further ones wait', async () => {
  const admit = open();
  const long = Array.from({ length: 2 * SLOTS }, admit);
  for (const query of long) {
    await query.work(2 * SMALL_WORK_MAX);
    await query.work(EXPRESS_WORK_MAX);
  }
  const chart = admit();
  await chart.work(EXPRESS_WORK_MAX);
  expect([...long, chart].map(({ isWaiting }) => isWaiting)).toEqual([false, false, true, true, false]);
});

test.each([1, 2, 3])('seed %i bounds the queries with memory, and leaves no slot unused', async (seed) => {
  const random = new SeededRandom(seed);
  const admit = open();
  const queries = Array.from({ length: 12 }, admit);
  for (let step = 0; step < 400; step++) {
    const at = Math.floor(random.next() * queries.length);
    const query = queries[at]!;
    if (random.next() < 0.15) {
      query.ticket.release();
      queries[at] = admit();
      await settle();
    } else if (!query.isWaiting)
      await query.work(query.ticket.work === 0 ? 2 * SMALL_WORK_MAX : EXPRESS_WORK_MAX / 2);
    const large = queries.filter(({ ticket }) => ticket.work > SMALL_WORK_MAX);
    const running = large.filter(({ isWaiting }) => !isWaiting);
    expect(running.length).toBeGreaterThanOrEqual(Math.min(SLOTS, large.length));
    expect(running.length).toBeLessThanOrEqual(SLOTS + 1);
    expect(running.filter(({ ticket }) => ticket.work > EXPRESS_WORK_MAX).length).toBeLessThanOrEqual(SLOTS);
    expect(large.filter(({ ticket }) => ticket.work > 2 * SMALL_WORK_MAX).length).toBeLessThanOrEqual(
      2 * SLOTS + 1,
    );
  }
});
