import { FakeClock } from '@ringwatch/kernel/fake';
import { DEFAULT_HISTOGRAM_LIMITS, parsePartKey } from '@ringwatch/samples';
import { describe, expect, test } from 'vitest';
import {
  cellsOf,
  encodeHistogram,
  type TestBuckets,
  type TestHistogram,
} from './histogram-requests.suite.ts';
import { WriteDecoder } from './write-decoder.ts';
import { writeFaultOf, writtenHeaders } from './write-protocol.ts';
import { encodeRequest, field, rowsOf, snappy, type TestSeries } from './write-requests.suite.ts';

const decoder = new WriteDecoder(new FakeClock());
const ONE: TestBuckets = { spans: [[0, 1]], counts: [1] };
const filled = (length: number): TestBuckets => ({
  spans: [[1, length]],
  counts: Array.from({ length }, () => 1),
});

describe.each([1, 2] as const)('version %i', (version) => {
  const decode = (...all: TestSeries[]) =>
    decoder.decode(snappy.compress(encodeRequest(version, all)), version, DEFAULT_HISTOGRAM_LIMITS);
  /** The series has one float too. */
  const sendFields = (fields: Buffer[], ...labels: [string, string][]) =>
    decode({ labels: [['__name__', 'm'], ...labels], samples: [[1, 1]], extra: Buffer.concat(fields) });
  const send = (...all: TestHistogram[]) => sendFields(all.map((one) => encodeHistogram(version, one)));
  const partsOf = (histogram: TestHistogram) =>
    cellsOf(send(histogram)).map(([, key, , value]) => `${parsePartKey(key)?.part ?? key} ${value}`);

  test.each([false, true])('spans become buckets (float: %s)', (isFloat) => {
    const positive: TestBuckets = {
      spans: [
        [-1, 2],
        [3, 1],
      ],
      counts: [5, 0, 2],
    };
    const histogram = {
      isFloat,
      schema: 2,
      sum: 1.5,
      zeroThreshold: 0.5,
      zeroCount: 3,
      negative: ONE,
      positive,
    };
    expect(partsOf(histogram)).toEqual([
      '2n0 1',
      '2p-1 5',
      '2p4 2',
      'zero:0.5 3',
      'sum 1.5',
      'layout 1346',
      'm 11',
    ]);
  });

  test('a gauge histogram with custom bounds keeps its empty buckets', () => {
    const histogram = { schema: -53, hint: 3, bounds: [0.5, 1], positive: filled(1) };
    expect(partsOf(histogram)).toEqual([
      'le:0.5 0',
      'le:1 1',
      'le:Infinity 0',
      'sum 0',
      'layout 1163',
      'm 1',
    ]);
  });

  test('a stale sum marks only the anchor, and another NaN is a value', () => {
    expect(partsOf({ sum: 'stale', count: 7 })).toEqual(['m stale']);
    expect(partsOf({ sum: Number.NaN, count: 7 })).toEqual(['sum NaN', 'layout 320', 'm 7']);
  });

  test('a schema above the limit, and too many buckets, are reduced and counted', () => {
    expect(partsOf({ schema: 20, positive: filled(3) })[0]).toBe('3p1 3');
    expect(partsOf({ schema: 3, positive: filled(161) })[0]).toBe('2p1 2');
    const { histograms } = send({ schema: 4 }, { schema: 3, positive: filled(160) });
    expect(histograms).toMatchObject({ count: 2, reduced: 1 });
  });

  test.each<[TestHistogram, string]>([
    [{ schema: -5 }, 'the schema -5'],
    [{ schema: 53 }, 'the schema 53'],
    [{ positive: { spans: [[0, 2]], counts: [1] } }, 'positive side, the spans have 2 buckets, but 1'],
    [
      {
        negative: {
          spans: [
            [0, 1],
            [-1, 1],
          ],
          counts: [1, 1],
        },
      },
      'negative side, span 2 has the negative offset',
    ],
    [{ positive: { spans: [[2 ** 31 - 1, 2]], counts: [1, 1] } }, 'exceeds the indexes'],
    [{ positive: { spans: [[0, 2]], counts: [2, -1] } }, 'the negative count -1'],
    [{ isFloat: true, count: -1 }, 'the count -1'],
    [{ count: 2, positive: ONE }, 'have 1 observations, but the count is 2'],
    [{ count: 0, sum: Number.NaN, positive: ONE }, 'but the count is 0'],
    [{ bounds: [1] }, 'need the schema -53'],
    [{ schema: -53, zeroCount: 1 }, 'no zero bucket'],
    [{ schema: -53, negative: ONE }, 'no negative side'],
    [{ schema: -53, bounds: [1, 1] }, 'ascend strictly'],
    [{ schema: -53, bounds: [Infinity] }, 'omit +Inf'],
    [{ schema: -53, bounds: [Number.NaN] }, 'and NaN'],
    [{ schema: -53, positive: { spans: [[-1, 1]], counts: [1] } }, 'span 1 has the negative offset'],
    [{ schema: -53, bounds: [1], positive: filled(2) }, 'the spans need 3 buckets'],
    [{ schema: -53, bounds: [...Array.from({ length: 160 }).keys()] }, '161 buckets that cannot be merged'],
  ])('an invalid histogram costs only itself: %j', (histogram, problem) => {
    const request = send(histogram, {});
    expect(request.histograms).toMatchObject({ count: 1, invalid: { count: 1 }, invalidMetric: 'm' });
    expect(request.histograms?.invalid?.first.detail).toContain(problem);
    expect(request.invalid).toBeUndefined();
    expect(rowsOf(request)).toHaveLength(1);
  });

  test('a malformed or huge message costs only itself', () => {
    const number = version === 1 ? 4 : 3;
    const request = sendFields([
      field(number, Buffer.of(0x19, 1)),
      field(number, Buffer.alloc(2 ** 20 + 1)),
      field(number),
    ]);
    expect(request.histograms).toMatchObject({ count: 1, invalid: { count: 2 } });
    expect(rowsOf(request)).toHaveLength(1);
  });

  test('the histograms beyond the limit of a request are refused, and its floats are kept', () => {
    const one = encodeHistogram(version, { positive: filled(96) });
    const request = sendFields(Array.from({ length: 15_010 }, () => one));
    expect(request.histograms).toMatchObject({ count: 15_000, invalid: { count: 10 } });
    expect(request.histograms?.invalid?.first.reason).toBe('too_many_samples');
    expect(rowsOf(request)).toHaveLength(1);
  });

  test('a key that is too long for its parts, or has their label, refuses the histogram', () => {
    const fields = [encodeHistogram(version, {})];
    const long = sendFields(fields, ['a', 'x'.repeat(32_740)]);
    expect(long.histograms?.invalid?.first.reason).toBe('histogram_too_large');
    expect(rowsOf(long)).toHaveLength(1);
    for (let pass = 0; pass < 2; pass++) {
      const reserved = sendFields(fields, ['~part', 'sum']);
      expect(reserved.histograms?.invalid?.first.reason).toBe('series_key_reserved');
      expect(reserved.hasParts).toBe(true);
    }
  });
});

test('only version 2.0 reports refused histograms', () => {
  const body = encodeRequest(2, [
    { labels: [['__name__', 'm']], samples: [], extra: encodeHistogram(2, { count: 1 }) },
  ]);
  const request = decoder.decode(snappy.compress(body), 2, DEFAULT_HISTOGRAM_LIMITS);
  const histograms = { written: 2, refused: 1, firstFault: request.histograms?.invalid?.first };
  const result = { written: 5, refused: 0, histograms };
  expect(writeFaultOf(1, request, result)).toBeUndefined();
  const fault = writeFaultOf(2, request, result);
  expect(fault).toMatchObject({ code: 'invalid_argument', reason: 'histogram_invalid' });
  expect(fault?.detail).toContain('(samples stored: 5, refused: 0; histograms stored: 2, refused: 1)');
  expect(writtenHeaders(5, 2)).toMatchObject({ 'x-prometheus-remote-write-histograms-written': '2' });
});
