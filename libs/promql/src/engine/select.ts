/** Selectors and subqueries: the expressions that produce samples. */
import { LimitError } from '../errors.ts';
import { withDerivedHint } from '../histogram/comparison.ts';
import type { Histogram } from '../histogram/histogram.ts';
import { acceptedValues, METRIC_NAME } from '../matcher.ts';
import type { RangeReduction, SelectRequest, Series } from '../series-source.ts';
import {
  childrenOf,
  type Expression,
  type RangeSelector,
  type Selector,
  type Subquery,
} from '../syntax/ast.ts';
import {
  isFull,
  lastTimeMs,
  SERIES_WORK,
  type Evaluation,
  type Grid,
  type VectorStream,
} from './evaluation.ts';
import { emptySeries, type HistogramColumn, type StepSeries } from './step-series.ts';

/** A subquery may have this many times the steps of a range query. */
const SUBQUERY_STEPS_FACTOR = 100;

/** A series of a range vector, without staleness markers. */
export interface RangeSeries extends Series {
  readonly dropsName?: boolean;
}

/**
 * The samples of a range vector. At step i, they count in (t - rangeMs, t], where t is the time i of `ends`.
 */
export interface RangeVector {
  readonly ends: Grid;
  readonly rangeMs: number;
  readonly series: AsyncIterable<readonly RangeSeries[]>;
}

/** @param picks `timestamps` gives each sample's time in seconds in place of its value. */
export async function* selectInstant(
  evaluation: Evaluation,
  node: Selector,
  grid: Grid,
  picks: 'values' | 'timestamps' = 'values',
): VectorStream {
  const times = evaluation.shifted(grid, node);
  const { lookbackMs, source, signal } = evaluation.settings;
  const request = instantRequest(node, times, lookbackMs, picks === 'values' ? evaluation : undefined);
  let batch: StepSeries[] = [];
  for await (const selected of source.select(request, signal)) {
    for (const series of selected) {
      const stepped =
        series.histograms === undefined || picks === 'timestamps'
          ? latestAtSteps(series, times, lookbackMs, picks)
          : await latestSamplesAtSteps(evaluation, series, times, lookbackMs, node);
      if (stepped?.present.includes(1) === true) batch.push(stepped);
      const pause = evaluation.work(SERIES_WORK + grid.count + series.values.length);
      if (pause !== undefined) await pause;
      if (!isFull(batch)) continue;
      yield batch;
      batch = [];
    }
  }
  if (batch.length > 0) yield batch;
}

export function latestAtSteps(
  { labels, timestamps, values, stale }: Series,
  times: Grid,
  lookbackMs: number,
  picks: string,
): StepSeries | undefined {
  let result: StepSeries | undefined;
  for (let step = 0, next = 0; step < times.count; step++) {
    const timeMs = times.startMs + step * times.stepMs;
    while (next < timestamps.length && (timestamps[next] as number) <= timeMs) next++;
    if (next === 0 || (timestamps[next - 1] as number) <= timeMs - lookbackMs || stale?.[next - 1] === 1)
      continue;
    result ??= emptySeries(labels, times.count);
    result.present[step] = 1;
    result.values[step] =
      picks === 'values' ? (values[next - 1] as number) : (timestamps[next - 1] as number) / 1_000;
  }
  return result;
}

/**
 * As {@link latestAtSteps}, for a series that has histograms.
 * @param selector the selector of stored samples, which get the reset hint that their predecessor implies.
 */
export async function latestSamplesAtSteps(
  evaluation: Evaluation,
  { labels, timestamps, values, stale, histograms = [] }: Series,
  times: Grid,
  lookbackMs: number,
  selector?: Selector,
): Promise<StepSeries> {
  const result = emptySeries(labels, times.count);
  const onReset = selector && evaluation.hintAfterReset(selector);
  let row = -1;
  let histogram: Histogram | undefined;
  await evaluation.fill(result, (step) => {
    const timeMs = times.startMs + step * times.stepMs;
    const previousRow = row;
    while (row + 1 < timestamps.length && (timestamps[row + 1] as number) <= timeMs) row++;
    if (row < 0 || (timestamps[row] as number) <= timeMs - lookbackMs || stale?.[row] === 1) return undefined;
    if (row !== previousRow) {
      histogram = histograms[row];
      if (histogram !== undefined && onReset !== undefined)
        histogram = withDerivedHint(histograms[row - 1], histogram, onReset);
    }
    return histogram ?? values[row];
  });
  return result;
}

/** @param name the function that reduces the ranges. With it, the source may return reduced series. */
export function selectRange(
  evaluation: Evaluation,
  node: RangeSelector | Subquery,
  grid: Grid,
  name?: string,
): RangeVector {
  const [ends, rangeMs] = [evaluation.shifted(grid, node), evaluation.durationMs(node.range)];
  if (node.kind === 'range')
    return { ends, rangeMs, series: dropMarkers(read(evaluation, node.selector, ends, rangeMs, name)) };
  const { limits, subqueryStepMs } = evaluation.settings;
  const stepMs = node.step === undefined ? subqueryStepMs : Math.max(1, evaluation.durationMs(node.step));
  // The steps of a subquery are multiples of its step, whatever the time of the query.
  const startMs = (Math.floor((ends.startMs - rangeMs) / stepMs) + 1) * stepMs;
  const count = Math.max(0, Math.floor((lastTimeMs(ends) - startMs) / stepMs) + 1);
  if (count > limits.stepsMax * SUBQUERY_STEPS_FACTOR)
    throw new LimitError('stepsMax', limits.stepsMax, count, SUBQUERY_STEPS_FACTOR);
  return { ends, rangeMs, series: runSubquery(evaluation, node.operand, { startMs, stepMs, count }) };
}

async function* runSubquery(
  evaluation: Evaluation,
  operand: Expression,
  grid: Grid,
): AsyncGenerator<RangeSeries[]> {
  if (grid.count === 0) return;
  for await (const batch of evaluation.vector(operand, grid))
    yield batch.map((series) => {
      series.histograms = series.histograms?.map(withoutResetHint);
      return { ...toSamples(series, grid), dropsName: series.dropsName };
    });
}

/** A hint relates a sample to the stored sample before it, which a subquery may skip or repeat. */
function withoutResetHint(histogram: Histogram | undefined): Histogram | undefined {
  const isRelative = histogram?.resetHint === 'reset' || histogram?.resetHint === 'not_reset';
  return isRelative ? { ...histogram, resetHint: 'unknown' } : histogram;
}

/** Adds the property `histograms` only if a sample is a histogram. */
export function withHistograms(series: Series, histograms: HistogramColumn | undefined): Series {
  return histograms?.some((histogram) => histogram !== undefined) === true
    ? { ...series, histograms }
    : series;
}

/** The steps that have a value, as samples. */
export function toSamples(series: StepSeries, grid: Grid): Series {
  const { present, histograms } = series;
  const floats = toFloatSamples(series, grid);
  if (histograms === undefined) return floats;
  return withHistograms(
    floats,
    histograms.filter((_, step) => present[step] !== 0),
  );
}

function toFloatSamples({ labels, values, present }: StepSeries, { startMs, stepMs }: Grid): Series {
  const timestamps = new Float64Array(values.length);
  let count = 0;
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    timestamps[count] = startMs + step * stepMs;
    values[count++] = values[step] as number;
  }
  // A view of a small array moves that array off the heap, which is slow.
  if (count === values.length) return { labels, timestamps, values };
  return { labels, timestamps: timestamps.subarray(0, count), values: values.subarray(0, count) };
}

function read(
  evaluation: Evaluation,
  node: Selector,
  times: Grid,
  widthMs: number,
  name: string | undefined,
): AsyncIterable<readonly Series[]> {
  const { source, signal } = evaluation.settings;
  return source.select(
    selectRequest(
      node,
      times,
      widthMs,
      name === undefined ? undefined : { function: name, notes: evaluation },
    ),
    signal,
  );
}

/** The request for the samples in (t - widthMs, t], at each of the `times`. */
export function selectRequest(
  { matchers }: Selector,
  times: Grid,
  widthMs: number,
  use?: Pick<RangeReduction, 'function' | 'notes'>,
): SelectRequest {
  const reduction = use && { function: use.function, notes: use.notes, ends: times, rangeMs: widthMs };
  const steps = times.count > 1 && times.stepMs > widthMs ? { everyMs: times.stepMs, widthMs } : undefined;
  return { matchers, startMs: times.startMs - widthMs + 1, endMs: lastTimeMs(times), steps, reduction };
}

/** The request for the newest sample within the lookback, at each of the `times`. */
export function instantRequest(
  node: Selector,
  times: Grid,
  lookbackMs: number,
  notes?: Evaluation,
): SelectRequest {
  return {
    ...selectRequest(node, times, lookbackMs, notes && { function: 'instant', notes }),
    firstInstantMs: times.startMs,
  };
}

async function* dropMarkers(batches: AsyncIterable<readonly Series[]>): AsyncGenerator<readonly Series[]> {
  for await (const batch of batches) yield batch.map(withoutMarkers);
}

export function withoutMarkers(series: Series): Series {
  const { stale, histograms } = series;
  const floats = withoutFloatMarkers(series);
  if (stale === undefined || histograms === undefined) return floats;
  return withHistograms(
    floats,
    histograms.filter((_, i) => stale[i] !== 1),
  );
}

/** Hot path: every series that has ended has a marker, usually as its last sample. */
function withoutFloatMarkers(series: Series): Series {
  const { labels, timestamps, values, stale } = series;
  if (stale === undefined) return series;
  const first = stale.indexOf(1);
  if (first < 0) return { labels, timestamps, values };
  if (first === stale.length - 1)
    return { labels, timestamps: timestamps.subarray(0, first), values: values.subarray(0, first) };
  const keptTimes = new Float64Array(timestamps.length);
  const keptValues = new Float64Array(values.length);
  let count = 0;
  for (let i = 0; i < timestamps.length; i++) {
    if (stale[i] === 1) continue;
    keptTimes[count] = timestamps[i] as number;
    keptValues[count] = values[i] as number;
    count++;
  }
  return { labels, timestamps: keptTimes.subarray(0, count), values: keptValues.subarray(0, count) };
}

/**
 * True if the expression's series may have different metric names, so that removing the name may make their
 * labels equal. Otherwise the check for that, which holds all series in memory, is not needed.
 */
export function mayMixNames(node: Expression): boolean {
  if (node.kind === 'range') return mayMixNames(node.selector);
  if (node.kind === 'selector')
    return !node.matchers.some(
      (matcher) => matcher.name === METRIC_NAME && acceptedValues(matcher)?.length === 1,
    );
  if (node.kind === 'binary' && (node.operator === 'or' || node.group?.labels.includes(METRIC_NAME) === true))
    return true;
  return (node.kind === 'string' && node.value === METRIC_NAME) || childrenOf(node).some(mayMixNames);
}

/**
 * Removes the metric name from each series of a stream, which is the result of `input` or derived from it.
 */
export function withoutNames(evaluation: Evaluation, stream: VectorStream, input: Expression): VectorStream {
  const nameless = evaluation.map(stream, (series) => evaluation.dropName(series));
  return mayMixNames(input) && !evaluation.settings.delaysNameRemoval
    ? evaluation.merged(nameless)
    : nameless;
}
