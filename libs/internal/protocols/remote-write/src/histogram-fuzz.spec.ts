/** Fuzzes the decoding of histograms against a model, and proves with planted bugs that it finds them. */
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { joinParts, listHistograms, parsePartKey, type SampleRequest } from '@ringwatch/samples';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import {
  encodeHistogram,
  totalOf,
  type TestBuckets,
  type TestHistogram,
} from './histogram-requests.suite.ts';
import { WriteDecoder } from './write-decoder.ts';
import { encodeRequest, rowsOf, snappy } from './write-requests.suite.ts';

const LIMITS = { schemaMax: 3, bucketsMax: 160 };
const counts = fc.array(fc.oneof(fc.nat(3), fc.integer({ min: 0, max: 2 ** 40 })), { maxLength: 4 });
const buckets = fc
  .tuple(fc.integer({ min: -300, max: 300 }), fc.array(fc.tuple(fc.nat(5), counts), { maxLength: 3 }))
  .map(([first, runs]): TestBuckets => ({
    spans: runs.map(([gap, run], i) => [i === 0 ? first : gap, run.length]),
    counts: runs.flatMap(([, run]) => run),
  }));
const histogram = fc.record({
  timeMs: fc.maxSafeInteger(),
  isFloat: fc.boolean(),
  isUnpacked: fc.boolean(),
  schema: fc.integer({ min: -4, max: 12 }),
  sum: fc.oneof(fc.double(), fc.constantFrom<number | 'stale'>('stale', Number.NaN)),
  zeroThreshold: fc.constantFrom(0, 2 ** -128),
  zeroCount: fc.nat(2),
  negative: buckets,
  positive: buckets,
  hint: fc.nat(3),
});
const request = fc.tuple(
  fc.constantFrom<1 | 2>(1, 2),
  fc.array(fc.array(histogram, { maxLength: 3 }), { maxLength: 3 }),
);
const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });

/** The model puts each bucket into the coarser bucket that contains its upper bound. */
function modelBuckets({ spans, counts: all }: TestBuckets, width: number): number[][] {
  const merged = new Map<number, number>();
  const rest = [...all];
  let index = 0;
  for (const [offset, length] of spans) {
    index += offset;
    for (const count of rest.splice(0, length)) {
      const target = Math.ceil(index / width) + 0;
      if (count > 0) merged.set(target, (merged.get(target) ?? 0) + count);
      index++;
    }
  }
  return [[...merged.keys()], [...merged.values()]];
}

function modelOf(sent: Required<Omit<TestHistogram, 'count' | 'bounds'>>, key: string): unknown[] {
  if (sent.sum === 'stale') return [key, sent.timeMs, 'stale'];
  const schema = Math.min(sent.schema, LIMITS.schemaMax);
  const sides = [sent.negative, sent.positive].map((side) => modelBuckets(side, 2 ** (sent.schema - schema)));
  return [
    key,
    sent.timeMs,
    schema,
    totalOf(sent),
    sent.sum,
    sent.zeroThreshold,
    sent.zeroCount,
    sent.hint === 3,
    sides,
  ];
}

/** Joins the cells of each sample. @throws if one is torn. */
function samplesOf({ histograms }: SampleRequest): unknown[][] {
  return (histograms?.batch.hosts ?? []).flatMap((host) =>
    listHistograms(host).map(({ from, to }) => {
      const cells = host.keys.slice(from, to).map((key, i) => ({
        part: parsePartKey(key)?.part ?? key,
        timestamps: Float64Array.of(0),
        values: Float64Array.of(host.values[from + i] as number),
      }));
      const anchor = cells.pop() as (typeof cells)[number];
      const head = [anchor.part, host.timesMs[from]];
      if (host.isStaleAt(from)) return [...head, 'stale'];
      const joined = joinParts(anchor, cells).histograms?.[0];
      if (joined === undefined) throw new Error('a sample is torn');
      const { schema, count, sum, zeroThreshold, zeroCount, resetHint, negative, positive } = joined;
      const sides = [negative, positive].map((side) => [Array.from(side.indexes), Array.from(side.counts)]);
      return [...head, schema, count, sum, zeroThreshold, zeroCount, resetHint === 'gauge', sides];
    }),
  );
}

/** Returns the outcome of a body for its floats. */
function floatsOf(decode: () => SampleRequest): unknown {
  try {
    const decoded = decode();
    expect(samplesOf(decoded)).toHaveLength(decoded.histograms?.count ?? 0);
    return [rowsOf(decoded), decoded.invalid?.count, decoded.invalid?.first.message];
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

function fuzz(
  Decoder: typeof WriteDecoder,
  parameters: Pick<fc.Parameters, 'seed' | 'numRuns' | 'endOnFailure'>,
): Promise<void> {
  const decoder = new Decoder(new FakeClock());
  const property = fc.property(request, edits, ([version, all], changes) => {
    const series = all.map((histograms, i) => ({
      labels: [['__name__', `m${i}`] as const],
      samples: [[1_000, i] as const],
      extra: Buffer.concat(histograms.map((one) => encodeHistogram(version, one))),
    }));
    const bytes = encodeRequest(version, series);
    const expected = all.flatMap((histograms, i) => histograms.map((one) => modelOf(one, `m${i}`)));
    expect(samplesOf(decoder.decode(snappy.compress(bytes), version, LIMITS)), 'wrong samples').toEqual(
      expected,
    );
    for (const [at, byte] of changes) if (bytes.length > 0) bytes[at % bytes.length] = byte;
    const body = snappy.compress(bytes);
    const withHistograms = floatsOf(() => decoder.decode(body, version, LIMITS));
    expect(withHistograms, 'wrong floats').toEqual(floatsOf(() => decoder.decode(body, version)));
  });
  return fc.assert(property, {
    ...parameters,
    noDefaultPlugins: true,
    plugins: [fc.defaultReporter({ includeErrorInReport: true })],
  });
}

test('valid histograms match the model; corrupt ones are whole or absent, and affect no float', async () => {
  await expect(fuzz(WriteDecoder, { numRuns: caseCount(1_000) })).resolves.toBeUndefined();
});

test.each([
  ['read-histogram.ts', '-(value + 1) / 2', '-(value - 1) / 2', 'wrong samples'],
  ['read-histogram.ts', '&& isStaleAt(reader.view, at)', '', 'wrong samples'],
  ['check-histogram.ts', 'next += offset;', 'next = offset;', /wrong samples|torn/],
  ['histogram-fields.ts', 'if (this.#to === 0) this.#from = from;', 'this.#from = from;', 'wrong samples'],
])('the fuzzer finds a bug in %s at %s', { tags: ['full'] }, async (file, from, to, violation) => {
  const planted = await importWithBug<typeof import('./index.ts')>(new URL('.', import.meta.url), [
    file,
    from,
    to,
  ]);
  const parameters = { seed: 1, numRuns: caseCount(5_000), endOnFailure: true };
  await expect(fuzz(planted.WriteDecoder, parameters)).rejects.toThrow(violation);
});
