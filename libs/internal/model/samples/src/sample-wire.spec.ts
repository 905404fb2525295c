import { Fault } from '@ringwatch/kernel';
import { canonicalSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { HostSamples, SampleBatch } from './sample-batch.ts';
import * as wire from './sample-wire.ts';
import { hostOfSeries } from './series-host.ts';
import { splitSamples } from './split-samples.ts';

const { decodeSampleBatch, encodeSampleBatch } = wire;
const GOLDEN = [
  '01 01000000 02000000 7570 05000000 6761756765 01000000 3f 00000000',
  '01000000 04000000 6a6f623a 02000000 03000000 75700a',
  '0000000000408f40 000000000000f03f 0000000000409f40 000000000000f87f 01000000 01000000',
];

function hostWith(hostId: string, ...keys: readonly string[]): HostSamples {
  const host = new HostSamples(hostId);
  for (const key of keys) host.add(key, 1_000, 1);
  return host;
}

test('the format matches its golden vector', () => {
  const host = hostWith('job:', 'up');
  host.add('up', 2_000, 0, true);
  const metadata = [{ name: 'up', type: 'gauge', help: '?', unit: '' }];
  const bytes = Buffer.from(GOLDEN.join('').replaceAll(' ', ''), 'hex');
  expect(encodeSampleBatch([host], metadata)).toEqual(bytes);
  const decoded = decodeSampleBatch(bytes);
  expect([decoded.batch.hosts, decoded.metadata]).toEqual([[host], metadata]);
  expect(() => decodeSampleBatch(bytes.fill(2, 0, 1))).toThrow('the format version is 2, not 1');
});

test("a client's series is filed under the host of its labels, with a canonical key", () => {
  const sent = hostWith('web-1', 'up{job="a", instance="db-1:9100"}', 'up{a="1",a="2"}');
  const { batch, invalid } = decodeSampleBatch(encodeSampleBatch([sent], []));
  expect(batch.hosts).toEqual([hostWith('db-1', 'up{instance="db-1:9100",job="a"}')]);
  expect(invalid).toMatchObject({ count: 1, arrival: 1, first: { reason: 'series_key_duplicate_label' } });
});

test('a large request is split in order into portions below 2 MiB', () => {
  const keys = Array.from({ length: 2_000 }, (_, i) => `a${i}{b="${'€'.repeat(1_000)}"}`);
  const large = hostWith('large', ...keys);
  large.add('last', 1_000, 0, true);
  const portions = splitSamples([hostWith('small', 'a'), large], []);
  for (const { hosts } of portions) expect(encodeSampleBatch(hosts, []).length).toBeLessThan(2 << 20);
  const parts = portions.flatMap(({ hosts }) => hosts);
  expect(parts.flatMap((part) => part.keys)).toEqual(['a', ...keys, 'last']);
  expect(parts.map((part) => part.isStaleAt(part.size - 1)).indexOf(true)).toBe(parts.length - 1);
});

const KEYS = ['up', 'up{a="1",b="2"}', 'up{b="1",a="2"}', 'up{a="1",}', 'up{a=""}', '{"é",host="ü"}', 'a{'];
const sample = fc.tuple(
  fc.constantFrom('a', 'é'),
  fc.constantFrom(...KEYS),
  fc.nat(),
  fc.double(),
  fc.boolean(),
);

function fuzz(
  codec: typeof wire,
  parameters: Pick<fc.Parameters, 'seed' | 'numRuns' | 'endOnFailure'>,
): Promise<void> {
  const property = fc.property(fc.array(sample), fc.nat(), fc.nat(255), (samples, at, byte) => {
    const batch = new SampleBatch();
    for (const [hostId, ...rest] of samples) batch.of(hostId).add(...rest);
    const bytes = codec.encodeSampleBatch(batch.hosts, []);
    expect(codec.decodeSampleBatch(bytes, { isTrusted: true }).batch.hosts).toEqual(batch.hosts);
    expect(() => codec.decodeSampleBatch(bytes.subarray(0, at % bytes.length))).toThrow(Fault);
    bytes[at % bytes.length] = byte;
    try {
      for (const { hostId, keys } of codec.decodeSampleBatch(bytes).batch.hosts)
        for (const key of keys) {
          const labels = new Map(parseSeriesKey(key).labels);
          expect([hostId, key], 'key is not canonical').toEqual([
            hostOfSeries((name) => labels.get(name)),
            canonicalSeriesKey(key),
          ]);
        }
    } catch (error) {
      if (!(error instanceof Fault) || error.reason !== 'malformed_sample_batch') throw error;
    }
  });
  return fc.assert(property, {
    ...parameters,
    noDefaultPlugins: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
}

test('batches survive a round trip, and corrupt ones yield only canonical keys or a fault', async () => {
  await expect(fuzz(wire, { numRuns: caseCount(1_000) })).resolves.toBeUndefined();
});

test.each([
  ['batch-reader.ts', '- this.#at) throw', '- this.#at + 1) throw', 'to be instance of Fault'],
  ['check-keys.ts', 'name <= previous', "name === ''", 'key is not canonical'],
  ['check-keys.ts', ']+)"', ']*)"', 'key is not canonical'],
])('the fuzzer finds a bug in %s at %s', { tags: ['full'] }, async (file, from, to, violation) => {
  const planted = await importWithBug<typeof wire>(new URL('.', import.meta.url), [file, from, to]);
  await expect(fuzz(planted, { seed: 1, numRuns: caseCount(20_000), endOnFailure: true })).rejects.toThrow(
    violation,
  );
});
