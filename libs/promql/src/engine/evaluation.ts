/**
 * The state of one evaluation, and the form of its intermediate results.
 *
 * An expression is evaluated for all steps at once, series by series. Selectors, per-series functions and
 * most aggregations are streams, so their memory does not grow with the number of input series.
 */
import { EvaluationError, LimitError } from '../errors.ts';
import { keyOf, withoutName } from '../labels.ts';
import type { Labels, SeriesSource } from '../series-source.ts';
import type { Duration, Expression, Position, TimeModifiers } from '../syntax/ast.ts';
import { durationSeconds } from '../syntax/durations.ts';
import { DURATION_SECONDS_MAX } from '../syntax/selectors.ts';

/** The evaluation times `startMs + i * stepMs`, for i below `count`. */
export interface Grid {
  readonly startMs: number;
  readonly stepMs: number;
  readonly count: number;
}

/** A series of an instant vector at every step. Its receiver owns it and may modify it. */
export interface StepSeries {
  labels: Labels;
  readonly values: Float64Array;
  /** 1 at each step that has a value. */
  readonly present: Uint8Array;
  /** With delayed name removal: the metric name is removed from the final result. */
  dropsName: boolean;
}

/** Label sets are unique within a stream. */
export type VectorStream = AsyncIterable<readonly StepSeries[]>;

export interface EvaluationSettings {
  readonly source: SeriesSource;
  readonly signal: AbortSignal;
  readonly checkpoint: (work: number) => Promise<void> | undefined;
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
        this.hold(bytesOf(series));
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

  /** Changes each series of a stream in place. */
  async *map(stream: VectorStream, change: (series: StepSeries) => void): VectorStream {
    for await (const batch of stream) {
      for (const series of batch) {
        change(series);
        const pause = this.work(SERIES_WORK + series.values.length);
        if (pause !== undefined) await pause;
      }
      yield batch.filter(({ present }) => present.includes(1));
    }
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
        byKey.set(key, known === undefined ? series : mergeInto(known, series, conflict));
      }
    }
    yield* this.emit(byKey.values());
  }
}

export function emptySeries(labels: Labels, count: number, dropsName = false): StepSeries {
  return { labels, values: new Float64Array(count), present: new Uint8Array(count), dropsName };
}

/** The size of a label set beyond that of stored series. It stays held, because later steps copy it. */
export function longKeyBytes(key: string): number {
  return key.length > KEY_LENGTH_FREE ? KEY_COPIES * key.length : 0;
}

export function isFull(batch: readonly StepSeries[]): boolean {
  return batch.length * (SERIES_WORK + (batch[0]?.values.length ?? 0)) >= BATCH_VALUES;
}

export function lastTimeMs({ startMs, stepMs, count }: Grid): number {
  return startMs + (count - 1) * stepMs;
}

function bytesOf({ values }: StepSeries): number {
  return SERIES_BYTES + values.length * 9;
}

function mergeInto(target: StepSeries, { values, present }: StepSeries, conflict: string): StepSeries {
  for (let step = 0; step < values.length; step++) {
    if (present[step] === 0) continue;
    if (target.present[step] === 1) throw new EvaluationError(conflict);
    target.present[step] = 1;
    target.values[step] = values[step] as number;
  }
  return target;
}
