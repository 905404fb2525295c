/** Native histograms of latencies, as a client library keeps them, and their form in remote write 1.0. */
import type { Labels } from '@ringwatch/metrics';
import { field, labelFields, toSnappyBlock, varint } from './remote-write.ts';

const ZERO_THRESHOLD = 2 ** -128;
const STALE_MARKER = Buffer.from('020000000000f07f', 'hex');
/** The fields of the message `Histogram`. */
const FIELD = {
  count: 1,
  floatCount: 2,
  sum: 3,
  schema: 4,
  zeroThreshold: 5,
  zeroCount: 6,
  floatZeroCount: 7,
  negative: 8,
  positive: 11,
  resetHint: 14,
  time: 15,
  customBounds: 16,
};
const GAUGE_HINT = 3;

/** Consecutive buckets. */
export interface BucketRun {
  readonly firstIndex: number;
  readonly counts: readonly number[];
}

/** One sample of any kind of histogram. Its counts may be fractions. */
export interface PlainHistogram {
  readonly timeMs: number;
  /** -53 with `customBounds`. */
  readonly schema: number;
  readonly sum: number;
  readonly positive: BucketRun;
  readonly negative?: BucketRun;
  readonly zero?: { readonly threshold: number; readonly count: number };
  readonly customBounds?: readonly number[];
  readonly isGauge?: boolean;
}

export class CumulativeHistogram {
  #count = 0;
  #sum = 0;
  #zeroCount = 0;
  #positive = new Map<number, number>();
  #negative = new Map<number, number>();
  #schema: number;

  constructor(schema: number) {
    this.#schema = schema;
  }

  get buckets(): number {
    return this.#positive.size + this.#negative.size;
  }

  observe(value: number, times = 1): void {
    this.#count += times;
    this.#sum += value * times;
    if (value === 0) {
      this.#zeroCount += times;
      return;
    }
    const index = Math.ceil(Math.log2(Math.abs(value)) * 2 ** this.#schema);
    addTo(value > 0 ? this.#positive : this.#negative, index, times);
  }

  halveResolution(): void {
    this.#schema--;
    this.#positive = mergePairs(this.#positive);
    this.#negative = mergePairs(this.#negative);
  }

  /** Returns the field `histograms` of a `TimeSeries`. */
  encode(timeMs: number): Buffer {
    return field(
      4,
      integerField(FIELD.count, this.#count),
      doubleField(FIELD.sum, this.#sum),
      integerField(FIELD.schema, zigzag(this.#schema)),
      doubleField(FIELD.zeroThreshold, ZERO_THRESHOLD),
      integerField(FIELD.zeroCount, this.#zeroCount),
      bucketFields(FIELD.negative, this.#negative),
      bucketFields(FIELD.positive, this.#positive),
      integerField(FIELD.time, timeMs),
    );
  }
}

export function countObservations({ positive, negative, zero }: PlainHistogram): number {
  const counts = [...positive.counts, ...(negative?.counts ?? [])];
  return counts.reduce((sum, count) => sum + count, zero?.count ?? 0);
}

/** Returns the field `histograms` of a `TimeSeries`, with float counts. */
export function encodeHistogram(histogram: PlainHistogram): Buffer {
  const { timeMs, schema, sum, positive, negative, zero, customBounds, isGauge = false } = histogram;
  return field(
    4,
    doubleField(FIELD.floatCount, countObservations(histogram)),
    doubleField(FIELD.sum, sum),
    integerField(FIELD.schema, zigzag(schema)),
    doubleField(FIELD.zeroThreshold, zero?.threshold ?? 0),
    doubleField(FIELD.floatZeroCount, zero?.count ?? 0),
    ...(negative === undefined ? [] : runFields(FIELD.negative, negative)),
    ...runFields(FIELD.positive, positive),
    integerField(FIELD.resetHint, isGauge ? GAUGE_HINT : 0),
    integerField(FIELD.time, timeMs),
    ...(customBounds === undefined ? [] : [packedDoubles(FIELD.customBounds, customBounds)]),
  );
}

/** Returns a histogram that marks its series as stale. */
export function encodeStaleHistogram(timeMs: number): Buffer {
  const sum = Buffer.concat([varint((FIELD.sum << 3) | 1), STALE_MARKER]);
  return field(4, integerField(FIELD.count, 0), sum, integerField(FIELD.time, timeMs));
}

export function encodeHistogramRequest(
  series: readonly { readonly labels: Labels; readonly samples: readonly Buffer[] }[],
): Buffer<ArrayBuffer> {
  return toSnappyBlock(
    Buffer.concat(series.map(({ labels, samples }) => field(1, labelFields(labels), ...samples))),
  );
}

/** Returns a log-normal value around `median`. @param random returns values in [0, 1). */
export function drawLatency(random: () => number, median: number, sigma: number): number {
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  return median * Math.exp(sigma * normal);
}

function addTo(buckets: Map<number, number>, index: number, count: number): void {
  buckets.set(index, (buckets.get(index) ?? 0) + count);
}

function mergePairs(buckets: ReadonlyMap<number, number>): Map<number, number> {
  const merged = new Map<number, number>();
  for (const [index, count] of buckets) addTo(merged, Math.ceil(index / 2), count);
  return merged;
}

/** The spans have the field `number`, and the packed deltas the next one. */
function bucketFields(number: number, buckets: ReadonlyMap<number, number>): Buffer {
  const spans: { offset: number; length: number }[] = [];
  const deltas: Buffer[] = [];
  let nextIndex = 0;
  let previous = 0;
  for (const [index, count] of [...buckets].sort(([a], [b]) => a - b)) {
    const last = spans.at(-1);
    if (last !== undefined && index === nextIndex) last.length++;
    else spans.push({ offset: index - nextIndex, length: 1 });
    deltas.push(varint(zigzag(count - previous)));
    nextIndex = index + 1;
    previous = count;
  }
  const spanFields = spans.map(({ offset, length }) =>
    field(number, integerField(1, zigzag(offset)), integerField(2, length)),
  );
  return Buffer.concat([...spanFields, field(number + 1, ...deltas)]);
}

/** The span has the field `number`, and the packed float counts the second field after it. */
function runFields(number: number, { firstIndex, counts }: BucketRun): Buffer[] {
  const span = field(number, integerField(1, zigzag(firstIndex)), integerField(2, counts.length));
  return [span, packedDoubles(number + 2, counts)];
}

function packedDoubles(number: number, values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(values.length * 8);
  for (const [i, value] of values.entries()) bytes.writeDoubleLE(value, i * 8);
  return field(number, bytes);
}

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

function integerField(number: number, value: number): Buffer {
  return Buffer.concat([varint(number << 3), varint(value)]);
}

function doubleField(number: number, value: number): Buffer {
  const bytes = Buffer.alloc(9, (number << 3) | 1);
  bytes.writeDoubleLE(value, 1);
  return bytes;
}
