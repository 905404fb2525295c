/** The result of decoding one request of any input format. */
import { Fault } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import type { MetricMetadata } from './metric-metadata.ts';
import type { SampleBatch } from './sample-batch.ts';

export interface SampleRequest {
  /** Samples with well-formed keys. Their hosts, sizes and timestamps are not checked yet. */
  readonly batch: SampleBatch;
  readonly metadata: readonly MetricMetadata[];
  /**
   * The samples of malformed series, and the fault of the first such series. `arrival` is the number of valid
   * samples before that series; the default is 0.
   */
  readonly invalid: { readonly count: number; readonly first: Fault; readonly arrival?: number } | undefined;
  /** The number of exemplars, which are not stored. Default: 0. */
  readonly exemplars?: number;
  /** Called for refused samples of `batch`. `position` is their start in the host, or 0 if unknown. */
  readonly onRefused?: (hostId: string, position: number, count: number, faultOf?: () => Fault) => void;
  /** The native histograms, from `HistogramWriter.finish`. The other fields cover only floats. */
  readonly histograms?: RequestHistograms | undefined;
  /** True if a key of `batch` has the label of histogram parts. Decoders check each new key. */
  readonly hasParts?: boolean | undefined;
}

/** The counts are of histogram samples, not of their cells. */
export interface RequestHistograms {
  /** Whole samples: the cells of each are consecutive, and end with its anchor. */
  readonly batch: SampleBatch;
  /** The samples in `batch`. */
  readonly count: number;
  /** The samples whose resolution was reduced. */
  readonly reduced: number;
  /** The samples that were refused before the write, and the fault of the first. */
  readonly invalid: { readonly count: number; readonly first: Fault } | undefined;
  /** The metric of that first sample, if it is known. */
  readonly invalidMetric?: string | undefined;
}

/** The limit on a canonical series key, in bytes of UTF-8. */
export const SAMPLE_KEY_BYTES_MAX = 32 * 1024;
const REQUEST_SAMPLES_MAX = 500_000;
const REQUEST_KEY_BYTES_MAX = 64 * 1024 * 1024;

/** @param key the key, or its beginning. */
export function keyTooLongFault(key: string): Fault {
  const problem = `the name and labels exceed ${SAMPLE_KEY_BYTES_MAX} bytes; drop or shorten a label`;
  return new Fault('invalid_argument', `series ${preview(key)}: ${problem}`, {
    reason: 'series_key_too_long',
  });
}

/** Bounds the memory of a decoded request, which can be many times larger than its body. */
export class RequestBudget {
  #samples = 0;
  #keyBytes = 0;

  /** @throws {Fault} `invalid_argument` / `too_many_samples`. */
  charge(samples: number, keyBytes: number): void {
    this.#samples += samples;
    this.#keyBytes += keyBytes;
    if (this.#samples <= REQUEST_SAMPLES_MAX && this.#keyBytes <= REQUEST_KEY_BYTES_MAX) return;
    const limits = `${REQUEST_SAMPLES_MAX} samples or ${REQUEST_KEY_BYTES_MAX} bytes of series keys`;
    throw new Fault('invalid_argument', `the request has more than ${limits}; send smaller requests`, {
      reason: 'too_many_samples',
    });
  }
}
