/** Seeded series go into a real Prometheus, and must come back bit for bit. */
// @module-tag prometheus
import { Readable } from 'node:stream';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSeriesKey } from '@ringwatch/metrics';
import { beforeAll, expect, test } from 'vitest';
import { startPrometheus } from '../../../tools/services/index.mjs';
import { importWithBug, type PlantedBug } from '../../../tools/services/planted-bug.mjs';
import { PrometheusSource, type SourceOptions } from './prometheus-source.ts';
import { encodeReadRequest, readSeries, snappyLiteral } from './remote-read.ts';
import { SourceClient } from './source-client.ts';
import { decodeXorChunk } from './xor-chunk.ts';

type Sample = [timeMs: number, value: number | 'stale'];

const random = new SeededRandom(1);
const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
const RANGE = { startMs: Date.now() - 10 * 86_400_000, endMs: Date.now() };
const STEP_CHANGES = [0, 0, 0, 1, 8_191, 8_192, 8_193, 65_536, 65_537, 524_288, 524_289];
const SERIES = Array.from({ length: 60 }, (_, i) => {
  let timeMs = RANGE.startMs;
  const samples = Array.from({ length: pick([1, 2, 3, 400]) }, (_sample, row): Sample => {
    timeMs += 15_000 + pick(STEP_CHANGES);
    const special = pick<Sample[1]>([Number.NaN, 'stale', -Infinity, 5e-324, -1, 1e308]);
    return [timeMs, [7, row, random.next(), special][i % 4] as Sample[1]];
  });
  const labels = {
    i: String(i),
    instance: pick(['', 'a.b:1', 'aXb:1', 'http://é/?q=(1)']),
    site: pick(['', 'true', 'x']),
  };
  return { labels: Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== '')), samples };
});
const EXPECTED = Object.fromEntries(
  SERIES.map(({ labels, samples }) => [formatSeriesKey('m', labels), samples]),
);
let url: string;

beforeAll(async () => {
  const server = await startPrometheus({
    configuration: 'global: {external_labels: {site: "true", replica: a}}',
    args: ['--storage.tsdb.min-block-duration=30d', '--storage.remote.read-max-bytes-in-frame=500'],
  });
  if (server.reason !== undefined) throw new Error(server.reason);
  url = server.url;
  const writer = new BinaryWriter();
  const field = (number: number) => writer.tag(number, WireType.LengthDelimited);
  for (const { labels, samples } of SERIES) {
    field(1).fork();
    for (const [name, value] of Object.entries({ __name__: 'm', ...labels })) {
      field(1).fork();
      field(1).string(name);
      field(2).string(value).join();
    }
    for (const [timeMs, value] of samples) {
      field(2).fork().tag(1, WireType.Bit64);
      if (value === 'stale') writer.fixed64(0x7ff0_0000_0000_0002n);
      else writer.double(value);
      writer.tag(2, WireType.Varint).int64(timeMs).join();
    }
    writer.join();
  }
  const response = await fetch(`${url}/api/v1/write`, {
    method: 'POST',
    body: snappyLiteral(writer.finish()),
  });
  if (!response.ok) throw new Error(await response.text());
  return () => server.stop();
}, 120_000);

async function readAll(options: Partial<SourceOptions> = {}, Source = PrometheusSource) {
  const source = await Source.open({ url, ...options });
  const found: Record<string, Sample[]> = {};
  const cutMs = SERIES[0]?.samples[0]?.[0] as number;
  for (const range of [
    { ...RANGE, endMs: cutMs },
    { ...RANGE, startMs: cutMs },
  ])
    for (const instance of await source.instances(range))
      for await (const { key, timestamps, values, stale } of source.read(instance, range)) {
        const samples = Array.from(timestamps, (timeMs, i): Sample => [
          timeMs,
          stale?.[i] ? 'stale' : (values[i] as number),
        ]);
        found[key] = [...(found[key] ?? []), ...samples];
      }
  return found;
}

test('every sample is read once, without the external labels that a series lacks itself', async () => {
  expect(await readAll({ url: `${url}/graph?g0.expr=up` })).toEqual(EXPECTED);
});

test('a selector and kept labels apply, and a wrong option names its remedy', async () => {
  const found = await readAll({ match: 'm{i="3"}', keptLabels: ['replica'] });
  expect(Object.keys(found)).toEqual([formatSeriesKey('m', { ...SERIES[3]?.labels, replica: 'a' })]);
  await expect(readAll({ keptLabels: ['zone'] })).rejects.toThrow('the external labels are replica, site');
  await expect(readAll({ url: `${url.replace('//', '//me:secret@')}/x` })).rejects.toThrow(
    `cannot read ${url}/x/api/v1/status/config: status 404`,
  );
});

test('a damaged stream or chunk fails with a fault', async () => {
  const pieces: Uint8Array[] = [];
  const request = encodeReadRequest([{ name: 'i', type: '=~', value: '1.' }], RANGE);
  for await (const piece of new SourceClient(url, undefined).read(request)) pieces.push(piece);
  const decode = (bytes: Buffer) =>
    Readable.from(readSeries(Readable.from([bytes.subarray(0, 3), bytes.subarray(3)]))).toArray();
  const damaged = (bytes: Uint8Array): Buffer => {
    const at = randomBelow(random, bytes.length);
    return Buffer.from(bytes.map((byte, i) => (i === at ? byte ^ (1 + randomBelow(random, 255)) : byte)));
  };
  const stream = Buffer.concat(pieces);
  const chunks: { data: Uint8Array }[] = (await decode(stream)).flatMap((series) => series.chunks);
  await expect(decode(stream.subarray(0, -1))).rejects.toThrow('ends within a frame');
  const errors: unknown[] = [];
  for (let i = 0; i < 300; i++) {
    await expect(decode(damaged(stream))).rejects.toBeInstanceOf(Fault);
    try {
      decodeXorChunk('m', damaged(pick(chunks).data));
    } catch (error) {
      errors.push(error);
    }
  }
  expect(new Set(errors.map((error) => (error as Fault).code))).toEqual(new Set(['data_loss']));
});

test.for<PlantedBug>([
  ['xor-chunk.ts', 'raw > 1 <<', 'raw >= 1 <<'],
  ['xor-chunk.ts', 'STALE_LOW = 2', 'STALE_LOW = 1'],
  ['prometheus-source.ts', 'if (!isStored)', 'if (true)'],
])('the comparison finds a bug in %s: %s', async (bug) => {
  const planted = await importWithBug<{ PrometheusSource: typeof PrometheusSource }>(
    new URL('.', import.meta.url),
    bug,
  );
  expect(await readAll({}, planted.PrometheusSource)).not.toEqual(EXPECTED);
});
