/** An encoder of `Histogram` messages that shares no code with the decoder. */
import type { SampleRequest } from '@ringwatch/samples';
import { field, integer, rowsOf, varint, type Row } from './write-requests.suite.ts';

export interface TestBuckets {
  readonly spans: readonly (readonly [offset: number, length: number])[];
  /** The observations in each bucket. */
  readonly counts: readonly number[];
}

export interface TestHistogram {
  readonly timeMs?: number;
  readonly isFloat?: boolean;
  readonly isUnpacked?: boolean;
  readonly schema?: number;
  /** Default: the total of the buckets. */
  readonly count?: number;
  readonly sum?: number | 'stale';
  readonly zeroThreshold?: number;
  readonly zeroCount?: number;
  readonly negative?: TestBuckets;
  readonly positive?: TestBuckets;
  readonly hint?: number;
  readonly bounds?: readonly number[];
}

const NONE: TestBuckets = { spans: [], counts: [] };

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

function double(value: number | 'stale'): Buffer {
  const bytes = Buffer.from('020000000000f07f', 'hex');
  if (value !== 'stale') bytes.writeDoubleLE(value);
  return bytes;
}

function doubleField(number: number, value: number | 'stale'): Buffer {
  return Buffer.concat([varint(number * 8 + 1), double(value)]);
}

export function totalOf({ zeroCount = 0, negative = NONE, positive = NONE }: TestHistogram): number {
  return [...negative.counts, ...positive.counts].reduce((sum, count) => sum + count, zeroCount);
}

/** Returns the field of a series. */
export function encodeHistogram(version: 1 | 2, histogram: TestHistogram): Buffer {
  const { isFloat = false, isUnpacked = false, count = totalOf(histogram), zeroCount = 0 } = histogram;
  const list = (number: number, wireType: number, items: readonly Buffer[]): Buffer[] =>
    isUnpacked || items.length === 0
      ? items.flatMap((item) => [varint(number * 8 + wireType), item])
      : [field(number, Buffer.concat(items))];
  const side = (first: number, { spans, counts } = NONE): Buffer[] => [
    ...spans.map(([offset, length]) => field(first, integer(1, zigzag(offset)), integer(2, length))),
    ...(isFloat
      ? list(first + 2, 1, counts.map(double))
      : list(
          first + 1,
          0,
          counts.map((one, i) => varint(zigzag(one - (counts[i - 1] ?? 0)))),
        )),
  ];
  return field(
    version === 1 ? 4 : 3,
    isFloat ? doubleField(2, count) : integer(1, count),
    doubleField(3, histogram.sum ?? 0),
    integer(4, zigzag(histogram.schema ?? 0)),
    doubleField(5, histogram.zeroThreshold ?? 0),
    isFloat ? doubleField(7, zeroCount) : integer(6, zeroCount),
    ...side(8, histogram.negative),
    ...side(11, histogram.positive),
    integer(14, histogram.hint ?? 0),
    integer(15, histogram.timeMs ?? 1_000),
    ...list(16, 1, (histogram.bounds ?? []).map(double)),
  );
}

export function cellsOf(request: SampleRequest): Row[] {
  return request.histograms === undefined ? [] : rowsOf({ ...request, batch: request.histograms.batch });
}
