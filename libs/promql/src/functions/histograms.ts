/** `histogram_quantile` and `histogram_fraction`: groups bucket series into histograms, step by step. */
import {
  SERIES_WORK,
  type Evaluation,
  type Grid,
  type StepSeries,
  type VectorStream,
} from '../engine/evaluation.ts';
import { filterLabels, keyOf } from '../labels.ts';
import { METRIC_NAME } from '../matcher.ts';
import type { Labels } from '../series-source.ts';
import type { Expression } from '../syntax/ast.ts';
import { parseSampleValue, quote } from '../text.ts';
import type { Buckets } from './buckets.ts';

const BOUND = 'le';

interface Histogram {
  readonly labels: Labels;
  readonly buckets: { readonly bound: number; readonly series: StepSeries }[];
}

/** The results keep their metric names. */
export async function* overHistograms(
  evaluation: Evaluation,
  argument: Expression,
  grid: Grid,
  estimate: (buckets: Buckets, step: number, labels: Labels) => number,
): VectorStream {
  const input = await evaluation.collect(evaluation.vector(argument, grid));
  const histograms = new Map<string, Histogram>();
  for (const series of input) {
    const text = series.labels[BOUND] ?? '';
    const bound = parseSampleValue(text);
    await evaluation.work(SERIES_WORK);
    if (bound === undefined) {
      const message = `bucket label "le" is missing or has a malformed value of ${quote(text)}`;
      evaluation.annotate('warning', message + forMetric(series.labels), argument.position);
      continue;
    }
    const labels = filterLabels(series.labels, (name) => name !== BOUND);
    const histogram = histograms.get(keyOf(labels)) ?? { labels, buckets: [] };
    histogram.buckets.push({ bound, series });
    histograms.set(keyOf(labels), histogram);
  }
  const results: StepSeries[] = [];
  for (const histogram of histograms.values()) {
    const result = evaluation.newSeries(histogram.labels, grid);
    histogram.buckets.sort((a, b) => (a.bound === b.bound ? 0 : a.bound - b.bound));
    for (let step = 0; step < grid.count; step++) {
      const buckets = bucketsAt(histogram, step);
      if (buckets.bounds.length === 0) continue;
      result.values[step] = estimate(buckets, step, histogram.labels);
      result.present[step] = 1;
      const pause = evaluation.work(10 * buckets.bounds.length);
      if (pause !== undefined) await pause;
    }
    results.push(result);
  }
  evaluation.release(input);
  yield* evaluation.emit(results);
}

/** The end of an annotation about a series. */
export function forMetric(labels: Labels): string {
  const name = labels[METRIC_NAME];
  return name === undefined ? '' : ` for metric name ${quote(name)}`;
}

/** Buckets with equal bounds, such as `1` and `1.0`, are added up. */
function bucketsAt(histogram: Histogram, step: number): Buckets {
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
