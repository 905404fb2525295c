import { expect, test, vi } from 'vitest';
import type { PartitionReader, ReadContext } from '../port/partition-reader.ts';
import { ask, QueryBench } from '../query-bench.suite.ts';

const EMPTY = {
  hosts: [],
  schemas: [],
  bytes: new Uint8Array(0),
  cells: new Float64Array(0),
  gaps: [],
  stalenessMs: 0,
  nowMs: 0,
};

/** Each batch counts as 50,000 samples, so this exceeds the work of the express slot. */
const LONG_BATCHES = 1_200;

/** Every read yields batches until it is closed. */
function endlessReader() {
  const reads: { batches: number; isClosed: boolean }[] = [];
  const read = async function* (_: unknown, { signal }: ReadContext) {
    const state = { batches: 0, isClosed: false };
    reads.push(state);
    signal.addEventListener('abort', () => (state.isClosed = true));
    for (; ; state.batches++) yield EMPTY;
  };
  return { reads, reader: { read } as PartitionReader };
}

test('a cancelled query fails, its reads stop at once, and the thread drops it', async () => {
  const { reads, reader } = endlessReader();
  const thread = new QueryBench().thread({}, reader);
  const controller = new AbortController();
  const running = ask(thread, { expression: 'a' }, controller.signal);
  await vi.waitFor(() => expect(reads[0]?.batches).toBeGreaterThan(3));
  controller.abort();
  expect(reads[0]?.isClosed).toBe(true);
  await expect(running).rejects.toMatchObject({ code: 'cancelled' });
  await vi.waitFor(() => expect(thread.active).toBe(0));
});

test('a query that only computes stops at its time limit', async () => {
  const thread = new QueryBench().thread({ timeoutMs: 50 });
  const request = {
    kind: 'query_range',
    startMs: 0,
    endMs: 1e7,
    stepMs: 1_000,
    expression: 'quantile_over_time(0.5, vector(time())[1d:1s])',
  };
  await expect(ask(thread, request)).rejects.toMatchObject({
    reason: 'query_timeout',
    detail: expect.stringContaining('--query-timeout-ms'),
  });
  await vi.waitFor(() => expect(thread.active).toBe(0));
});

test('large queries wait for a slot, and a small query passes them', async () => {
  const { reads, reader } = endlessReader();
  const thread = new QueryBench().thread({ concurrencyMax: 2 }, reader);
  const controllers = Array.from({ length: 6 }, () => new AbortController());
  for (const { signal } of controllers) ask(thread, { expression: 'a' }, signal).catch(() => undefined);
  const far = () => reads.filter(({ batches }) => batches > LONG_BATCHES);
  await vi.waitFor(() => expect(far().length).toBeGreaterThanOrEqual(2), { timeout: 10_000 });
  expect((await ask(thread, { expression: '1 + 1' })).data.result[1]).toBe('2');
  expect(far()).toHaveLength(2);
  controllers[reads.indexOf(far()[0] as (typeof reads)[number])]?.abort();
  await vi.waitFor(() => expect(far()).toHaveLength(3), { timeout: 10_000 });
});

test('a large rule runs while queries hold all slots', async () => {
  const { reads, reader } = endlessReader();
  const thread = new QueryBench().thread({ concurrencyMax: 1 }, reader);
  const far = () => reads.filter(({ batches }) => batches > LONG_BATCHES);
  for (let i = 0; i < 2; i++) ask(thread, { expression: 'a' }).catch(() => undefined);
  await vi.waitFor(() => expect(far()).toHaveLength(1), { timeout: 10_000 });
  const rule = { expression: 'a', timeMs: 0, samplesMax: 1, templates: [], allowsQueries: false };
  thread.run('rule', rule, new AbortController().signal).catch(() => undefined);
  await vi.waitFor(() => expect(far()).toHaveLength(2), { timeout: 10_000 });
  expect(far()[1]).toBe(reads[2]);
});

test('a crash fails the running queries, and the next query starts a new thread', async () => {
  const { reads, reader } = endlessReader();
  const thread = new QueryBench().thread({}, reader);
  const running = ask(thread, { expression: 'a' });
  await vi.waitFor(() => expect(reads).toHaveLength(1));
  thread.workers[0]?.emit('error', Object.assign(new Error('heap'), { code: 'ERR_WORKER_OUT_OF_MEMORY' }));
  await expect(running).rejects.toMatchObject({ reason: 'query_limit' });
  expect(reads[0]?.isClosed).toBe(true);
  expect((await ask(thread, { expression: '2' })).data.result[1]).toBe('2');
  expect(thread.workers).toHaveLength(2);
});

test.each([1, 4])('queries that fit only one at a time all finish, with %d slots', async (concurrencyMax) => {
  const limits = { memoryBytesMax: 4_000_000, sharedBytesMax: 8_000_000, concurrencyMax };
  const thread = new QueryBench().thread(limits);
  const vectors = Array.from({ length: 8 }, (_, i) => `label_replace(vector(time()), "i", "${i}", "", "")`);
  const request = {
    kind: 'query_range',
    startMs: 0,
    endMs: 1e7,
    stepMs: 1_000,
    expression: vectors.join(' or '),
  };
  const alone = await ask(thread, request);
  const memory = thread.servers[0]?.memory;
  let peakBytes = 0;
  const timer = setInterval(() => (peakBytes = Math.max(peakBytes, memory?.usedBytes ?? 0)), 0);
  const results = await Promise.all(Array.from({ length: 4 }, () => ask(thread, request)));
  clearInterval(timer);
  for (const result of results) expect(result.data).toEqual(alone.data);
  expect(peakBytes).toBeLessThanOrEqual(limits.sharedBytesMax);
  expect(memory?.usedBytes).toBe(0);
});
