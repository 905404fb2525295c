import { formatSeriesKey } from '@ringwatch/metrics';
import { CUSTOM_SCHEMA, NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { describe, expect, it } from 'vitest';
import { HostSamples } from '../sample-batch.ts';
import { fitHistogram } from './histogram-writer.ts';
import { joinParts } from './join-parts.ts';
import { createPartKeys, isPartKey, parsePartKey } from './parts.ts';
import { splitHistogram } from './split-histogram.ts';

const EXPONENTIAL: Histogram = {
  schema: 3,
  count: 10,
  sum: 4.5,
  zeroThreshold: 2 ** -128,
  zeroCount: 1,
  positive: { indexes: [-11, 2, 10], counts: [1, 2, 3] },
  negative: { indexes: [0], counts: [3] },
  resetHint: 'unknown',
};
const CUSTOM: Histogram = {
  schema: CUSTOM_SCHEMA,
  count: 3,
  sum: Number.NaN,
  zeroThreshold: 0,
  zeroCount: 0,
  positive: { indexes: [0, 1, 2, 3], counts: [0, 1, 0, 2] },
  negative: NO_BUCKETS,
  customBounds: [-Infinity, 2, 10],
  resetHint: 'gauge',
};

/** Stores the cells as the stores do: the first value of a timestamp wins. */
function join(host: HostSamples, keeps = (_key: string, _timeMs: number) => true) {
  const cells = new Map<string, Map<number, number>>();
  for (const [i, key] of host.keys.entries()) {
    const own = cells.get(key) ?? new Map<number, number>();
    if (keeps(key, host.timesMs[i]!) && !own.has(host.timesMs[i]!))
      own.set(host.timesMs[i]!, host.values[i]!);
    cells.set(key, own);
  }
  const series = [...cells].map(([key, own]) => ({
    part: parsePartKey(key)?.part ?? '',
    timestamps: Float64Array.from(own.keys()),
    values: Float64Array.from(own.values()),
  }));
  const joined = joinParts(
    series.find(({ part }) => part === '')!,
    series.filter(({ part }) => part !== ''),
  );
  const plain = ({ indexes, counts }: Histogram['positive']) => ({
    indexes: Array.from(indexes),
    counts: Array.from(counts),
  });
  const histograms = joined.histograms?.map(
    (one) => one && { ...one, positive: plain(one.positive), negative: plain(one.negative) },
  );
  return { ...joined, histograms };
}

describe('the keys of parts', () => {
  it.each([
    ['x', {}],
    ['x', { a: '1' }],
    ['x.y', {}],
    ['x', { 区域: '东' }],
    ['x', { a: ',"~part"="sum"', 区域: '~' }],
    ['x', { ',"~part': 'sum' }],
  ])('lead back to the anchor %s %j', (name, labels) => {
    const anchor = formatSeriesKey(name, labels);
    const key = createPartKeys(anchor)('3p-1');
    expect(key).toBe(formatSeriesKey(name, { ...labels, '~part': '3p-1' }));
    expect(parsePartKey(key)).toEqual({ anchor, part: '3p-1' });
    expect(isPartKey(anchor)).toBe(false);
  });
});

describe('splitHistogram and joinParts', () => {
  it('keep a series that alternates floats, schemas and custom bounds', () => {
    const host = new HostSamples('h');
    const coarse = fitHistogram(EXPONENTIAL, { schemaMax: -1, bucketsMax: 160 });
    splitHistogram(host, 'x', 1, EXPONENTIAL);
    host.add('x', 2, 7);
    splitHistogram(host, 'x', 3, CUSTOM);
    splitHistogram(host, 'x', 4, coarse);
    const joined = join(host);
    expect(joined.histograms).toEqual([EXPONENTIAL, undefined, CUSTOM, coarse]);
    expect([...joined.values]).toEqual([10, 7, 3, 10]);
    expect(joined.tornMs).toEqual([]);
  });

  it('omit a sample that lacks any one part', () => {
    const host = new HostSamples('h');
    splitHistogram(host, 'x', 1, EXPONENTIAL);
    splitHistogram(host, 'x', 2, EXPONENTIAL);
    for (const lost of new Set(host.keys.filter(isPartKey))) {
      const joined = join(host, (key, timeMs) => key !== lost || timeMs !== 1);
      expect(joined.tornMs).toEqual([1]);
      expect(joined.histograms).toEqual([EXPONENTIAL]);
    }
  });

  it('omit a sample to which a conflicting write has added buckets', () => {
    const host = new HostSamples('h');
    splitHistogram(host, 'x', 1, EXPONENTIAL);
    splitHistogram(host, 'x', 1, { ...EXPONENTIAL, schema: 2 });
    expect(join(host).tornMs).toEqual([1]);
  });
});

describe('fitHistogram', () => {
  it('lowers the schema until the buckets fit, and keeps every observation', () => {
    const fitted = fitHistogram(EXPONENTIAL, { schemaMax: 3, bucketsMax: 3 });
    expect(fitted.schema).toBe(-1);
    expect(fitted.positive).toEqual({ indexes: [0, 1], counts: [1, 5] });
  });
});
