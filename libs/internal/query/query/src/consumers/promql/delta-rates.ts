/**
 * Computes `rate` and `increase` of delta series from the sum of the samples in the range. The results are no
 * deltas, so they lose the label that marks one.
 */
import { evaluate, parse, type Series } from '@ringwatch/promql';
import { withLabels, withoutMarkers, type RangeReduction } from '@ringwatch/promql/internal';
import { addHistograms, scaleHistogram, type Histogram } from '@ringwatch/promql/internal/histograms';
import { DELTA, TEMPORALITY_LABEL, withoutLabel } from '@ringwatch/samples';
import { bytesOfSeries, type KeyedSeries } from '../../model/rolled-series.ts';
import { isSummarised } from '../../select/exact-samples.ts';
import { select, selectSamples } from '../../select/select.ts';
import type { WarningSink } from '../../select/warnings.ts';
import { createBatch, type Batch } from '../../sources/batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { SeriesRequest } from '../../sources/source.ts';
import { findCoverageFactor, LOOKBEHIND_MS, needsLookbehind, sliceTimes } from './delta-coverage.ts';
import { reduceRollups } from './reduce-rollups.ts';

/** Beyond this size, the oldest results no longer wait for a cumulative series with their labels. */
const HELD_BYTES_MAX = 16 * 1024 * 1024;

export class DeltaRates {
  /**
   * The results of the current host, by the key of their cumulative series, which follows. Both series exist
   * in a range in which their sender has changed its temporality.
   */
  readonly #held = new Map<string, Series>();
  #heldBytes = 0;
  #hostId: string | undefined;

  /** @param reduction has the function `rate` or `increase`. */
  constructor(
    private readonly context: QueryContext,
    private readonly request: SeriesRequest,
    private readonly reduction: RangeReduction,
    private readonly warn: WarningSink,
  ) {}

  /** Hot path. False if {@link take} would return the batch as it is. */
  concerns(batch: Batch): boolean {
    return batch.origin === 'imported' && (this.#held.size > 0 || batch.series.some(isDelta));
  }

  /** Adds the complete results to `results`. @returns the series that the evaluator must reduce. */
  async take(batch: Batch, results: { push(series: Series): void }): Promise<Batch> {
    const name = this.reduction.function;
    if (batch.host.hostId !== this.#hostId) for (const result of this.release()) results.push(result);
    this.#hostId = batch.host.hostId;
    const others: KeyedSeries[] = [];
    let longer: Promise<Map<string, Float64Array>> | undefined;
    const readLonger = async (key: string) => (await (longer ??= this.#readWithLookbehind(batch))).get(key);
    for (const selected of batch.series) {
      if (!isDelta(selected) && !this.#held.has(selected.key)) {
        others.push(selected);
        continue;
      }
      const series = isSummarised(this.request, selected)
        ? await selectSamples(this.context, this.request, selected, this.warn)
        : selected;
      if (isDelta(series)) await this.#hold(series, readLonger);
      else results.push(addSeries(this.#remove(series.key), await this.#reduce(series, name)));
      for (const result of this.release(HELD_BYTES_MAX)) results.push(result);
    }
    return createBatch(batch, others);
  }

  /** Returns the oldest results, until the others have at most `bytesMax`. */
  *release(bytesMax = 0): Generator<Series> {
    for (const key of this.#held.keys()) {
      if (this.#heldBytes <= bytesMax) return;
      yield this.#remove(key);
    }
  }

  async #hold(
    series: KeyedSeries,
    readLonger: (key: string) => Promise<Float64Array | undefined>,
  ): Promise<void> {
    const sums = await this.#reduce(series, 'sum_over_time');
    if (sums === undefined) return;
    const { rangeMs } = this.reduction;
    const seconds = this.reduction.function === 'rate' ? rangeMs / 1_000 : 1;
    const { timestamps } = withoutMarkers(series);
    const divisors: number[] = [];
    for (const endMs of sums.timestamps) {
      const startMs = endMs - rangeMs;
      const inRange = sliceTimes(timestamps, startMs, endMs);
      const longer = needsLookbehind(inRange, rangeMs) ? await readLonger(series.key) : undefined;
      const timesMs = longer === undefined ? inRange : sliceTimes(longer, startMs - LOOKBEHIND_MS, endMs);
      divisors.push(seconds / findCoverageFactor(timesMs, startMs, endMs));
    }
    const result: Series = {
      labels: withLabels(series.labels, [[TEMPORALITY_LABEL, undefined]]),
      timestamps: sums.timestamps,
      values: sums.values.map((sum, i) => sum / (divisors[i] as number)),
      histograms: sums.histograms?.map(
        (sum, i) => sum && toGauge(scaleHistogram(sum, 1 / (divisors[i] as number))),
      ),
      isReduced: true,
    };
    this.#held.set(withoutLabel(series.key, TEMPORALITY_LABEL).replace(/\{$/, ''), result);
    this.#heldBytes += bytesOfSeries(result);
  }

  /** Returns the timestamps of a batch's deltas by key, including those shortly before each range. */
  async #readWithLookbehind(batch: Batch): Promise<Map<string, Float64Array>> {
    const { matchers, scope, startMs, endMs, steps } = this.request;
    const widthMs = this.reduction.rangeMs + LOOKBEHIND_MS;
    const selection = select(this.context, {
      matchers: [...matchers, { name: TEMPORALITY_LABEL, type: '=', value: DELTA }],
      origin: 'imported',
      scope,
      hostIds: [batch.host.hostId],
      startMs: startMs - LOOKBEHIND_MS,
      endMs,
      steps: steps !== undefined && steps.everyMs > widthMs ? { ...steps, widthMs } : undefined,
      ignoresExpiry: true,
    });
    const keys = new Set(batch.series.map(({ key }) => key));
    const timesMs = new Map<string, Float64Array>();
    for await (const batches of selection)
      for (const series of batches.flatMap((one) => one.series))
        if (keys.has(series.key)) timesMs.set(series.key, withoutMarkers(series).timestamps.slice());
    return timesMs;
  }

  #remove(key: string): Series {
    const result = this.#held.get(key) as Series;
    this.#held.delete(key);
    this.#heldBytes -= bytesOfSeries(result);
    return result;
  }

  /** Returns the results of a range function, or undefined if there are none. */
  async #reduce(series: KeyedSeries, name: string): Promise<Series | undefined> {
    const { context, reduction } = this;
    if (series.rolled !== undefined)
      return (await reduceRollups(context, [series], { ...reduction, function: name }))[0];
    const { startMs, stepMs, count } = reduction.ends;
    const { value, warnings } = await evaluate(parse(`${name}(x[${reduction.rangeMs}ms])`), {
      ...context.evaluationOptions,
      // The result is streamed to the query's own evaluation.
      onHold: undefined,
      limits: { ...context.limits, stepsMax: count },
      source: {
        async *select() {
          yield [series];
        },
      },
      time: stepMs === 0 ? startMs : { startMs, stepMs, endMs: startMs + (count - 1) * stepMs },
    });
    for (const warning of warnings) this.warn('delta sum', warning.replace(/ \(\d+:\d+\)$/, ''));
    return 'series' in value ? value.series[0] : undefined;
  }
}

export function isDelta({ labels }: Series): boolean {
  return labels[TEMPORALITY_LABEL] === DELTA;
}

function toGauge(histogram: Histogram): Histogram {
  return { ...histogram, resetHint: 'gauge' };
}

/** Adds two results. The first one stands at a time at which they have incompatible types. */
function addSeries(first: Series, second: Series | undefined): Series {
  if (second === undefined) return first;
  const sums = new Map<number, number | Histogram>();
  for (const { timestamps, values, histograms } of [first, second]) {
    for (const [row, timeMs] of timestamps.entries()) {
      const sample = histograms?.[row] ?? (values[row] as number);
      const known = sums.get(timeMs);
      sums.set(timeMs, known === undefined ? sample : (addSamples(known, sample) ?? known));
    }
  }
  const timestamps = Float64Array.from(sums.keys()).sort();
  const samples = Array.from(timestamps, (timeMs) => sums.get(timeMs) as number | Histogram);
  const histograms = samples.map((sample) => (typeof sample === 'number' ? undefined : sample));
  return {
    ...first,
    timestamps,
    values: Float64Array.from(samples, (sample) => (typeof sample === 'number' ? sample : sample.count)),
    histograms: histograms.some((histogram) => histogram !== undefined) ? histograms : undefined,
  };
}

function addSamples(a: number | Histogram, b: number | Histogram): number | Histogram | undefined {
  if (typeof a === 'number') return typeof b === 'number' ? a + b : undefined;
  return typeof b === 'number' ? undefined : addHistograms(a, b);
}
