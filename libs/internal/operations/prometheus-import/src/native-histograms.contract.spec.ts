/** Seeded native histograms go into a real Prometheus, and must come back from its chunks bit for bit. */
// @module-tag prometheus
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { CUSTOM_SCHEMA, type Histogram } from '@ringwatch/promql/internal/histograms';
import * as actual from '@ringwatch/remote-read';
import { beforeAll, expect, test } from 'vitest';
import { startPrometheus } from '../../../../../tools/services/index.mjs';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import { SourceClient } from './source-client.ts';

const random = new SeededRandom(1);
const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
const RANGE = { startMs: Date.now() - 3_000_000, endMs: Date.now() };
/** Both sides of each width of an integer. */
const STEPS = [0, 0, 1, 4, 5, 32, 33, 256, 257, 2_048, 2_049, 2 ** 17, 2 ** 24, 2 ** 24 + 1, 2 ** 40];
const SAMPLES_MAX = 150;
const SERIES = Array.from({ length: 48 }, (_, i) => seedSeries(i));
let client: SourceClient;
let chunked: actual.ChunkedSeries[];

/** The bits of `kind` select float counts, a gauge, and custom buckets. */
function seedSeries(kind: number): actual.HistogramSample[] {
  const fraction = kind & 1 ? 0.25 : 0;
  const isGauge = (kind & 2) !== 0;
  const isCustom = (kind & 4) !== 0;
  const layout = {
    schema: isCustom ? CUSTOM_SCHEMA : pick([-4, 0, 3, 8]),
    zeroThreshold: isCustom ? 0 : pick([0, 2 ** -128, 0.001, 1]),
    customBounds: isCustom ? [-2.5, 0, 0.005, 1 / 3, 10, 1e9] : undefined,
    resetHint: isGauge ? 'gauge' : 'unknown',
  } as const;
  const positive = isCustom ? [0, 2, 3, 6] : pick([[1], [-30, -29, 2, 3, 4, 60]]);
  const negative = isCustom ? [] : pick([[], [-2, 5]]);
  let counts: number[] = [0, ...positive, ...negative].map(() => fraction);
  let timeMs = RANGE.startMs;
  return Array.from({ length: pick([1, 2, 3, SAMPLES_MAX]) }, () => {
    timeMs += 15_000 + pick([0, 0, 1, 300]);
    if (random.next() < 0.05) return { timeMs, field: actual.encodeStaleField(timeMs) };
    const restarts = isGauge || random.next() < 0.02;
    counts = counts.map((count) => (restarts ? fraction : count) + pick(STEPS));
    const zeroCount = isCustom ? 0 : (counts[0] as number);
    const buckets = counts.slice(1);
    const histogram: Histogram = {
      ...layout,
      zeroCount,
      count: buckets.reduce((sum, count) => sum + count, zeroCount),
      sum: pick([0, -1, random.next()]),
      positive: { indexes: positive, counts: buckets.slice(0, positive.length) },
      negative: { indexes: negative, counts: buckets.slice(positive.length) },
    };
    return { timeMs, field: actual.encodeHistogramField(timeMs, histogram) };
  });
}

/** Only remote_write 2.0 carries custom buckets. Its histograms are field 3 instead of 4. */
function encodeWrite(row: number): Buffer<ArrayBuffer> {
  const writer = new BinaryWriter();
  for (const symbol of ['', '__name__', ...SERIES.map((_, i) => `h${i}`)])
    writer.tag(4, WireType.LengthDelimited).string(symbol);
  for (const [i, samples] of SERIES.entries()) {
    const sample = samples[row];
    if (sample === undefined) continue;
    writer.tag(5, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.LengthDelimited).bytes(Uint8Array.of(1, i + 2));
    writer.tag(3, WireType.LengthDelimited).raw(sample.field.subarray(1));
    writer.join();
  }
  return Buffer.concat([...actual.compressPieces([writer.finish()])]);
}

function encodeRead(responseType: actual.ResponseType): Uint8Array {
  const matchers = [{ name: '__name__', type: '=~', value: 'h.+' }] as const;
  return actual.encodeReadRequest({ queries: [{ matchers, ...RANGE }], responseType });
}

beforeAll(async () => {
  const server = await startPrometheus({ args: ['--enable-feature=native-histograms'] });
  if (server.reason !== undefined) throw new Error(server.reason);
  const headers = { 'content-type': 'application/x-protobuf;proto=io.prometheus.write.v2.Request' };
  // Prometheus 3.5 loses samples if one request has integer and float histograms of a series.
  for (let row = 0; row < SAMPLES_MAX; row++) {
    const response = await fetch(`${server.url}/api/v1/write`, {
      method: 'POST',
      headers,
      body: encodeWrite(row),
    });
    if (response.ok) continue;
    const problem = await response.text();
    await server.stop();
    throw new Error(problem);
  }
  client = new SourceClient(server.url, undefined);
  chunked = await Array.fromAsync(actual.readSeries(client.read(encodeRead('chunks'))));
  return () => server.stop();
}, 120_000);

function toHex(samples: readonly actual.HistogramSample[]): string[] {
  return samples.map(({ timeMs, field }) => `${timeMs} ${Buffer.from(field).toString('hex')}`);
}

const EXPECTED = Object.fromEntries(SERIES.map((samples, i) => [`h${i}`, toHex(samples)]));

function decodeAll({ decodeHistogramChunk }: typeof actual): unknown {
  const entries = chunked.map(({ labels, chunks }) => [
    labels.get('__name__'),
    toHex(chunks.flatMap(({ encoding, data }) => [...decodeHistogramChunk(encoding, data)])),
  ]);
  return Object.fromEntries(entries);
}

test('chunks have every sample of every kind of histogram', () => {
  expect(decodeAll(actual)).toEqual(EXPECTED);
});

test('a sampled response has the same times', async () => {
  const body = await client.readSamples(encodeRead('samples'), 2 ** 24);
  const [found = []] = actual.decodeSampledResponse(body, 2 ** 24);
  expect(found).toHaveLength(SERIES.length);
  for (const { labels, histograms } of found) {
    const sent = SERIES[Number(labels.get('__name__')?.slice(1))] ?? [];
    expect(histograms.map(({ timeMs }) => timeMs)).toEqual(sent.map(({ timeMs }) => timeMs));
  }
});

test('a damaged chunk fails only with a fault', () => {
  const chunks = chunked.flatMap((series) => series.chunks);
  const errors = new Set<unknown>();
  for (let i = 0; i < 2_000; i++) {
    const { encoding, data } = pick(chunks);
    const at = randomBelow(random, Math.min(data.length, 40));
    try {
      Array.from(
        actual.decodeHistogramChunk(encoding, Uint8Array.from(data).with(at, randomBelow(random, 256))),
      );
    } catch (error) {
      errors.add(error instanceof Fault ? error.code : error);
    }
  }
  expect(errors).toEqual(new Set(['data_loss']));
});

test.for<PlantedBug>([
  ['histogram-chunk.ts', 'raw > 2 **', 'raw >= 2 **'],
  ['histogram-chunk.ts', 'one: 244', 'one: 243'],
  ['histogram-chunk.ts', '(code - 1) /', 'code /'],
  ['histogram-chunk.ts', 'isNegative ? high -', 'false ? high -'],
])('the comparison finds a bug in %s: %s', async (bug) => {
  const folder = new URL('../../../protocols/remote-read/src/', import.meta.url);
  expect(decodeAll(await importWithBug<typeof actual>(folder, bug))).not.toEqual(EXPECTED);
});
