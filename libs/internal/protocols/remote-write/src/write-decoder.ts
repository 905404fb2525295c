import type { Clock } from '@ringwatch/kernel';
import {
  DEFAULT_HISTOGRAM_LIMITS,
  HistogramWriter,
  type FindKey,
  type HistogramLimits,
  type SampleRequest,
} from '@ringwatch/samples';
import { Fingerprint } from './fingerprint.ts';
import { HistogramFields } from './histogram-fields.ts';
import { LabelSpans } from './label-spans.ts';
import { ProtoReader } from './proto-reader.ts';
import { readV1 } from './read-v1.ts';
import { readV2 } from './read-v2.ts';
import { RequestBuilder } from './request-builder.ts';
import { limitCacheTo, SeriesCache } from './series-cache.ts';
import { uncompress } from './snappy.ts';
import type { WriteVersion } from './write-protocol.ts';

/** The limit on a body after decompression. Prometheus' receiver has the same. */
const INFLATED_BYTES_MAX = 32 * 1024 * 1024;
/** Requests up to this size reuse one buffer. */
const SCRATCH_BYTES = 2 * 1024 * 1024;
/** Twice the longest useful scrape interval. */
const SWEEP_MS = 10 * 60_000;

/** Decodes remote_write requests. An instance holds buffers and a cache, so create one and reuse it. */
export class WriteDecoder {
  /** The operating system provides its pages at their first use. */
  readonly #scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  readonly #labels = new LabelSpans();
  readonly #fingerprint = new Fingerprint();
  readonly #cache: SeriesCache;
  #sweptMs: number;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    seriesBudgetBytes = Infinity,
    findKey?: FindKey,
  ) {
    this.#cache = new SeriesCache(limitCacheTo(seriesBudgetBytes), findKey);
    this.#sweptMs = clock.monotonicMs();
  }

  /**
   * Returns the valid series of a snappy-compressed body. Malformed protobuf and invalid labels are reported
   * in `invalid`.
   * @throws {Fault} `invalid_argument`: `body_too_large`, `malformed_snappy`, `too_many_samples`.
   */
  decode(
    body: Uint8Array,
    version: WriteVersion,
    histogramLimits: HistogramLimits = DEFAULT_HISTOGRAM_LIMITS,
  ): SampleRequest {
    if (this.clock.monotonicMs() - this.#sweptMs >= SWEEP_MS) {
      this.#cache.sweep();
      this.#sweptMs = this.clock.monotonicMs();
    }
    const reader = new ProtoReader(uncompress(body, INFLATED_BYTES_MAX, this.#scratch));
    const histograms = new HistogramFields(reader.bytes, new HistogramWriter(histogramLimits));
    const builder = new RequestBuilder(reader, this.#labels, this.#fingerprint, this.#cache, histograms);
    if (version === 1) readV1(builder);
    else readV2(builder);
    return builder.finish();
  }
}
