/** `histogram_quantile` and `histogram_fraction`: finds the classic and native histograms of each step. */
import { SERIES_WORK, type Evaluation, type Grid, type VectorStream } from '../engine/evaluation.ts';
import { dropHistograms, emptySeries, sampleAt, workOf, type StepSeries } from '../engine/step-series.ts';
import type { Histogram } from '../histogram/histogram.ts';
import { filterLabels, keyOf } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels } from '../series-source.ts';
import type { Expression } from '../syntax/ast.ts';
import { parseSampleValue, quote } from '../text.ts';
import type { Buckets } from './buckets.ts';

const BOUND = 'le';

/** The work of an estimate, in passes over the buckets. */
const ESTIMATE_COST = 10;

export interface Estimator {
  classic(buckets: Buckets, step: number, labels: Labels): number;
  native(histogram: Histogram, step: number, labels: Labels): number;
}

interface ClassicHistogram {
  readonly labels: Labels;
  readonly buckets: { readonly bound: number; readonly series: StepSeries }[];
}

/** The results keep their metric names. Native histograms are streamed, and bucket series are held. */
export async function* overHistograms(
  evaluation: Evaluation,
  argument: Expression,
  grid: Grid,
  estimator: Estimator,
): VectorStream {
  const results = new Map<string, StepSeries>();
  const floats: StepSeries[] = [];
  for await (const batch of evaluation.vector(argument, grid)) {
    for (const series of batch) {
      if (series.histograms !== undefined) {
        results.set(keyOf(series.labels), await estimateNative(evaluation, series, estimator));
        dropHistograms(series);
        if (!series.present.includes(1)) continue;
      }
      evaluation.retain(series);
      floats.push(series);
    }
  }
  for (const [key, histogram] of await groupBuckets(evaluation, argument, floats)) {
    const { labels } = histogram;
    const result = results.get(key) ?? evaluation.newSeries(labels, grid);
    results.set(key, result);
    histogram.buckets.sort((a, b) => (a.bound === b.bound ? 0 : a.bound - b.bound));
    for (let step = 0; step < grid.count; step++) {
      const buckets = bucketsAt(histogram, step);
      if (buckets.bounds.length === 0) continue;
      const isAlsoNative = result.present[step] === 1;
      if (isAlsoNative) {
        const message = 'vector contains a mix of classic and native histograms';
        evaluation.annotate('warning', message + forMetric(labels), argument.position);
      } else result.values[step] = estimator.classic(buckets, step, labels);
      result.present[step] = isAlsoNative ? 0 : 1;
      const pause = evaluation.work(ESTIMATE_COST * buckets.bounds.length);
      if (pause !== undefined) await pause;
    }
  }
  evaluation.release(floats);
  yield* evaluation.emit(results.values());
}

/** Returns a held series with the estimate of each histogram. */
async function estimateNative(
  evaluation: Evaluation,
  series: StepSeries,
  estimator: Estimator,
): Promise<StepSeries> {
  const result = emptySeries(series.labels, series.values.length);
  await evaluation.fill(result, (step) => {
    const sample = sampleAt(series, step);
    if (typeof sample !== 'object') return undefined;
    evaluation.addWork(ESTIMATE_COST * workOf(sample));
    return estimator.native(sample, step, series.labels);
  });
  evaluation.retain(result);
  return result;
}

/** Returns the classic histograms by the key of their labels. */
async function groupBuckets(
  evaluation: Evaluation,
  { position }: Expression,
  input: readonly StepSeries[],
): Promise<Map<string, ClassicHistogram>> {
  const histograms = new Map<string, ClassicHistogram>();
  for (const series of input) {
    const text = series.labels[BOUND] ?? '';
    const bound = parseSampleValue(text);
    await evaluation.work(SERIES_WORK);
    if (bound === undefined) {
      const message = `bucket label "le" is missing or has a malformed value of ${quote(text)}`;
      evaluation.annotate('warning', message + forMetric(series.labels), position);
      continue;
    }
    const labels = filterLabels(series.labels, (name) => name !== BOUND);
    const histogram = histograms.get(keyOf(labels)) ?? { labels, buckets: [] };
    histogram.buckets.push({ bound, series });
    histograms.set(keyOf(labels), histogram);
  }
  return histograms;
}

/** The end of an annotation about a series. */
export function forMetric(labels: Labels): string {
  const name = labels[METRIC_NAME];
  return name === undefined ? '' : ` for metric name ${quote(name)}`;
}

/** Buckets with equal bounds, such as `1` and `1.0`, are added up. */
function bucketsAt(histogram: ClassicHistogram, step: number): Buckets {
  const [bounds, counts] = [[] as number[], [] as number[]];
  for (const { bound, series } of histogram.buckets) {
    if (series.present[step] === 0) continue;
    const count = series.values[step] as number;
    if (bounds.at(-1) === bound) counts.push((counts.pop() as number) + count);
    else {
      bounds.push(bound);
      counts.push(count);
    }
  }
  return { bounds, counts };
}
