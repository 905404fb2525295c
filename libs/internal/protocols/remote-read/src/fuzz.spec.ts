/** Seeded messages must survive a round trip, and a corrupt message must decode or fail with a fault. */
import { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { uncompress } from '@ringwatch/remote-write';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import * as actual from './index.ts';

const BYTES_MAX = 2 ** 20;
const STEPS_MS = [0, 0, 0, 1, 8_191, 8_192, 8_193, 65_536, 65_537, 524_288, 524_289, 2 ** 33];
const VALUES = [0, -0, 1, 1 + 2 ** -52, Number.NaN, -Infinity, -5e-324, 1e308];
const TEXTS = ['', 'a', 'é"\n', '😀'.repeat(50)];

const compress = (...pieces: Uint8Array[]): Buffer => Buffer.concat([...actual.compressPieces(pieces)]);
const nest = (message: Buffer): Buffer =>
  Buffer.concat([actual.encodeFieldHeader(1, message.length), message]);
const toRows = ({ timestamps, values, stale }: actual.Samples): unknown[] =>
  Array.from(timestamps, (timeMs, i) => [timeMs, stale?.[i] ? 'stale' : values[i]]);

/** @returns the name of the first message that fails. */
async function runTrial(codec: typeof actual, random: SeededRandom): Promise<string | undefined> {
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;
  const timestamps = new Float64Array(pick([1, 2, 3, 120, 121, 300]));
  for (const i of timestamps.keys()) timestamps[i] = (timestamps[i - 1] ?? 1.8e12) + 1 + pick(STEPS_MS);
  const valueAt = pick<(row: number) => number>([(row) => row, () => random.next(), () => pick(VALUES)]);
  const samples = {
    timestamps,
    values: timestamps.map((_, row) => valueAt(row)),
    stale: Uint8Array.from(timestamps, () => Number(random.next() < 0.01)),
  };
  const labels = codec.encodeLabelFields({ b: pick(TEXTS), a: 'x' });

  const chunked = Buffer.concat([labels, codec.encodeChunkFields(samples)]);
  const rows: unknown[] = [];
  for await (const { chunks } of codec.readSeries(Readable.from(codec.encodeFrame(chunked, 0))))
    rows.push(...chunks.flatMap(({ data }) => toRows(codec.decodeXorChunk('', data))));
  if (!isDeepStrictEqual(rows, toRows(samples))) return 'chunks';

  const sampled = nest(nest(Buffer.concat([labels, codec.encodeSampleFields(samples)])));
  const results = codec.decodeSampledResponse(
    compress(sampled.subarray(0, 9), sampled.subarray(9)),
    BYTES_MAX,
  );
  if (!isDeepStrictEqual(results.flat().flatMap(toRows), toRows(samples))) return 'samples';

  const matchers = TEXTS.map((name) => ({
    name,
    type: pick(['=', '!=', '=~', '!~'] as const),
    value: pick(TEXTS),
  }));
  const query = { matchers, startMs: pick([-1, 0, 1.8e12]), endMs: pick([0, 2 ** 53]) };
  const request = { queries: [query, query], responseType: pick(['samples', 'chunks'] as const) };
  const body = codec.encodeReadRequest(request);
  if (!isDeepStrictEqual(codec.decodeReadRequest(body), request)) return 'request';

  const corrupt = (bytes: Buffer): Buffer => {
    const copy = Buffer.from(bytes);
    copy[randomBelow(random, copy.length)] = randomBelow(random, 256);
    return copy;
  };
  const decoders = [
    () => codec.decodeReadRequest(compress(corrupt(uncompress(body, BYTES_MAX)))),
    () => codec.decodeSampledResponse(compress(corrupt(sampled)), BYTES_MAX),
    () => codec.decodeChunkedSeries(corrupt(chunked)),
  ];
  for (const decode of decoders) {
    try {
      decode();
    } catch (error) {
      if (!(error instanceof Fault)) return `corrupt input: ${String(error)}`;
    }
  }
  return undefined;
}

async function findFailure(codec: typeof actual): Promise<string | undefined> {
  for (let seed = 1; seed <= 500; seed++) {
    const failure = await runTrial(codec, new SeededRandom(seed)).catch(String);
    if (failure !== undefined) return `seed ${seed}: ${failure}`;
  }
  return undefined;
}

test('messages survive a round trip, and corrupt messages cause only faults', async () => {
  expect(await findFailure(actual)).toBeUndefined();
});

test.each([
  ['xor-encoder.ts', 'changeMs <= -bound', 'changeMs < -bound', /: chunks$/],
  ['xor-encoder.ts', 'Math.min(31,', 'Math.min(32,', /: chunks$/],
  ['xor-chunk.ts', 'raw > 1 <<', 'raw >= 1 <<', /: chunks$/],
  ['sampled-response.ts', 'at < 0 ? 0 :', '', /: corrupt input: RangeError/],
  ['read-request.ts', 'hints.endMs !== 0', 'true', /: request$/],
])('the fuzzer finds a bug in %s: %s', async (file, from, to, violation) => {
  const planted = await importWithBug<typeof actual>(new URL('.', import.meta.url), [file, from, to]);
  expect(await findFailure(planted)).toMatch(violation);
});

test.each([
  [[], 'samples'],
  [[0x12, 3, 7, 1, 0], 'chunks'],
  [[0x10, 0, 0x10, 1], 'samples'],
])('the first known response type of the bytes %j is %s', (bytes, type) => {
  expect(actual.decodeReadRequest(compress(Uint8Array.from(bytes))).responseType).toBe(type);
});

test.each([
  ['response type 7 is unknown', Buffer.of(0x10, 7)],
  ['longer than its message', Buffer.of(0x0a, 9)],
  ['more than 1000 queries', Buffer.alloc(2_002, Buffer.of(0x0a, 0))],
  ['more than 1000 matchers', nest(Buffer.alloc(2_002, Buffer.of(0x1a, 0)))],
  ['after decompression', Buffer.alloc(BYTES_MAX + 1)],
])('a request is refused: %s', (problem, message) => {
  expect(() => actual.decodeReadRequest(compress(message))).toThrow(problem);
});
