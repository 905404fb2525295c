/**
 * The series that a script has loaded. It notices when a query reads data of a feature that we do not have.
 */
import type { Histogram } from '../src/histogram/histogram.ts';
import { keyOf } from '../src/labels.ts';
import { MemorySource } from '../src/memory-source.ts';
import type { Labels, SelectRequest, Series, SeriesSource } from '../src/series-source.ts';
import { convertClassicHistograms } from './classic-histograms.ts';
import type { Command } from './test-script.ts';

export const EXPERIMENTAL = 'experimental features';

/** Thrown through the evaluator, to skip the case. */
export class UnsupportedFeature extends Error {}

/** Returns a series as a store gives it back. */
export type RoundTrip = (series: Series) => Series;

interface Loaded {
  readonly labels: Labels;
  readonly samples: Map<number, number | 'stale' | Histogram>;
  hasStartTimes: boolean;
}

export class ScriptStorage implements SeriesSource {
  readonly #loaded = new Map<string, Loaded>();
  #source: MemorySource | undefined;

  constructor(private readonly roundTrip: RoundTrip = (series) => series) {}

  load({ stepMs, series, withNativeHistograms }: Extract<Command, { kind: 'load' }>): void {
    this.#source = undefined;
    const converted = withNativeHistograms ? convertClassicHistograms(series) : [];
    for (const { labels, points, isStartTimes } of [...series, ...converted]) {
      const loaded = this.#seriesOf(labels);
      loaded.hasStartTimes ||= isStartTimes;
      for (const [i, point] of points.entries())
        if (point !== undefined) loaded.samples.set(i * stepMs, point);
    }
  }

  async *select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    this.#source ??= this.#buildSource();
    for await (const batch of this.#source.select(request)) {
      for (const { labels } of batch)
        if (this.#seriesOf(labels).hasStartTimes || '__type__' in labels || '__unit__' in labels)
          throw new UnsupportedFeature(EXPERIMENTAL);
      // Only the requested range, and one series per batch, as a real source may do.
      for (const series of batch) yield [narrowed(this.roundTrip(series), request)];
    }
  }

  #buildSource(): MemorySource {
    const source = new MemorySource();
    for (const { labels, samples } of this.#loaded.values())
      source.add(
        labels,
        [...samples].sort(([a], [b]) => a - b),
      );
    return source;
  }

  #seriesOf(labels: Labels): Loaded {
    const loaded = this.#loaded.get(keyOf(labels)) ?? { labels, samples: new Map(), hasStartTimes: false };
    this.#loaded.set(keyOf(labels), loaded);
    return loaded;
  }
}

/**
 * A requested histogram keeps its predecessor. The scripts expect reset hints that Prometheus derives from
 * the previous sample of a chunk, even if that sample lies outside the range.
 */
function narrowed(
  { labels, timestamps, values, stale, histograms }: Series,
  { startMs, endMs, steps }: SelectRequest,
): Series {
  const isRequested = (i: number): boolean => {
    const timeMs = timestamps[i] as number;
    return (
      timeMs >= startMs &&
      timeMs <= endMs &&
      (steps === undefined || (endMs - timeMs) % steps.everyMs < steps.widthMs)
    );
  };
  const isNeeded = (_: unknown, i: number): boolean =>
    isRequested(i) || (histograms?.[i + 1] !== undefined && isRequested(i + 1));
  return {
    labels,
    timestamps: timestamps.filter(isNeeded),
    values: values.filter(isNeeded),
    stale: stale?.filter(isNeeded),
    histograms: histograms?.filter(isNeeded),
  };
}
