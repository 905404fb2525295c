import { settle } from './fake.ts';
import { expect, test } from 'vitest';
import { Semaphore } from './semaphore.ts';

test('two tasks run concurrently, and the rest start in order as tasks complete or fail', async () => {
  const semaphore = new Semaphore(2);
  const begun: number[] = [];
  const ends: ((fails: boolean) => void)[] = [];
  const writes = [0, 1, 2, 3].map((id) =>
    semaphore.run(() => {
      begun.push(id);
      return new Promise<number>((resolve, reject) => {
        ends[id] = (fails) => (fails ? reject(new Error('no answer')) : resolve(id));
      });
    }),
  );
  const outcomes = Promise.allSettled(writes);
  await settle();
  expect(begun).toEqual([0, 1]);
  ends[1]?.(true);
  await settle();
  expect(begun).toEqual([0, 1, 2]);
  for (const id of [0, 2]) ends[id]?.(false);
  await settle();
  ends[3]?.(false);
  const ended = await outcomes;
  expect(ended.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled', 'fulfilled']);
});

test('a task that is cancelled while waiting does not consume a permit', async () => {
  const semaphore = new Semaphore(1);
  const end = new AbortController();
  let finish = (): void => undefined;
  const first = semaphore.run(() => new Promise<void>((resolve) => (finish = resolve)));
  const second = semaphore.run(async () => 2, end.signal);
  const third = semaphore.run(async () => 3);
  end.abort();
  await expect(second).rejects.toMatchObject({ code: 'cancelled' });
  finish();
  expect([await first, await third, semaphore.waiting]).toEqual([undefined, 3, 0]);
});
