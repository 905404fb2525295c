/**
 * Collects the histograms of one request. Every input format uses it. They are kept apart from the floats,
 * which are therefore limited, stored and counted as if the request had no histograms.
 */
import { Fault } from '@ringwatch/kernel';
import { metricName, preview } from '@ringwatch/metrics';
import {
  CUSTOM_SCHEMA,
  reduceResolution,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import { SampleBatch } from '../sample-batch.ts';
import { SAMPLE_KEY_BYTES_MAX, type RequestHistograms } from '../sample-request.ts';
import { FIXED_CELLS, isPartKey, PART_CHARS_MAX, reservedLabelFault, SAMPLE_CHARS_MAX } from './parts.ts';
import { splitHistogram } from './split-histogram.ts';

export interface HistogramLimits {
  /** The finest schema that is stored. */
  readonly schemaMax: number;
  /** The most buckets of one sample. Empty exponential buckets do not count. */
  readonly bucketsMax: number;
}

export const DEFAULT_HISTOGRAM_LIMITS: HistogramLimits = { schemaMax: 3, bucketsMax: 160 };

/** Bounds the memory of a request. OpenTelemetry's batch of 8,192 points fits with 160 buckets each. */
const REQUEST_MAX = { samples: 500_000, cells: 1_500_000, chars: 256 * 1024 * 1024 };

export class HistogramWriter {
  readonly #batch = new SampleBatch();
  #count = 0;
  #reduced = 0;
  #cells = 0;
  #chars = 0;
  #invalid: { count: number; readonly first: Fault } | undefined;
  #invalidMetric: string | undefined;

  constructor(private readonly limits: HistogramLimits) {}

  /**
   * Reduces a sample to the limits, and adds its cells. A sample that does not fit is refused.
   * @param key the canonical key of the histogram.
   * @param histogram a valid histogram, whose schema may be above 8.
   */
  add(hostId: string, key: string, timeMs: number, histogram: Histogram): void {
    const fitted = fitHistogram(histogram, this.limits);
    const buckets = countBuckets(fitted);
    if (buckets > this.limits.bucketsMax) return this.refuse(key, () => tooManyBuckets(buckets, this.limits));
    if (!this.#reserve(key, buckets + FIXED_CELLS)) return;
    splitHistogram(this.#batch.of(hostId), key, timeMs, fitted);
    if (fitted !== histogram) this.#reduced++;
  }

  /** Adds the staleness marker of a histogram's series. */
  addStale(hostId: string, key: string, timeMs: number): void {
    if (this.#reserve(key, 1)) this.#batch.of(hostId).add(key, timeMs, Number.NaN, true);
  }

  /** Counts a sample that is not stored. `createFault` is called only for the first one. */
  refuse(key: string, createFault: () => Fault): void {
    if (this.#invalid === undefined) {
      const { code, detail, reason } = createFault();
      const first = new Fault(code, `series ${preview(key, 300)}: ${detail}`, { reason });
      this.#invalid = { count: 0, first };
      this.#invalidMetric = metricName(key);
    }
    this.#invalid.count++;
  }

  /** Counts the samples of a series that has no valid key. */
  refuseSeries(count: number, fault: Fault): void {
    this.#invalid ??= { count: 0, first: fault };
    this.#invalid.count += count;
  }

  /** Refuses a sample beyond the limit of a request, which the caller then need not decode. */
  refuseIfFull(key: string): boolean {
    const isFull = this.#count + (this.#invalid?.count ?? 0) >= REQUEST_MAX.samples;
    if (isFull) this.refuse(key, requestTooLarge);
    return isFull;
  }

  /** Returns the value of `SampleRequest.histograms`, which is undefined if the request has none. */
  finish(): RequestHistograms | undefined {
    if (this.#count === 0 && this.#invalid === undefined) return undefined;
    return {
      batch: this.#batch,
      count: this.#count,
      reduced: this.#reduced,
      invalid: this.#invalid,
      invalidMetric: this.#invalidMetric,
    };
  }

  /** Counts a sample if it fits the limits on sizes, and otherwise refuses it. */
  #reserve(key: string, cells: number): boolean {
    const chars = cells * (key.length + PART_CHARS_MAX);
    const refusal = this.#findRefusal(key, cells, chars);
    if (refusal !== undefined) {
      this.refuse(key, refusal);
      return false;
    }
    this.#cells += cells;
    this.#chars += chars;
    this.#count++;
    return true;
  }

  #findRefusal(key: string, cells: number, chars: number): (() => Fault) | undefined {
    if (isPartKey(key)) return reservedLabelFault;
    if (chars > SAMPLE_CHARS_MAX || !leavesRoomForPart(key)) return () => keysTooLong(key, cells);
    const fits = this.#cells + cells <= REQUEST_MAX.cells && this.#chars + chars <= REQUEST_MAX.chars;
    return fits ? undefined : requestTooLarge;
  }
}

/** Lowers the resolution until the histogram is within the limits, or cannot be reduced further. */
export function fitHistogram(histogram: Histogram, { schemaMax, bucketsMax }: HistogramLimits): Histogram {
  if (histogram.schema === CUSTOM_SCHEMA) return histogram;
  let fitted = reduceResolution(histogram, Math.min(histogram.schema, schemaMax));
  while (fitted.schema > SCHEMA_MIN && countBuckets(fitted) > bucketsMax)
    fitted = reduceResolution(fitted, fitted.schema - 1);
  return fitted;
}

function countBuckets({ schema, customBounds = [], positive, negative }: Histogram): number {
  return schema === CUSTOM_SCHEMA ? customBounds.length + 1 : countFilled(positive) + countFilled(negative);
}

function countFilled({ counts }: Buckets): number {
  let filled = 0;
  for (let i = 0; i < counts.length; i++) if (counts[i] !== 0) filled++;
  return filled;
}

function leavesRoomForPart(key: string): boolean {
  const bytesMax = SAMPLE_KEY_BYTES_MAX - PART_CHARS_MAX;
  return key.length * 3 <= bytesMax || Buffer.byteLength(key) <= bytesMax;
}

function tooManyBuckets(buckets: number, { bucketsMax }: HistogramLimits): Fault {
  const problem = `the histogram has ${buckets} buckets that cannot be merged; the limit is ${bucketsMax}`;
  return tooLarge(`${problem}; send fewer buckets, or raise the setting histogramBucketsMax`);
}

function keysTooLong(key: string, cells: number): Fault {
  const chars = key.length + PART_CHARS_MAX;
  const problem = `the histogram needs ${cells} series with keys of up to ${chars} characters`;
  const limits = `${SAMPLE_KEY_BYTES_MAX} bytes each and ${SAMPLE_CHARS_MAX} characters in all`;
  return tooLarge(`${problem}; the limits are ${limits}; drop or shorten a label`);
}

function tooLarge(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'histogram_too_large' });
}

function requestTooLarge(): Fault {
  const { samples, cells, chars } = REQUEST_MAX;
  const limits = `${samples} samples, ${cells} stored values or ${chars} characters of series keys`;
  const detail = `the histograms of the request exceed ${limits}; send smaller requests`;
  return new Fault('invalid_argument', detail, { reason: 'too_many_samples' });
}
