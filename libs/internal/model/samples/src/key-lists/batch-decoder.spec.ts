import { Fault, randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, test, vi } from 'vitest';
import { BatchDecoder, SWEEP_MS } from './batch-decoder.ts';
import { KeyList, listKeys } from './key-list.ts';
import { groupSamples, type ListedBatch } from './listed-samples.ts';
import { encodeListedBatch } from './listed-wire.ts';

const KEYS = ['a{instance="x:1"}', 'b{job="j",instance="y"}'];

function batchOf(keys: readonly string[]): ListedBatch {
  const values = Float64Array.from(keys, (_, i) => i + 1);
  return { groups: groupSamples(listKeys(keys), 5, values), metadata: [] };
}

const withLists = (batch: ListedBatch): Buffer => encodeListedBatch(batch, () => false);
const withoutLists = (batch: ListedBatch): Buffer => encodeListedBatch(batch, () => true);

function setUp(options: Partial<ConstructorParameters<typeof BatchDecoder>[0]> = {}) {
  const clock = new FakeClock();
  return { clock, decoder: new BatchDecoder({ clock, budgetBytes: Infinity, ...options }) };
}

test('the format matches its golden vector', () => {
  const golden = [
    '02 00000000 02000000',
    'ca978112ca1bbdcafac231b39a23dc4d 04 01000000 01000000 03000000 4b0400 0000000000001440 000000000000f03f',
    'ca978112ca1bbdcafac231b39a23dc4d 03 01000000 0000000000001840 0000000000000000',
  ].join('');
  const markers = groupSamples(listKeys(['a']), Float64Array.of(6));
  const bytes = withLists({ groups: [...batchOf(['a']).groups, ...markers], metadata: [] });
  expect(bytes.toString('hex')).toBe(golden.replaceAll(' ', ''));
  expect(setUp().decoder.decode(bytes)?.batch.hosts).toMatchObject([
    { hostId: 'job:', keys: ['a', 'a'], timesMs: [5, 6], values: [1, Number.NaN], stale: new Set([1]) },
  ]);
});

test('a list is needed once, and its keys are canonical and belong to the hosts of their labels', () => {
  const { decoder } = setUp();
  expect(decoder.decode(withoutLists(batchOf(KEYS)))).toBeUndefined();
  for (const encode of [withLists, withoutLists, withoutLists])
    expect(decoder.decode(encode(batchOf(KEYS)))?.batch.hosts).toMatchObject([
      { hostId: 'x', keys: [KEYS[0]], values: [1] },
      { hostId: 'y', keys: ['b{instance="y",job="j"}'], values: [2] },
    ]);
});

test('a list with the label of histogram parts marks its request, at every use', () => {
  const { decoder } = setUp();
  for (const encode of [withLists, withoutLists, withoutLists]) {
    expect(decoder.decode(encode(batchOf([...KEYS, 'c{"~part"="sum"}'])))?.hasParts).toBe(true);
    expect(decoder.decode(encode(batchOf(KEYS)))?.hasParts).toBeUndefined();
  }
});

test('an invalid key costs only its sample, at every use', () => {
  const { decoder } = setUp();
  for (const encode of [withLists, withoutLists, withoutLists]) {
    const request = decoder.decode(encode(batchOf(['a', 'b{', 'c'])));
    expect(request?.batch.hosts).toMatchObject([{ keys: ['a', 'c'], values: [1, 3] }]);
    expect(request?.invalid).toMatchObject({ count: 1, arrival: 1 });
  }
});

test('the keys of a list in use are looked up once in the process', () => {
  const findKey = vi.fn(() => undefined);
  const { decoder } = setUp({ findKey });
  for (let i = 0; i < 5; i++) decoder.decode(withLists(batchOf(['a{instance="x"}'])));
  expect(findKey.mock.calls).toEqual([['x', 'a{instance="x"}']]);
});

test('a list under the id of another is refused and not kept', () => {
  const { decoder } = setUp();
  const own = batchOf(['a']).groups[0]!;
  const forged = new KeyList(own.list.id, 1, listKeys(['b'])[0]!.list.packed);
  const bytes = withLists({ groups: [{ ...own, list: forged }], metadata: [] });
  expect(() => decoder.decode(bytes)).toThrow(`key list ${own.list.id} is corrupt`);
  expect(decoder.decode(withoutLists(batchOf(['a'])))).toBeUndefined();
});

test('a full cache admits a list after a sweep has dropped the unused ones', async () => {
  const { clock, decoder } = setUp({ budgetBytes: 2_500 });
  decoder.decode(withLists(batchOf(['a'])));
  for (let sweeps = 0; sweeps < 2; sweeps++) {
    expect(decoder.decode(withLists(batchOf(['b'])))?.batch.size).toBe(1);
    expect(decoder.decode(withoutLists(batchOf(['b'])))).toBeUndefined();
    await clock.advance(SWEEP_MS);
  }
  decoder.decode(withLists(batchOf(['b'])));
  expect(decoder.decode(withoutLists(batchOf(['b'])))?.batch.size).toBe(1);
  expect(decoder.decode(withoutLists(batchOf(['a'])))).toBeUndefined();
});

test('a new series changes only the list around it', () => {
  const keys = Array.from({ length: 10_000 }, (_, i) => `a{i="${i}"}`);
  const before = listKeys(keys);
  const after = listKeys(keys.toSpliced(5_000, 0, 'b'), before);
  expect(before.length).toBeGreaterThan(20);
  expect(after.filter((span) => !before.some(({ list }) => list === span.list))).toHaveLength(1);
});

test('a mutated batch is refused with a fault, or has only keys that were sent', () => {
  const random = new SeededRandom(1);
  const { decoder } = setUp();
  const valid = withLists({ ...batchOf(KEYS), metadata: [{ name: 'a', type: 'gauge', help: '', unit: '' }] });
  const outcomes = new Set<unknown>();
  for (let i = 0; i < 5_000; i++) {
    const bytes = Buffer.from(
      valid.subarray(0, i % 10 === 0 ? randomBelow(random, valid.length) : undefined),
    );
    bytes[1 + randomBelow(random, valid.length)] = randomBelow(random, 256);
    try {
      const request = (i % 2 === 0 ? decoder : setUp().decoder).decode(bytes);
      for (const { keys } of request?.batch.hosts ?? []) outcomes.add(keys.join());
    } catch (error) {
      outcomes.add(error instanceof Fault ? error.reason : error);
    }
  }
  expect(outcomes).toEqual(
    new Set([KEYS[0], 'b{instance="y",job="j"}', 'malformed_sample_batch', 'too_many_samples']),
  );
});
