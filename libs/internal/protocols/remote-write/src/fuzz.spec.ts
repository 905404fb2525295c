/** Fuzzes the decoder against a model, and proves with planted bugs that the fuzzer finds them. */
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { canonicalSeriesKey, parseSeriesKey } from '@ringwatch/metrics';
import { hostOfSeries } from '@ringwatch/samples';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { WriteDecoder } from './write-decoder.ts';
import { encodeRequest, rowsOf, snappy, type Row, type TestSeries } from './write-requests.suite.ts';

const NAMES = ['job', 'instance', 'host', 'host_name', 'a', 'a_', 'A', 'a:b', 'a.b', '1a', 'é', '__a'];
const BAD_NAMES = ['', '__proto__', '__name__', 'a\n'];
const LONG = 'y'.repeat(130);
const VALUES = ['', 'x', 'x:9100', ':80', '[::1]:80', 'job:', 'a"b', 'a\\b', 'a\nb', 'ü😀', LONG];
const name = fc.constantFrom(...NAMES, ...NAMES, ...NAMES, ...BAD_NAMES);
const value = fc.oneof(fc.constantFrom(...VALUES), fc.string({ unit: 'binary', maxLength: 3 }));
const sample = fc.tuple(
  fc.oneof(fc.maxSafeInteger(), fc.integer({ min: 2 ** 34, max: 2 ** 43 })),
  fc.oneof(fc.double(), fc.constantFrom<number | 'stale'>('stale', Number.NaN, 0)),
);
const series = fc
  .tuple(
    name,
    fc.array(fc.tuple(name, value), { maxLength: 5 }),
    fc.nat(5),
    fc.array(sample, { maxLength: 3 }),
  )
  .map(([metric, labels, at, samples]): TestSeries => {
    return { labels: labels.toSpliced(at, 0, ['__name__', metric]), samples };
  });
const request = fc.tuple(fc.constantFrom<1 | 2>(1, 2), fc.array(series, { maxLength: 6 }));
const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });

/** The model writes the labels as text, and lets the parser of series keys judge them. */
function modelOf(all: readonly TestSeries[]): { rows: Row[]; refused: number } {
  const quote = (text: string): string => `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
  const rows: Row[] = [];
  let refused = 0;
  for (const { labels, samples } of all) {
    try {
      const key = canonicalSeriesKey(`{${labels.map((label) => label.map(quote).join('=')).join(',')}}`);
      rows.push(...samples.map((one): Row => [hostOfKey(key), key, ...one]));
    } catch {
      refused += samples.length;
    }
  }
  const hostIds = [...new Set(rows.map(([hostId]) => hostId))];
  return { rows: hostIds.flatMap((hostId) => rows.filter((row) => row[0] === hostId)), refused };
}

function hostOfKey(key: string): string {
  const labels = new Map(parseSeriesKey(key).labels);
  return hostOfSeries((label) => labels.get(label));
}

function corrupt(bytes: Buffer, changes: readonly (readonly [number, number])[]): Buffer {
  for (const [at, byte] of changes) if (bytes.length > 0) bytes[at % bytes.length] = byte;
  return bytes;
}

/** Returns what a decoder makes of a body: its rows, or the message of its fault. */
function outcomeOf(decoder: WriteDecoder, body: Buffer, version: 1 | 2): Row[] | string {
  try {
    return rowsOf(decoder.decode(body, version));
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

function fuzz(
  Decoder: typeof WriteDecoder,
  parameters: Pick<fc.Parameters, 'seed' | 'numRuns' | 'endOnFailure'>,
): Promise<void> {
  const clock = new FakeClock();
  const [decoder, other] = [new Decoder(clock), new Decoder(clock)];
  const property = fc.property(request, edits, ([version, all], changes) => {
    const bytes = encodeRequest(version, all);
    for (const pass of ['first', 'cached']) {
      const decoded = decoder.decode(snappy.compress(bytes), version);
      const refused = decoded.invalid?.count ?? 0;
      expect({ pass, rows: rowsOf(decoded), refused }, 'wrong rows').toEqual({ pass, ...modelOf(all) });
    }
    for (const body of [corrupt(snappy.compress(bytes), changes), snappy.compress(corrupt(bytes, changes))]) {
      const outcome = outcomeOf(decoder, body, version);
      // The two decoders have seen different requests, so their caches and buffers differ.
      expect(outcomeOf(other, body, version)).toEqual(outcome);
      for (const [hostId, key] of typeof outcome === 'string' ? [] : outcome)
        expect([hostId, key]).toEqual([hostOfKey(key), canonicalSeriesKey(key)]);
    }
  });
  return fc.assert(property, {
    ...parameters,
    noDefaultPlugins: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
}

test('valid requests match the model, and corrupt ones yield only canonical keys or a fault', async () => {
  await expect(fuzz(WriteDecoder, { numRuns: caseCount(1_000) })).resolves.toBeUndefined();
});

test.each([
  ['plain-key.ts', 'byte === BACKSLASH || ', '', 'wrong rows'],
  ['plain-key.ts', 'if (sign === 0) return -1;', '', 'wrong rows'],
  ['plain-key.ts', 'return aLength - bLength;', 'return bLength - aLength;', 'wrong rows'],
  ['fingerprint.ts', 'view.getUint8(at++)', '0 * at++', 'wrong rows'],
  ['proto-reader.ts', 'bits >>> 4', 'bits >>> 3', 'wrong rows'],
  ['snappy.ts', 'offset < 4', 'offset < 1', 'wrong rows'],
  ['snappy.ts', 'offset > to || ', '', 'outside the bounds'],
])('the fuzzer finds a bug in %s at %s', { tags: ['full'] }, async (file, from, to, violation) => {
  const planted = await importWithBug<typeof import('./index.ts')>(new URL('.', import.meta.url), [
    file,
    from,
    to,
  ]);
  const parameters = { seed: 1, numRuns: caseCount(5_000), endOnFailure: true };
  await expect(fuzz(planted.WriteDecoder, parameters)).rejects.toThrow(violation);
});
