/**
 * The series that a script has loaded. It notices when a query reads data of a feature that we do not have.
 */
import { filterLabels, keyOf, withLabels } from '../src/labels.ts';
import { MemorySource } from '../src/memory-source.ts';
import type { Labels, SelectRequest, Series, SeriesSource } from '../src/series-source.ts';
import type { Command } from './test-script.ts';

export const NATIVE_HISTOGRAMS = 'native histograms';
export const EXPERIMENTAL = 'experimental features';

/** Thrown through the evaluator, to skip the case. */
export class UnsupportedFeature extends Error {}

interface Loaded {
  readonly labels: Labels;
  readonly samples: Map<number, number | 'stale' | 'histogram'>;
  hasStartTimes: boolean;
}

export class ScriptStorage implements SeriesSource {
  readonly #loaded = new Map<string, Loaded>();
  #floats: MemorySource | undefined;

  load({ stepMs, series, withNativeHistograms }: Extract<Command, { kind: 'load' }>): void {
    this.#floats = undefined;
    for (const { labels, points, isStartTimes } of series) {
      const loaded = this.#seriesOf(labels);
      loaded.hasStartTimes ||= isStartTimes;
      const native = withNativeHistograms ? this.#nativeOf(labels) : undefined;
      for (const [i, point] of points.entries()) {
        if (point === undefined) continue;
        loaded.samples.set(i * stepMs, point);
        native?.samples.set(i * stepMs, 'histogram');
      }
    }
  }

  async *select(request: SelectRequest): AsyncGenerator<readonly Series[]> {
    for await (const batch of (this.#floats ??= this.#buildFloats()).select(request)) {
      for (const { labels } of batch) {
        const { samples, hasStartTimes } = this.#seriesOf(labels);
        if (hasStartTimes || '__type__' in labels || '__unit__' in labels)
          throw new UnsupportedFeature(EXPERIMENTAL);
        for (const [timeMs, point] of samples)
          if (point === 'histogram' && timeMs >= request.startMs && timeMs <= request.endMs)
            throw new UnsupportedFeature(NATIVE_HISTOGRAMS);
      }
      // Only the requested range, and one series per batch, as a real source may do.
      for (const series of batch) yield [narrowed(series, request)];
    }
  }

  #buildFloats(): MemorySource {
    const source = new MemorySource();
    for (const { labels, samples } of this.#loaded.values()) {
      const floats = [...samples].filter(
        (sample): sample is [number, number | 'stale'] => sample[1] !== 'histogram',
      );
      source.add(
        labels,
        floats.sort(([a], [b]) => a - b),
      );
    }
    return source;
  }

  #seriesOf(labels: Labels): Loaded {
    const loaded = this.#loaded.get(keyOf(labels)) ?? { labels, samples: new Map(), hasStartTimes: false };
    this.#loaded.set(keyOf(labels), loaded);
    return loaded;
  }

  /** The native histogram that `load_with_nhcb` makes of a classic histogram's series. */
  #nativeOf(labels: Labels): Loaded | undefined {
    const name = /^(.*)_(?:bucket|count|sum)$/.exec(labels['__name__'] ?? '')?.[1];
    return name === undefined
      ? undefined
      : this.#seriesOf(
          withLabels(
            filterLabels(labels, (label) => label !== 'le'),
            [['__name__', name]],
          ),
        );
  }
}

function narrowed(
  { labels, timestamps, values, stale }: Series,
  { startMs, endMs, steps }: SelectRequest,
): Series {
  const isNeeded = (_: number, i: number): boolean => {
    const timeMs = timestamps[i] as number;
    return (
      timeMs >= startMs &&
      timeMs <= endMs &&
      (steps === undefined || (endMs - timeMs) % steps.everyMs < steps.widthMs)
    );
  };
  return {
    labels,
    timestamps: timestamps.filter(isNeeded),
    values: values.filter(isNeeded),
    stale: stale?.filter(isNeeded),
  };
}
