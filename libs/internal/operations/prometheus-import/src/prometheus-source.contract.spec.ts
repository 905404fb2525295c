/** Seeded series go into a real Prometheus, and must come back bit for bit. */
// @module-tag prometheus
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSeriesKey } from '@ringwatch/metrics';
import {
  compressPieces,
  decodeReadRequest,
  decodeXorChunk,
  encodeFrame,
  encodeLabelFields,
  encodeReadRequest,
  readSeries,
} from '@ringwatch/remote-read';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { startPrometheus, startVictoriaMetrics } from '../../../../../tools/services/index.mjs';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import { PrometheusSource, type SourceOptions } from './prometheus-source.ts';
import { SourceClient } from './source-client.ts';

type Sample = [timeMs: number, value: number | 'stale'];

const random = new SeededRandom(1);
const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
const RANGE = { startMs: Date.now() - 10 * 86_400_000, endMs: Date.now() - 9 * 86_400_000 };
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
    args: [
      '--storage.tsdb.min-block-duration=30d',
      '--storage.remote.read-max-bytes-in-frame=500',
      '--storage.remote.read-sample-limit=100',
    ],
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
    body: Buffer.concat([...compressPieces([writer.finish()])]),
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

/** Re-encodes a stream. From the second frame of a series on, its chunks claim the encoding XOR2. */
async function* relabelChunks(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let previous: string | undefined;
  for await (const { labels, chunks } of readSeries(body)) {
    const encoding = labels.get('i') === previous ? 4 : 1;
    previous = labels.get('i');
    const writer = new BinaryWriter().raw(encodeLabelFields(Object.fromEntries(labels)));
    for (const { data } of chunks) {
      writer.tag(2, WireType.LengthDelimited).fork();
      writer.tag(3, WireType.Varint).uint32(encoding);
      writer.tag(4, WireType.LengthDelimited).bytes(data).join();
    }
    yield* encodeFrame(writer.finish(), 0);
  }
}

test.each(['XOR2 chunks', 'no streaming'])('a source with %s is read as plain samples', async (source) => {
  const sampledStatuses = new Set<number>();
  const forward = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = Buffer.concat(await request.toArray());
    const sent = body.length === 0 ? undefined : decodeReadRequest(body);
    const read = sent && source === 'no streaming' ? { ...sent, responseType: 'samples' as const } : sent;
    const upstream = await fetch(
      `${url}${request.url}`,
      read && { method: 'POST', body: encodeReadRequest(read) },
    );
    if (read?.responseType === 'samples') sampledStatuses.add(upstream.status);
    response.writeHead(upstream.status, { 'content-type': upstream.headers.get('content-type') ?? '' });
    const pieces = Readable.from(upstream.body ?? []);
    Readable.from(read?.responseType === 'chunks' ? relabelChunks(pieces) : pieces).pipe(response);
  };
  const proxy = createServer((request, response) => void forward(request, response));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  expect(await readAll({ url: `127.0.0.1:${(proxy.address() as AddressInfo).port}` })).toEqual(EXPECTED);
  // Status 400 is the source's sample limit, after which the range is halved.
  expect(sampledStatuses).toEqual(new Set([200, 400]));
});

test('VictoriaMetrics is named as an unsupported source', { tags: ['victoria-metrics'] }, async () => {
  const server = await startVictoriaMetrics();
  if (server.reason !== undefined) throw new Error(server.reason);
  onTestFinished(() => server.kill());
  await expect(readAll({ url: server.url })).rejects.toThrow(/VictoriaMetrics.*not a supported source/);
});

test('a damaged stream or chunk fails with a fault', async () => {
  const pieces: Uint8Array[] = [];
  const matchers = [{ name: 'i', type: '=~', value: '1.' }] as const;
  const request = encodeReadRequest({ queries: [{ matchers, ...RANGE }], responseType: 'chunks' });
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
  ['remote-read.ts', 'open.series.chunks.push(chunk)', 'void chunk'],
  ['remote-read.ts', 'if (open !== undefined) yield open.series;', ''],
  ['prometheus-source.ts', 'if (!isStored)', 'if (true)'],
])('the comparison finds a bug in %s: %s', async (bug) => {
  const planted = await importWithBug<{ PrometheusSource: typeof PrometheusSource }>(
    new URL('.', import.meta.url),
    bug,
  );
  expect(await readAll({}, planted.PrometheusSource)).not.toEqual(EXPECTED);
});
