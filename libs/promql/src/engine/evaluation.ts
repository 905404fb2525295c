/**
 * The state of one evaluation, and the form of its intermediate results.
 *
 * An expression is evaluated for all steps at once, series by series. Selectors, per-series functions and
 * most aggregations are streams, so their memory does not grow with the number of input series.
 */
import { EvaluationError, LimitError } from '../errors.ts';
import type { Histogram } from '../histogram/histogram.ts';
import { keyOf, withoutName } from '../labels.ts';
import type { Labels, Series, SeriesSource } from '../series-source.ts';
import type { Duration, Expression, Position, Selector, TimeModifiers } from '../syntax/ast.ts';
import { durationSeconds } from '../syntax/durations.ts';
import { DURATION_SECONDS_MAX } from '../syntax/selectors.ts';
import {
  columnBytes,
  dropHistograms,
  emptySeries,
  histogramBytes,
  sampleAt,
  workOf,
  type Sample,
  type StepSeries,
} from './step-series.ts';

/** The evaluation times `startMs + i * stepMs`, for i below `count`. */
export interface Grid {
  readonly startMs: number;
  readonly stepMs: number;
  readonly count: number;
}

/** Label sets are unique within a stream. */
export type VectorStream = AsyncIterable<readonly StepSeries[]>;

export interface EvaluationSettings {
  readonly source: SeriesSource;
  readonly signal: AbortSignal;
  readonly checkpoint: (work: number) => Promise<void> | undefined;
  readonly onHold: ((bytes: number) => void) | undefined;
  readonly onResult: ((series: Series) => void) | undefined;
  readonly limits: { readonly stepsMax: number; readonly memoryBytesMax: number };
  readonly lookbackMs: number;
  readonly subqueryStepMs: number;
  readonly delaysNameRemoval: boolean;
  readonly usesKernels: boolean;
  /** The times of the whole query. `stepMs` is 0 for an instant query. */
  readonly query: { readonly startMs: number; readonly endMs: number; readonly stepMs: number };
}

/** The estimated size of a series without its samples. */
export const SERIES_BYTES = 600;
/** The work that handling a label set counts as. */
export const SERIES_WORK = 200;
/** Work between two calls of the checkpoint: a fraction of a millisecond. */
export const WORK_PER_CHECKPOINT = 20_000;
/** A stream's batch holds about this many values. */
const BATCH_VALUES = 100_000;
const KEY_LENGTH_FREE = 4_096;
/** The keys for matching, grouping and sorting, and the JSON of the result. */
const KEY_COPIES = 4;
const ANNOTATIONS_MAX = 10;
export const SAME_LABELS = 'vector cannot contain metrics with the same labelset';

export abstract class Evaluation {
  readonly warnings = new Set<string>();
  readonly infos = new Set<string>();
  #heldBytes = 0;
  #work = 0;

  constructor(readonly settings: EvaluationSettings) {}

  abstract vector(expression: Expression, grid: Grid): VectorStream;
  /** The caller owns the result. */
  abstract scalar(expression: Expression, grid: Grid): Promise<Float64Array>;

  /**
   * The reset hint of a selected histogram that follows a counter reset. Prometheus knows of the reset, and
   * warns if it is added to other samples, only where a query uses no buckets.
   */
  abstract hintAfterReset(selector: Selector): 'reset' | 'unknown';

  /** Records work that the next call of {@link work} reports. */
  addWork(amount: number): void {
    this.#work += amount;
  }

  /** Records work, in samples. Await the result: it may pause the evaluation, and throws after an abort. */
  work(amount: number): Promise<void> | undefined {
    const work = (this.#work += amount);
    if (work < WORK_PER_CHECKPOINT) return undefined;
    this.#work = 0;
    this.settings.signal.throwIfAborted();
    return this.settings.checkpoint(work);
  }

  /** Accounts for memory that stays in use; a negative amount releases it. */
  hold(bytes: number): void {
    const { memoryBytesMax } = this.settings.limits;
    if ((this.#heldBytes += bytes) > memoryBytesMax) throw new LimitError('memoryBytesMax', memoryBytesMax);
    this.settings.onHold?.(bytes);
  }

  annotate(level: 'warning' | 'info', message: string, { line, column }: Position): void {
    this.addAnnotation(level, `PromQL ${level}: ${message} (${line}:${column})`);
  }

  addAnnotation(level: 'warning' | 'info', text: string): void {
    const annotations = level === 'warning' ? this.warnings : this.infos;
    if (annotations.size < ANNOTATIONS_MAX) annotations.add(text);
  }

  durationMs(duration: Duration, mustBePositive = true): number {
    const { startMs, endMs, stepMs } = this.settings.query;
    const seconds = durationSeconds(duration, { step: stepMs / 1_000, range: (endMs - startMs) / 1_000 });
    if (!(Math.abs(seconds) <= DURATION_SECONDS_MAX)) throw new EvaluationError('duration out of range');
    if (mustBePositive && seconds <= 0) throw new EvaluationError('duration must be greater than 0');
    return Math.trunc(Math.round(seconds * 1e6) / 1_000);
  }

  /** The times at which a selector or subquery reads. With `@` they are all equal, and `stepMs` is 0. */
  shifted(grid: Grid, { at, offset }: TimeModifiers): Grid {
    const { query } = this.settings;
    const offsetMs = offset === undefined ? 0 : this.durationMs(offset, false);
    if (at === undefined) return { ...grid, startMs: grid.startMs - offsetMs };
    const atMs = at === 'start' ? query.startMs : at === 'end' ? query.endMs : at;
    return { startMs: atMs - offsetMs, stepMs: 0, count: grid.count };
  }

  dropName(series: StepSeries): void {
    if (this.settings.delaysNameRemoval) series.dropsName = true;
    else series.labels = withoutName(series.labels);
  }

  /** Holds a whole stream in memory, until the series are passed to {@link emit} or {@link release}. */
  async collect(stream: VectorStream): Promise<StepSeries[]> {
    const all: StepSeries[] = [];
    for await (const batch of stream) {
      for (const series of batch) {
        this.retain(series);
        all.push(series);
      }
    }
    return all;
  }

  /** A series without values, held in memory. */
  newSeries(labels: Labels, { count }: Grid, dropsName = false): StepSeries {
    this.hold(SERIES_BYTES + count * 9);
    return emptySeries(labels, count, dropsName);
  }

  retain(series: StepSeries): void {
    this.hold(bytesOf(series));
  }

  release(all: Iterable<StepSeries>): void {
    for (const series of all) this.hold(-bytesOf(series));
  }

  /** Streams and releases held series, except for the series that have no value. */
  async *emit(all: Iterable<StepSeries>): VectorStream {
    let batch: StepSeries[] = [];
    for (const series of all) {
      this.release([series]);
      if (series.present.includes(1)) batch.push(series);
      if (!isFull(batch)) continue;
      yield batch;
      batch = [];
      await this.work(WORK_PER_CHECKPOINT);
    }
    if (batch.length > 0) yield batch;
  }

  /**
   * Replaces each step of a series, which must not be held, with a float, a histogram or nothing. `compute`
   * is called in the order of the steps, and may read the series at its own step.
   */
  async fill(series: StepSeries, compute: (step: number) => Sample | undefined): Promise<void> {
    const { values, present } = series;
    let histograms: (Histogram | undefined)[] | undefined;
    let previous: Histogram | undefined;
    let heldBytes = 0;
    for (let step = 0; step < values.length; step++) {
      const sample = compute(step);
      present[step] = sample === undefined ? 0 : 1;
      if (typeof sample === 'number') values[step] = sample;
      else if (sample !== undefined) {
        histograms ??= new Array<Histogram | undefined>(values.length).fill(undefined);
        histograms[step] = sample;
        values[step] = sample.count;
        const bytes = histogramBytes(sample, previous);
        this.hold(bytes);
        heldBytes += bytes;
        previous = sample;
      }
      const pause = this.work(workOf(series.histograms?.[step]) + workOf(sample));
      if (pause !== undefined) await pause;
    }
    series.histograms = histograms;
    this.hold(-heldBytes);
  }

  /**
   * Changes each series of a stream in place.
   * @param changeSample replaces `change` for a series that has histograms. Undefined removes the sample.
   */
  async *map(
    stream: VectorStream,
    change: (series: StepSeries) => void,
    changeSample?: (sample: Sample, step: number) => Sample | undefined,
  ): VectorStream {
    for await (const batch of stream) {
      for (const series of batch) {
        if (changeSample === undefined || series.histograms === undefined) change(series);
        else await this.#mapSamples(series, changeSample);
        const pause = this.work(SERIES_WORK + series.values.length);
        if (pause !== undefined) await pause;
      }
      yield batch.filter(({ present }) => present.includes(1));
    }
  }

  #mapSamples(
    series: StepSeries,
    change: (sample: Sample, step: number) => Sample | undefined,
  ): Promise<void> {
    return this.fill(series, (step) => {
      const sample = sampleAt(series, step);
      return sample === undefined ? undefined : change(sample, step);
    });
  }

  /**
   * Merges the series that have equal labels after a change of labels.
   * @throws {EvaluationError} with `conflict` if they have values at the same step.
   */
  async *merged(stream: VectorStream, conflict = SAME_LABELS): VectorStream {
    const byKey = new Map<string, StepSeries>();
    for await (const batch of stream) {
      for (const series of batch) {
        const key = keyOf(series.labels);
        const known = byKey.get(key);
        const pause = this.work(SERIES_WORK + key.length + (known?.values.length ?? 0));
        if (pause !== undefined) await pause;
        if (known === undefined) this.hold(bytesOf(series) + longKeyBytes(key));
        if (known === undefined) byKey.set(key, series);
        else this.hold(mergeInto(known, series, conflict));
      }
    }
    yield* this.emit(byKey.values());
  }
}

/** The size of a label set beyond that of stored series. It stays held, because later steps copy it. */
export function longKeyBytes(key: string): number {
  return key.length > KEY_LENGTH_FREE ? KEY_COPIES * key.length : 0;
}

/** Removes the histograms of a stream. @param onDropped is called for each batch that had one. */
export async function* onlyFloats(stream: VectorStream, onDropped?: () => void): VectorStream {
  for await (const batch of stream) {
    let hasDropped = false;
    for (const series of batch) hasDropped = dropHistograms(series) || hasDropped;
    if (hasDropped) onDropped?.();
    yield hasDropped ? batch.filter(({ present }) => present.includes(1)) : batch;
  }
}

/** A series with histograms is as large as many series of floats, so it ends its batch. */
export function isFull(batch: readonly StepSeries[]): boolean {
  if (batch.at(-1)?.histograms !== undefined) return true;
  return batch.length * (SERIES_WORK + (batch[0]?.values.length ?? 0)) >= BATCH_VALUES;
}

export function lastTimeMs({ startMs, stepMs, count }: Grid): number {
  return startMs + (count - 1) * stepMs;
}

function bytesOf({ values, histograms }: StepSeries): number {
  return SERIES_BYTES + values.length * 9 + columnBytes(histograms);
}

/** @returns the bytes by which `target` has grown. */
function mergeInto(
  target: StepSeries,
  { values, present, histograms }: StepSeries,
  conflict: string,
): number {
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    if (target.present[step] === 1) throw new EvaluationError(conflict);
    target.present[step] = 1;
    target.values[step] = values[step] as number;
  }
  const known = target.histograms;
  if (known === undefined && histograms === undefined) return 0;
  target.histograms = Array.from(present, (isAdded, step) => (isAdded === 1 ? histograms : known)?.[step]);
  return columnBytes(target.histograms) - columnBytes(known);
}
