import { expect, test } from 'vitest';
import { SingleFlight } from './single-flight.ts';

/** A read that returns its sequence number once the test releases it. */
function slowReads(): { readonly read: () => Promise<number>; readonly release: () => Promise<void> } {
  let begun = 0;
  const waiting: (() => void)[] = [];
  return {
    read: () => {
      const answer = ++begun;
      return new Promise((resolve) => waiting.push(() => resolve(answer)));
    },
    release: async () => {
      waiting.shift()?.();
      await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

test('simultaneous callers share a read, and callers that arrive during it share the next read', async () => {
  const reads = new SingleFlight<number>();
  const { read, release } = slowReads();
  const answers = [reads.run('a', read), reads.run('a', read), reads.run('b', read)];
  await new Promise((resolve) => setImmediate(resolve));
  answers.push(reads.run('a', read), reads.run('a', read));
  await release();
  await release();
  await release();
  answers.push(reads.run('a', read));
  await new Promise((resolve) => setImmediate(resolve));
  await release();
  expect(await Promise.all(answers)).toEqual([1, 1, 2, 3, 3, 4]);
});

test('a failed read rejects for the callers that share it, but not for later callers', async () => {
  const reads = new SingleFlight<number>();
  const failing = (): Promise<number> => Promise.reject(new Error('not now'));
  const shared = await Promise.allSettled([reads.run('a', failing), reads.run('a', async () => 2)]);
  expect(shared.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(await reads.run('a', async () => 3)).toBe(3);
});
