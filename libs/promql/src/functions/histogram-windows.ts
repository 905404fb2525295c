/** The window functions on a range that contains a histogram. Any other function uses only the floats. */
import type { HistogramNotes } from '../engine/histogram-notes.ts';
import type { HistogramColumn, Sample } from '../engine/step-series.ts';
import { haveMismatchedBounds } from '../histogram/alignment.ts';
import {
  addHistograms,
  divideHistogram,
  scaleHistogram,
  subtractHistograms,
} from '../histogram/arithmetic.ts';
import { areHistogramsEqual, isHistogramReset } from '../histogram/comparison.ts';
import { HistogramSum } from '../histogram/histogram-sum.ts';
import { NO_BUCKETS, type Histogram } from '../histogram/histogram.ts';
import { extrapolationFactor, firstAbove, isCounterReset, type Window } from './window-functions.ts';

/** `resets` is set only for a function that {@link HistogramWindowFunction.needs} it. */
export interface HistogramWindow extends Omit<Window, 'timeMs' | 'parameter'> {
  histograms: HistogramColumn;
  /** Whether the range contains a float, and a gauge histogram. */
  hasFloat: boolean;
  hasGauge: boolean;
  readonly notes: HistogramNotes;
}

export interface HistogramWindowFunction {
  readonly reduce: (window: HistogramWindow) => Sample | undefined;
  /** The counter resets of the series, or the reset hints that follow from them. */
  readonly needs?: 'resets' | 'hints';
  /** True if the function reads every histogram of the range. */
  readonly readsAll?: boolean;
}

/** A change between a float and a histogram is a reset. */
export function isSampleReset(previous: Sample, current: Sample): boolean {
  if (typeof previous === 'object' && typeof current === 'object') return isHistogramReset(previous, current);
  return typeof previous === 'object' || typeof current === 'object' || isCounterReset(previous, current);
}

function readSample({ histograms, values }: HistogramWindow, index: number): Sample {
  return histograms[index] ?? (values[index] as number);
}

function extrapolateChange(
  window: HistogramWindow,
  isCounter: boolean,
  perSeconds: number,
): Histogram | undefined {
  const { timestamps, values, histograms, from, to, notes } = window;
  if (window.hasFloat) notes.mixedRange();
  if (window.hasFloat || to - from < 2) return undefined;
  const change = isCounter
    ? counterIncrease(window)
    : gaugeChange(histograms[from] as Histogram, histograms[to - 1] as Histogram, notes);
  if (change === undefined) return undefined;
  const counts = {
    first: values[from] as number,
    firstMs: timestamps[from] as number,
    lastMs: timestamps[to - 1] as number,
    count: to - from,
    change: change.count,
  };
  return scaleHistogram(change, extrapolationFactor(counts, window, isCounter, perSeconds));
}

function counterIncrease({
  histograms,
  resets,
  from,
  to,
  hasGauge,
  notes,
}: HistogramWindow): Histogram | undefined {
  if (hasGauge) notes.wrongType('counter');
  let next = firstAbove(resets, from);
  let first = histograms[from] as Histogram;
  // A first sample before a reset adds nothing, so its buckets need not be compatible with the others.
  if (resets[next] === from + 1) {
    first = emptyLike(histograms[from + 1] as Histogram);
    next++;
  }
  let increase = subtract(histograms[to - 1] as Histogram, first, notes);
  for (; increase !== undefined && next < resets.length && (resets[next] as number) < to; next++) {
    const lost = histograms[(resets[next] as number) - 1] as Histogram;
    if (haveMismatchedBounds(increase, lost)) notes.mismatchedBounds('addition');
    increase = addHistograms(increase, lost);
    if (increase === undefined) notes.mixedSchemas();
  }
  return increase;
}

function gaugeChange(first: Histogram, last: Histogram, notes: HistogramNotes): Histogram | undefined {
  if (first.resetHint !== 'gauge' || last.resetHint !== 'gauge') notes.wrongType('gauge');
  return subtract(last, first, notes);
}

function subtract(later: Histogram, earlier: Histogram, notes: HistogramNotes): Histogram | undefined {
  const difference = subtractHistograms(later, earlier);
  if (difference === undefined) notes.mixedSchemas();
  if (haveMismatchedBounds(later, earlier)) notes.mismatchedBounds('subtraction');
  return difference;
}

function emptyLike(histogram: Histogram): Histogram {
  return { ...histogram, count: 0, sum: 0, zeroCount: 0, positive: NO_BUCKETS, negative: NO_BUCKETS };
}

/** `irate` and `idelta`. */
function changeOfLastPair(window: HistogramWindow, isRate: boolean): Sample | undefined {
  const { timestamps, from, to, notes } = window;
  if (to - from < 2) return undefined;
  const previous = readSample(window, to - 2);
  const last = readSample(window, to - 1);
  const seconds = ((timestamps[to - 1] as number) - (timestamps[to - 2] as number)) / 1_000;
  const isReset = isRate && isSampleReset(previous, last);
  if (typeof previous === 'number' && typeof last === 'number')
    return (isReset ? last : last - previous) / (isRate ? seconds : 1);
  if (typeof previous === 'number' || typeof last === 'number') {
    notes.mixedRange();
    return undefined;
  }
  if (!isRate) return gaugeChange(previous, last, notes);
  if (previous.resetHint === 'gauge' || last.resetHint === 'gauge') notes.wrongType('counter');
  const increase = subtract(last, isReset ? emptyLike(last) : previous, notes);
  return increase && divideHistogram(increase, seconds);
}

function addRange(window: HistogramWindow, operator: 'sum' | 'avg'): Histogram | undefined {
  const { histograms, from, to, notes } = window;
  if (window.hasFloat) {
    notes.mixedRange();
    return undefined;
  }
  const sum = new HistogramSum(operator, histograms[from] as Histogram);
  for (let i = from + 1; i < to; i++) sum.add(histograms[i] as Histogram);
  if (sum.isIncompatible) notes.mixedSchemas();
  else notes.reviewSum(sum);
  return sum.finish();
}

function countChanges(window: HistogramWindow): number {
  let changes = 0;
  for (let i = window.from + 1; i < window.to; i++) {
    const previous = readSample(window, i - 1);
    const current = readSample(window, i);
    const isEqual =
      typeof previous === 'object' && typeof current === 'object'
        ? areHistogramsEqual(previous, current)
        : previous === current || Object.is(previous, current);
    if (!isEqual) changes++;
  }
  return changes;
}

export const HISTOGRAM_WINDOW_FUNCTIONS: Readonly<Record<string, HistogramWindowFunction>> = {
  rate: { reduce: (w) => extrapolateChange(w, true, w.rangeMs / 1_000), needs: 'resets' },
  increase: { reduce: (w) => extrapolateChange(w, true, 1), needs: 'resets' },
  delta: { reduce: (w) => extrapolateChange(w, false, 1) },
  irate: { reduce: (w) => changeOfLastPair(w, true) },
  idelta: { reduce: (w) => changeOfLastPair(w, false) },
  resets: {
    reduce: ({ resets, from, to }) => firstAbove(resets, to - 1) - firstAbove(resets, from),
    needs: 'resets',
  },
  changes: { reduce: countChanges, readsAll: true },
  sum_over_time: { reduce: (w) => addRange(w, 'sum'), needs: 'hints', readsAll: true },
  avg_over_time: { reduce: (w) => addRange(w, 'avg'), needs: 'hints', readsAll: true },
  count_over_time: { reduce: ({ from, to }) => to - from },
  present_over_time: { reduce: () => 1 },
  first_over_time: { reduce: (w) => readSample(w, w.from) },
  last_over_time: { reduce: (w) => readSample(w, w.to - 1) },
};
