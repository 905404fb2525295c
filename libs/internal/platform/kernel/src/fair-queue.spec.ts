import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FairQueue } from './index.ts';

const OPTIONS = { capacity: 50, turn: 20, waitingMax: 10_000 };
const COST_MAX = 30;

interface Given {
  readonly client: string;
  readonly cost: number;
}

/** Submits all jobs at once, completes them one by one, and returns the order in which they started. */
async function orderOf(given: readonly Given[]): Promise<readonly Given[]> {
  const queue = new FairQueue(OPTIONS);
  const begun: Given[] = [];
  const ends: (() => void)[] = [];
  const done = given.map((one) =>
    queue.run(one.client, one.cost, () => {
      begun.push(one);
      return new Promise<void>((end) => ends.push(end));
    }),
  );
  for (let ended = 0; ended < given.length; ended++) {
    // Wait until the completed jobs have let the next job start.
    while (ends.length <= ended) await Promise.resolve();
    ends[ended]?.();
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
  }
  await Promise.all(done);
  expect(queue.waiting).toBe(0);
  return begun;
}

const jobs = fc.array(
  fc.record({ client: fc.constantFrom('a', 'b', 'c', 'd'), cost: fc.integer({ min: 1, max: COST_MAX }) }),
  { maxLength: 120 },
);

test('every job runs, and the jobs of each client start in order', async () => {
  await fc.assert(
    fc.property(jobs, async (given) => {
      const begun = await orderOf(given);
      for (const client of ['a', 'b', 'c', 'd'])
        expect(begun.filter((one) => one.client === client)).toEqual(
          given.filter((one) => one.client === client),
        );
    }),
    { numRuns: 300 },
  );
});

test('waiting clients receive equal service, to within about one quantum', async () => {
  await fc.assert(
    fc.property(jobs, async (given) => {
      const begun = await orderOf(given);
      const left = new Map<string, number>();
      for (const { client } of given) left.set(client, (left.get(client) ?? 0) + 1);
      const had = new Map([...left.keys()].map((client) => [client, 0]));
      let room = OPTIONS.capacity;
      for (const { client, cost } of begun) {
        left.set(client, (left.get(client) ?? 0) - 1);
        // Jobs that started immediately, while there was capacity, are not scheduled.
        if (room > 0) room -= cost;
        else had.set(client, (had.get(client) ?? 0) + cost);
        const waiting = [...had].flatMap(([name, sum]) => ((left.get(name) ?? 0) > 0 ? [sum] : []));
        expect(Math.max(...waiting, 0) - Math.min(...waiting, Infinity)).toBeLessThanOrEqual(
          2 * (OPTIONS.turn + COST_MAX),
        );
      }
    }),
    { numRuns: 300 },
  );
});

test('a client that floods the queue does not starve another client', async () => {
  const flood = Array.from({ length: 400 }, () => ({ client: 'flood', cost: 10 }));
  const begun = await orderOf([...flood, { client: 'other', cost: 10 }]);
  expect(begun.findIndex(({ client }) => client === 'other')).toBeLessThan(10);
});

test('the queue of each client is bounded, and a failed job frees capacity', async () => {
  const queue = new FairQueue({ capacity: 1, turn: 1, waitingMax: 3 });
  let fail = (): void => undefined;
  const first = queue.run(
    'a',
    1,
    () => new Promise((_, reject) => (fail = () => reject(new Error('broken')))),
  );
  const others = [1, 2].map((cost) => queue.run('a', cost, async () => cost));
  await expect(queue.run('a', 1, async () => 0)).rejects.toMatchObject({ reason: 'client_queue_full' });
  const large = queue.run('b', 9, async () => 'alone it fits');
  fail();
  await expect(first).rejects.toThrow('broken');
  expect(await Promise.all([...others, large])).toEqual([1, 2, 'alone it fits']);
});
