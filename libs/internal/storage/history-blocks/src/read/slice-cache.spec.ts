import { randomBelow, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import type { Bucket } from '../bucket/bucket.ts';
import type { ByteRange } from '../format/part.ts';
import { BlockReader } from './block-reader.ts';
import { WaitBudget } from './wait-budget.ts';

const BYTES = Buffer.from(Array.from({ length: 2_000 }, (_, i) => i).join());
const OBJECT = { name: 'a/1/x', bytes: BYTES.length };
const LATENCY_MS = 100;
const byteAt = (offset: number): ByteRange[] => [{ offset, size: 1 }];
const cut = ({ offset, size }: ByteRange): Buffer => BYTES.subarray(offset, offset + size);

function open(cacheBytes: number, fails = (): boolean => false) {
  const clock = new FakeClock();
  const requests: ByteRange[] = [];
  const bucket: Bucket = {
    gapBytes: 0,
    remoteReadsOf: () => ({ sliceBytes: 100, gapBytes: 200 }),
    put: async () => undefined,
    list: async () => [],
    delete: async () => undefined,
    read: async (_name, ranges) => {
      requests.push(...ranges);
      await sleep(clock, LATENCY_MS);
      if (fails()) throw new Error('down');
      return ranges.map(cut);
    },
  };
  const reader = new BlockReader(bucket, cacheBytes);
  const start = (ranges: ByteRange[], through = reader) =>
    through.parts(OBJECT, ranges).then(
      (parts) => Buffer.concat(parts).toString(),
      (error: Error) => error.message,
    );
  const read = async (ranges: ByteRange[], through = reader) => {
    const result = start(ranges, through);
    await clock.advance(LATENCY_MS);
    return result;
  };
  return { clock, requests, bucket, reader, start, read };
}

test.each(seedList('SLICE_SEEDS', { quick: 2, full: 100 }))(
  'seed %i: overlapping reads return the right bytes despite evictions and failures',
  async (seed) => {
    const random = new SeededRandom(seed);
    const { clock, reader, start } = open(10_000, () => random.next() < 0.05);
    const createRange = (): ByteRange => {
      const offset = randomBelow(random, BYTES.length);
      return { offset, size: 1 + randomBelow(random, Math.min(300, BYTES.length - offset)) };
    };
    const outcomes: Promise<string>[] = [];
    for (let round = 0; round < 200; round++) {
      const ranges = Array.from({ length: 4 }, createRange);
      const expected = Buffer.concat(ranges.map(cut)).toString();
      reader.prefetch(OBJECT, [createRange()]);
      outcomes.push(start(ranges).then((text) => (text === expected ? 'right' : text)));
      await clock.advance(randomBelow(random, LATENCY_MS));
    }
    await clock.advance(LATENCY_MS);
    expect(new Set(await Promise.all(outcomes))).toEqual(new Set(['right', 'down']));
  },
);

test('reads share a request and its bytes until eviction, and a failure is not cached', async () => {
  const failures = [true];
  const { requests, start, read } = open(2_000, () => failures.pop() ?? false);
  expect(await Promise.all([start(byteAt(0)), read(byteAt(2))])).toEqual(['down', 'down']);
  expect(await read(byteAt(0))).toBe('0');
  expect(await read(byteAt(2))).toBe('1');
  expect(requests).toHaveLength(2);
  await read([{ offset: 1_000, size: 2_000 }]);
  await read(byteAt(0));
  expect(requests).toHaveLength(4);
});

test('a prefetch stops at its budget', () => {
  const { requests, reader } = open(1e6);
  reader.prefetch(OBJECT, [1_000, 2_000, 3_000].flatMap(byteAt), { bytes: 200 });
  expect(requests).toHaveLength(2);
});

test('a query counts concurrent waits once, and reads only the cache after its limit', async () => {
  const { clock, requests, bucket, reader, start, read } = open(1e6);
  const query = new BlockReader(bucket, reader, new WaitBudget(150, clock, new AbortController().signal));
  expect(await Promise.all([start(byteAt(0), query), read(byteAt(290), query)])).toEqual(['0', '1']);
  for (const offset of [2_000, 3_000])
    expect(await read(byteAt(offset), query)).toContain('[unavailable] the query reached');
  expect(requests).toHaveLength(3);
  expect(await read(byteAt(0), query)).toBe('0');
});

test('a cancelled query stops waiting, and another query still gets the shared response', async () => {
  const { clock, bucket, reader, start, read } = open(1e6);
  const caller = new AbortController();
  const cancelled = start(
    byteAt(0),
    new BlockReader(bucket, reader, new WaitBudget(1e3, clock, caller.signal)),
  );
  caller.abort(new Error('cancelled'));
  expect(await cancelled).toBe('cancelled');
  expect(await read(byteAt(0))).toBe('0');
});
