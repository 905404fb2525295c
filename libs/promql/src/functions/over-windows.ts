/** Slides a range over each series of a range vector, and applies a window function at every step. */
import {
  isFull,
  SERIES_WORK,
  WORK_PER_CHECKPOINT,
  type Evaluation,
  type Grid,
  type VectorStream,
} from '../engine/evaluation.ts';
import { emptySeries, type StepSeries } from '../engine/step-series.ts';
import { latestAtSteps, selectRange, type RangeSeries } from '../engine/select.ts';
import { METRIC_NAME } from '../matcher.ts';
import { unwrap, type Expression, type Position, type RangeSelector, type Subquery } from '../syntax/ast.ts';
import { CounterNameCheck } from './counter-names.ts';
import { slideOverHistograms } from './histogram-slider.ts';
import { findResets, WINDOW_FUNCTIONS, type Window, type WindowFunction } from './window-functions.ts';

const NO_RESETS: readonly number[] = [];

/**
 * The results keep their metric names.
 * @param parameter the function's scalar argument at each step.
 * @param position the position of the function's first argument.
 */
export async function* overWindows(
  evaluation: Evaluation,
  name: string,
  argument: Expression,
  grid: Grid,
  parameter?: Float64Array,
  position: Position = argument.position,
): VectorStream {
  const fn = WINDOW_FUNCTIONS[name] as WindowFunction;
  const {
    ends,
    rangeMs,
    series: batches,
  } = selectRange(evaluation, unwrap(argument) as RangeSelector | Subquery, grid, name);
  const slider = new Slider(fn, grid, ends, rangeMs, parameter);
  const counterNames = fn.isForCounters === true ? new CounterNameCheck(evaluation, argument) : undefined;
  const call = { name, argument, position, grid, ends, rangeMs, parameter, counterNames };
  let batch: StepSeries[] = [];
  for await (const input of batches) {
    for (const series of input) {
      const hasOnlyFloats = series.histograms === undefined;
      const result = hasOnlyFloats
        ? slider.begin(series)
        : await slideOverHistograms(evaluation, call, series);
      for (let work = SERIES_WORK + series.values.length; ; work = 0) {
        const pause = evaluation.work(hasOnlyFloats ? work + slider.slide(result) : work);
        if (pause !== undefined) await pause;
        if (!hasOnlyFloats || slider.isDone) break;
      }
      if (!result.present.includes(1)) continue;
      if (hasOnlyFloats && !result.dropsName) counterNames?.check(series.labels[METRIC_NAME]);
      batch.push(result);
      if (!isFull(batch)) continue;
      yield batch;
      batch = [];
    }
  }
  if (batch.length > 0) yield batch;
}

/** The hot loop. It is synchronous, and stops after a bounded amount of work so that its caller can pause. */
class Slider {
  readonly #window: Window;
  #step = 0;

  constructor(
    private readonly fn: WindowFunction,
    private readonly grid: Grid,
    private readonly ends: Grid,
    rangeMs: number,
    private readonly parameter: Float64Array | undefined,
  ) {
    const none = new Float64Array(0);
    this.#window = {
      timestamps: none,
      values: none,
      resets: NO_RESETS,
      from: 0,
      to: 0,
      endMs: Number.NaN,
      rangeMs,
      timeMs: Number.NaN,
      parameter: Number.NaN,
    };
  }

  get isDone(): boolean {
    return this.#step === this.grid.count;
  }

  begin(series: RangeSeries): StepSeries {
    const { labels, timestamps, values, dropsName } = series;
    if (series.isReduced) {
      this.#step = this.grid.count;
      return latestAtSteps(series, this.ends, 1, 'values') ?? emptySeries(labels, this.grid.count);
    }
    const resets = this.fn.isForCounters === true ? findResets(values) : NO_RESETS;
    Object.assign(this.#window, { timestamps, values, resets, from: 0, to: 0 });
    this.#step = 0;
    return emptySeries(labels, this.grid.count, dropsName);
  }

  /** Computes the next steps. @returns the work done. */
  slide({ values, present }: StepSeries): number {
    const { grid, ends, parameter } = this;
    const { reduce, samplesMin = 1, cost = 1 } = this.fn;
    const window = this.#window;
    const { timestamps, rangeMs } = window;
    let { from, to } = window;
    let step = this.#step;
    let work = 0;
    for (; step < grid.count && work < WORK_PER_CHECKPOINT; step++, work += 2) {
      const endMs = ends.startMs + step * ends.stepMs;
      while (to < timestamps.length && (timestamps[to] as number) <= endMs) to++;
      while (from < to && (timestamps[from] as number) <= endMs - rangeMs) from++;
      if (to - from < samplesMin) continue;
      window.from = from;
      window.to = to;
      window.endMs = endMs;
      window.timeMs = grid.startMs + step * grid.stepMs;
      if (parameter !== undefined) window.parameter = parameter[step] as number;
      values[step] = reduce(window);
      present[step] = 1;
      work += cost * (to - from);
    }
    this.#step = step;
    return work;
  }
}
