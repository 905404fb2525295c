/** The series of an instant vector at every step, and the histograms among its samples. */
import type { Histogram } from '../histogram/histogram.ts';
import type { Labels } from '../series-source.ts';

export type Sample = number | Histogram;

/** The histogram of each sample that is one. */
export type HistogramColumn = readonly (Histogram | undefined)[];

/** A series of an instant vector at every step. Its receiver owns it and may modify it. */
export interface StepSeries {
  labels: Labels;
  /** A histogram has its count here. */
  readonly values: Float64Array;
  /** 1 at each step that has a value. */
  readonly present: Uint8Array;
  /** Undefined if the series has only floats. An item counts only at a step that is present. */
  histograms: HistogramColumn | undefined;
  /** With delayed name removal: the metric name is removed from the final result. */
  dropsName: boolean;
}

/** The estimated size of a histogram without its buckets. */
const HISTOGRAM_BYTES = 250;
/** The work that handling a histogram without its buckets counts as. */
const HISTOGRAM_WORK = 20;

export function emptySeries(labels: Labels, count: number, dropsName = false): StepSeries {
  const values = new Float64Array(count);
  return { labels, values, present: new Uint8Array(count), histograms: undefined, dropsName };
}

export function sampleAt({ values, present, histograms }: StepSeries, step: number): Sample | undefined {
  return present[step] === 0 ? undefined : (histograms?.[step] ?? values[step]);
}

export function hasFloats({ present, histograms }: StepSeries): boolean {
  return present.some((isPresent, step) => isPresent === 1 && histograms?.[step] === undefined);
}

/** Leaves only the floats of a series. @returns whether it had a histogram. */
export function dropHistograms(series: StepSeries): boolean {
  const { present, histograms } = series;
  if (histograms === undefined) return false;
  let hasDropped = false;
  for (let step = 0; step < present.length; step++) {
    if (histograms[step] === undefined) continue;
    hasDropped ||= present[step] === 1;
    present[step] = 0;
  }
  series.histograms = undefined;
  return hasDropped;
}

/** The work of one pass over a sample. */
export function workOf(sample: Sample | undefined): number {
  if (typeof sample !== 'object') return 1;
  return HISTOGRAM_WORK + sample.positive.counts.length + sample.negative.counts.length;
}

/** The estimated size of a histogram, without the arrays that it shares with the previous one. */
export function histogramBytes(histogram: Histogram, previous: Histogram | undefined): number {
  if (histogram === previous) return 0;
  const { positive, negative } = histogram;
  const arrays = positive.indexes === previous?.positive.indexes ? 1 : 2;
  return HISTOGRAM_BYTES + 8 * arrays * (positive.counts.length + negative.counts.length);
}

export function columnBytes(histograms: HistogramColumn | undefined): number {
  if (histograms === undefined) return 0;
  let bytes = 8 * histograms.length;
  for (const [i, histogram] of histograms.entries())
    if (histogram !== undefined) bytes += histogramBytes(histogram, histograms[i - 1]);
  return bytes;
}
