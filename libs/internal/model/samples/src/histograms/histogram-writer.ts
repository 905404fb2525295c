/** Adds the histograms of one request to its batch. Every input format uses it. */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics/internal';
import {
  CUSTOM_SCHEMA,
  reduceResolution,
  SCHEMA_MIN,
  type Buckets,
  type Histogram,
} from '@ringwatch/promql/internal/histograms';
import type { HostSamples } from '../sample-batch.ts';
import type { RequestBudget } from '../sample-request.ts';
import { splitHistogram } from './split-histogram.ts';

export interface HistogramLimits {
  /** The finest schema that is stored. */
  readonly schemaMax: number;
  /** The most buckets of one sample. Empty exponential buckets do not count. */
  readonly bucketsMax: number;
}

export const DEFAULT_HISTOGRAM_LIMITS: HistogramLimits = { schemaMax: 3, bucketsMax: 160 };

export class HistogramWriter {
  /** The samples that were added. */
  count = 0;
  /** Those among them whose resolution was reduced. */
  reduced = 0;

  constructor(
    private readonly limits: HistogramLimits,
    private readonly budget: RequestBudget,
  ) {}

  /**
   * Reduces a sample to the limits, and appends its cells.
   * @param histogram its schema may be above 8, and must not be below -4.
   * @returns the fault of a sample that is refused. Nothing is added then.
   * @throws {Fault} if the request exceeds its budget.
   */
  add(host: HostSamples, key: string, timeMs: number, histogram: Histogram): Fault | undefined {
    const fitted = fitHistogram(histogram, this.limits);
    const buckets = countBuckets(fitted);
    if (buckets > this.limits.bucketsMax) return tooManyBucketsFault(key, buckets, this.limits);
    this.budget.charge(1, key.length);
    splitHistogram(host, key, timeMs, fitted);
    this.count++;
    if (fitted !== histogram) this.reduced++;
    return undefined;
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

function tooManyBucketsFault(key: string, buckets: number, { bucketsMax }: HistogramLimits): Fault {
  const problem = `the histogram has ${buckets} buckets that cannot be merged; the limit is ${bucketsMax}`;
  const remedy = 'send fewer buckets, or raise the setting histogramBucketsMax';
  return new Fault('invalid_argument', `series ${preview(key, 300)}: ${problem}; ${remedy}`, {
    reason: 'histogram_too_large',
  });
}
