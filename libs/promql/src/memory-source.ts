/** A source over series in memory, for tests and small programs. */
import type { Histogram } from './histogram/histogram.ts';
import { NO_LABELS, withLabels } from './labels.ts';
import { compileMatcher } from './matcher.ts';
import type { Labels, SelectRequest, Series, SeriesSource } from './series-source.ts';

export class MemorySource implements SeriesSource {
  readonly #series: Series[] = [];

  /**
   * Adds a series whose labels differ from the labels of all earlier series.
   * @param samples pairs of Unix milliseconds, ascending, and a float, a native histogram, or `'stale'` for a
   *   staleness marker.
   */
  add(
    labels: Labels,
    samples: readonly (readonly [timeMs: number, value: number | Histogram | 'stale'])[],
  ): this {
    const series: Series = {
      labels: withLabels(NO_LABELS, Object.entries(labels)),
      timestamps: Float64Array.from(samples, ([timeMs]) => timeMs),
      values: Float64Array.from(samples, ([, value]) =>
        typeof value === 'object' ? value.count : Number(value),
      ),
      stale: Uint8Array.from(samples, ([, value]) => Number(value === 'stale')),
    };
    const histograms = samples.map(([, value]) => (typeof value === 'object' ? value : undefined));
    this.#series.push(histograms.some((one) => one !== undefined) ? { ...series, histograms } : series);
    return this;
  }

  async *select({ matchers }: SelectRequest): AsyncGenerator<readonly Series[]> {
    const tests = matchers.map((matcher) => ({ name: matcher.name, test: compileMatcher(matcher) }));
    yield this.#series.filter(({ labels }) => tests.every(({ name, test }) => test(labels[name] ?? '')));
  }
}
