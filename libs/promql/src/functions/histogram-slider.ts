/** Slides a range over a series that has histograms, and applies a window function at every step. */
import type { Evaluation, Grid } from '../engine/evaluation.ts';
import { HistogramNotes } from '../engine/histogram-notes.ts';
import { latestSamplesAtSteps, type RangeSeries } from '../engine/select.ts';
import {
  emptySeries,
  hasFloats,
  workOf,
  type HistogramColumn,
  type Sample,
  type StepSeries,
} from '../engine/step-series.ts';
import { withDerivedHint } from '../histogram/comparison.ts';
import { METRIC_NAME } from '../matcher.ts';
import { unwrap, type Expression, type Position } from '../syntax/ast.ts';
import type { CounterNameCheck } from './counter-names.ts';
import { HISTOGRAM_WINDOW_FUNCTIONS, isSampleReset, type HistogramWindow } from './histogram-windows.ts';
import { findResets, WINDOW_FUNCTIONS, type Window, type WindowFunction } from './window-functions.ts';

export interface WindowCall {
  readonly name: string;
  /** The range vector. */
  readonly argument: Expression;
  /** The position of annotations: that of the first argument. */
  readonly position: Position;
  readonly grid: Grid;
  readonly ends: Grid;
  readonly rangeMs: number;
  /** The function's scalar argument at each step. */
  readonly parameter?: Float64Array | undefined;
  readonly counterNames: CounterNameCheck | undefined;
}

/** @param series must have no staleness markers. */
export async function slideOverHistograms(
  evaluation: Evaluation,
  call: WindowCall,
  series: RangeSeries,
): Promise<StepSeries> {
  if (series.isReduced) return latestSamplesAtSteps(evaluation, series, call.ends, 1);
  const result = emptySeries(series.labels, call.grid.count, series.dropsName);
  const slider = new HistogramSlider(evaluation, call, series);
  await slider.prepare();
  await evaluation.fill(result, (step) => slider.reduceAt(step));
  if (!result.dropsName && hasFloats(result)) call.counterNames?.check(series.labels[METRIC_NAME]);
  return result;
}

class HistogramSlider {
  readonly #window: HistogramWindow;
  /** The window over only the floats of the series. */
  readonly #floats: Window;
  /** At index i: the floats, the gauge histograms, and the work of the samples before sample i. */
  readonly #floatsBefore: number[] = [0];
  readonly #gaugesBefore: number[] = [0];
  readonly #workBefore: number[] = [0];

  constructor(
    private readonly evaluation: Evaluation,
    private readonly call: WindowCall,
    { labels, timestamps, values, histograms = [] }: RangeSeries,
  ) {
    const range = { from: 0, to: 0, endMs: Number.NaN, rangeMs: call.rangeMs };
    const notes = new HistogramNotes(evaluation, call.position, labels);
    this.#window = {
      ...range,
      timestamps,
      values,
      histograms,
      resets: [],
      hasFloat: false,
      hasGauge: false,
      notes,
    };
    const floatRows: number[] = [];
    let gauges = 0;
    let work = 0;
    for (let i = 0; i < values.length; i++) {
      const histogram = histograms[i];
      if (histogram === undefined) floatRows.push(i);
      if (histogram?.resetHint === 'gauge') gauges++;
      work += workOf(histogram);
      this.#floatsBefore.push(floatRows.length);
      this.#gaugesBefore.push(gauges);
      this.#workBefore.push(work);
    }
    const floats = Float64Array.from(floatRows, (row) => values[row] as number);
    this.#floats = {
      ...range,
      timestamps: Float64Array.from(floatRows, (row) => timestamps[row] as number),
      values: floats,
      resets: findResets(floats),
      timeMs: Number.NaN,
      parameter: Number.NaN,
    };
  }

  /** Compares consecutive samples, once for all steps. */
  async prepare(): Promise<void> {
    const { name, argument } = this.call;
    const needs = HISTOGRAM_WINDOW_FUNCTIONS[name]?.needs;
    const node = unwrap(argument);
    if (needs === 'resets') this.#window.resets = await this.#findResets();
    if (needs === 'hints' && node.kind === 'range')
      this.#window.histograms = await this.#deriveHints(this.evaluation.hintAfterReset(node.selector));
  }

  /** The steps must be ascending. */
  reduceAt(step: number): Sample | undefined {
    const { name, ends, rangeMs } = this.call;
    const window = this.#window;
    const { timestamps } = window;
    const endMs = ends.startMs + step * ends.stepMs;
    let { from, to } = window;
    while (to < timestamps.length && (timestamps[to] as number) <= endMs) to++;
    while (from < to && (timestamps[from] as number) <= endMs - rangeMs) from++;
    window.from = from;
    window.to = to;
    window.endMs = endMs;
    const floats = this.#countInRange(this.#floatsBefore);
    if (floats === to - from) return this.#reduceFloats(step);
    const fn = HISTOGRAM_WINDOW_FUNCTIONS[name];
    if (fn === undefined) {
      if (floats > 0) window.notes.ignoredInRange();
      return this.#reduceFloats(step);
    }
    window.hasFloat = floats > 0;
    window.hasGauge = this.#countInRange(this.#gaugesBefore) > 0;
    if (fn.readsAll === true) this.evaluation.addWork(this.#countInRange(this.#workBefore));
    return fn.reduce(window);
  }

  #countInRange(countsBefore: readonly number[]): number {
    return (countsBefore[this.#window.to] as number) - (countsBefore[this.#window.from] as number);
  }

  #reduceFloats(step: number): number | undefined {
    const { name, grid, parameter } = this.call;
    const { reduce, samplesMin = 1, cost = 1 } = WINDOW_FUNCTIONS[name] as WindowFunction;
    const floats = this.#floats;
    floats.from = this.#floatsBefore[this.#window.from] as number;
    floats.to = this.#floatsBefore[this.#window.to] as number;
    if (floats.to - floats.from < samplesMin) return undefined;
    floats.endMs = this.#window.endMs;
    floats.timeMs = grid.startMs + step * grid.stepMs;
    floats.parameter = parameter?.[step] ?? Number.NaN;
    this.evaluation.addWork(cost * (floats.to - floats.from));
    return reduce(floats);
  }

  async #findResets(): Promise<number[]> {
    const { histograms, values } = this.#window;
    const resets: number[] = [];
    for (let i = 1; i < values.length; i++) {
      const current = histograms[i] ?? (values[i] as number);
      if (isSampleReset(histograms[i - 1] ?? (values[i - 1] as number), current)) resets.push(i);
      const pause = this.evaluation.work(workOf(current));
      if (pause !== undefined) await pause;
    }
    return resets;
  }

  async #deriveHints(onReset: 'reset' | 'unknown'): Promise<HistogramColumn> {
    const { histograms } = this.#window;
    const hinted = [...histograms];
    for (const [i, histogram] of histograms.entries()) {
      hinted[i] = histogram && withDerivedHint(histograms[i - 1], histogram, onReset);
      const pause = this.evaluation.work(workOf(histogram));
      if (pause !== undefined) await pause;
    }
    return hinted;
  }
}
