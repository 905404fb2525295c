/**
 * Adds up the deltas of one request that share a series and a millisecond, of which a store would keep only
 * the first. A value takes precedence over a staleness marker. Nothing is kept between requests, so a retry
 * writes the same samples at any broker.
 */
import { addHistograms, type Histogram } from '@ringwatch/promql/internal/histograms';
import { fitHistogram, type HistogramLimits, type HostSamples } from '@ringwatch/samples';

export class FloatDeltas {
  /** By timestamp and key, the position of each sample in its host. */
  readonly #positions = new Map<string, number>();

  /** @returns the position of the sample in `host`. */
  add(host: HostSamples, key: string, timeMs: number, value: number, isStale: boolean): number {
    const id = `${timeMs} ${key}`;
    const position = this.#positions.get(id);
    if (position === undefined) {
      this.#positions.set(id, host.size);
      host.add(key, timeMs, value, isStale);
      return host.size - 1;
    }
    if (isStale) return position;
    const earlier = host.isStaleAt(position) ? 0 : (host.values[position] as number);
    host.stale?.delete(position);
    host.values[position] = earlier + value;
    return position;
  }
}

export interface HistogramSample {
  readonly hostId: string;
  readonly key: string;
  readonly timeMs: number;
  /** Undefined for a staleness marker. */
  readonly histogram: Histogram | undefined;
}

export class HistogramDeltas {
  readonly #samples = new Map<string, HistogramSample>();

  constructor(private readonly limits: HistogramLimits) {}

  add(sample: HistogramSample): void {
    const id = `${sample.timeMs} ${sample.key}`;
    const earlier = this.#samples.get(id)?.histogram;
    if (earlier === undefined) this.#samples.set(id, sample);
    else if (sample.histogram !== undefined) {
      // Reducing both terms bounds the work of each addition.
      const { limits } = this;
      const histogram = addHistograms(fitHistogram(earlier, limits), fitHistogram(sample.histogram, limits));
      this.#samples.set(id, { ...sample, histogram });
    }
  }

  list(): Iterable<HistogramSample> {
    return this.#samples.values();
  }
}
