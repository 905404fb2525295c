import { setImmediate } from 'node:timers/promises';
import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { BATCH_BYTES_MAX, BATCH_CONCURRENCY, runBatch } from './run-batch.ts';

const { signal } = new AbortController();

async function collect<T>(outcomes: AsyncIterable<readonly [number, T]>): Promise<(T | string)[]> {
  const all: (T | string)[] = [];
  for await (const [index, outcome] of outcomes)
    all[index] = outcome instanceof Fault ? outcome.reason : outcome;
  return all;
}

test('each query has its own outcome, in order, with bounded concurrency', async () => {
  let [running, peak] = [0, 0];
  const queries = Array.from({ length: 50 }, (_, i) => i);
  const run = async (bytes: number) => {
    peak = Math.max(peak, ++running);
    for (let tick = 0; tick < (bytes * 7) % 5; tick++) await setImmediate();
    await setImmediate();
    running--;
    if (bytes % 3 === 0) throw new Fault('not_found', 'no such host');
    return { bytes };
  };
  const expected = queries.map((bytes) => (bytes % 3 === 0 ? 'not_found' : { bytes }));
  expect(await collect(runBatch(queries, run, { signal }))).toEqual(expected);
  expect(peak).toBe(BATCH_CONCURRENCY);
});

test('a result beyond the size limit fails, and a smaller one after it still fits', async () => {
  const sizes = [BATCH_BYTES_MAX - 10, 11, 10, 1];
  const outcomes = await collect(runBatch(sizes, async (bytes) => ({ bytes }), { signal }));
  expect(outcomes).toEqual([{ bytes: sizes[0] }, 'result_too_large', { bytes: 10 }, 'result_too_large']);
});

test('a consumer that pauses starts no more queries, and one that leaves cancels the others', async () => {
  const signals: AbortSignal[] = [];
  const run = async (_: unknown, own: AbortSignal) => ({ bytes: signals.push(own) });
  const outcomes = runBatch(Array.from({ length: 50 }), run, { signal });
  await outcomes.next();
  await setImmediate();
  await outcomes.return(undefined);
  expect(signals.map(({ aborted }) => aborted)).toEqual(
    Array.from({ length: BATCH_CONCURRENCY }, () => true),
  );
});

test('after an abort, finished queries keep their results and the others get its reason', async () => {
  const deadline = new AbortController();
  const run = async (bytes: number) => {
    if (bytes === 2) deadline.abort(new Fault('deadline_exceeded', 'too slow'));
    return { bytes };
  };
  const outcomes = await collect(runBatch([1, 2, 3], run, { signal: deadline.signal, concurrency: 1 }));
  expect(outcomes).toEqual([{ bytes: 1 }, { bytes: 2 }, 'deadline_exceeded']);
});
