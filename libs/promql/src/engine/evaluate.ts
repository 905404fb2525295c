/** Runs an instant query or a range query. */
import { Fault } from '@ringwatch/kernel';
import { EvaluationError, LimitError } from '../errors.ts';
import { keyOf, NO_LABELS, sortByLabels, withoutName } from '../labels.ts';
import type { Series, SeriesSource } from '../series-source.ts';
import {
  childrenOf,
  typeOf,
  unwrap,
  type Expression,
  type RangeSelector,
  type Subquery,
} from '../syntax/ast.ts';
import { typeName } from '../syntax/type-check.ts';
import { SAME_LABELS, SERIES_BYTES, SERIES_WORK, type EvaluationSettings, type Grid } from './evaluation.ts';
import { Evaluator } from './evaluator.ts';
import { selectRange, toSamples, withHistograms } from './select.ts';
import { columnBytes } from './step-series.ts';

export interface EvaluateOptions {
  readonly source: SeriesSource;
  /** The time of an instant query, or the times of a range query. Whole Unix milliseconds. */
  readonly time: number | { readonly startMs: number; readonly endMs: number; readonly stepMs: number };
  /** How far an instant selector looks back. Default: five minutes. */
  readonly lookbackMs?: number;
  /** The step of a subquery that states none. Default: one minute. */
  readonly subqueryStepMs?: number;
  /** Defaults: 11,000 steps, and 256 MiB of intermediate results. A subquery may have 100 times the steps. */
  readonly limits?: { readonly stepsMax?: number; readonly memoryBytesMax?: number };
  readonly signal?: AbortSignal;
  /** Called after each fraction of a millisecond of work, with its size in samples. It may pause or throw. */
  readonly checkpoint?: (work: number) => Promise<void> | undefined;
  /** Called with each change of the bytes of intermediate results, for a budget that evaluations share. */
  readonly onHold?: ((bytes: number) => void) | undefined;
  /** Called with each series of an instant vector's result, before the evaluation ends. It may throw. */
  readonly onResult?: ((series: Series) => void) | undefined;
  /** Prometheus' feature `promql-delayed-name-removal`. Default: false. */
  readonly delaysNameRemoval?: boolean;
  /** False evaluates everything in TypeScript, with the same results. Default: true. */
  readonly usesKernels?: boolean;
}

/** Times are Unix milliseconds. Each series of a `vector` has one sample. */
export type QueryValue =
  | { readonly type: 'scalar'; readonly timestamp: number; readonly value: number }
  | { readonly type: 'string'; readonly timestamp: number; readonly value: string }
  | { readonly type: 'vector' | 'matrix'; readonly series: readonly Series[] };

export interface QueryResult {
  readonly value: QueryValue;
  readonly warnings: readonly string[];
  readonly infos: readonly string[];
}

const ORDERING = new Set(['sort', 'sort_desc', 'topk', 'bottomk']);

/**
 * Series are ordered by their labels, unless an instant query sorts them by value.
 * @throws {EvaluationError} {LimitError}, a `Fault` with `invalid_argument` for an invalid range, and
 *   whatever the source, the signal or the checkpoint throws.
 */
export async function evaluate(expression: Expression, options: EvaluateOptions): Promise<QueryResult> {
  return evaluateWith(new Evaluator(settingsOf(options), expression), expression, options.time);
}

export async function evaluateWith(
  evaluator: Evaluator,
  expression: Expression,
  time: EvaluateOptions['time'],
): Promise<QueryResult> {
  const value =
    typeof time === 'number'
      ? await evaluateInstant(evaluator, expression, time)
      : await evaluateRange(evaluator, expression);
  return { value, warnings: [...evaluator.warnings], infos: [...evaluator.infos] };
}

export function settingsOf(options: EvaluateOptions): EvaluationSettings {
  const { source, time, lookbackMs = 300_000, subqueryStepMs = 60_000, delaysNameRemoval = false } = options;
  const { signal = new AbortController().signal, checkpoint = () => undefined, usesKernels = true } = options;
  const { stepsMax = 11_000, memoryBytesMax = 256 * 1024 * 1024 } = options.limits ?? {};
  const query = typeof time === 'number' ? { startMs: time, endMs: time, stepMs: 0 } : time;
  const limits = { stepsMax, memoryBytesMax };
  return {
    source,
    signal,
    checkpoint,
    onHold: options.onHold,
    onResult: options.onResult,
    limits,
    lookbackMs,
    subqueryStepMs,
    delaysNameRemoval,
    usesKernels,
    query,
  };
}

async function evaluateInstant(
  evaluator: Evaluator,
  expression: Expression,
  timestamp: number,
): Promise<QueryValue> {
  const grid = { startMs: timestamp, stepMs: 0, count: 1 };
  const node = unwrap(expression);
  if (node.kind === 'string') return { type: 'string', timestamp, value: node.value };
  if (node.kind === 'range' || node.kind === 'subquery')
    return { type: 'matrix', series: await samplesIn(evaluator, node, grid) };
  if (typeOf(node) === 'scalar')
    return { type: 'scalar', timestamp, value: (await evaluator.scalar(node, grid))[0] as number };
  const series = await finalSeries(evaluator, node, grid);
  return { type: 'vector', series: ordersByValue(node) ? series : byLabels(series) };
}

async function evaluateRange(evaluator: Evaluator, expression: Expression): Promise<QueryValue> {
  const { query, limits } = evaluator.settings;
  const { startMs, endMs, stepMs } = query;
  const type = typeOf(expression);
  if (!(endMs >= startMs)) throw invalid('end timestamp must not be before start time');
  if (!(stepMs > 0))
    throw invalid('zero or negative query resolution step widths are not accepted. Try a positive integer');
  if (type !== 'scalar' && type !== 'vector')
    throw invalid(
      `invalid expression type "${typeName(expression)}" for range query, must be Scalar or instant Vector`,
    );
  // As in Prometheus, the limit counts the intervals between evaluation times.
  const steps = Math.floor((endMs - startMs) / stepMs);
  if (steps > limits.stepsMax) throw new LimitError('stepsMax', limits.stepsMax, steps);
  const grid = { startMs, stepMs, count: steps + 1 };
  if (type === 'vector')
    return { type: 'matrix', series: byLabels(await finalSeries(evaluator, expression, grid)) };
  const values = await evaluator.scalar(expression, grid);
  const timestamps = values.map((_, step) => startMs + step * stepMs);
  return { type: 'matrix', series: [{ labels: NO_LABELS, timestamps, values }] };
}

async function finalSeries(evaluator: Evaluator, expression: Expression, grid: Grid): Promise<Series[]> {
  let stream = evaluator.vector(expression, grid);
  if (evaluator.settings.delaysNameRemoval) {
    const nameless = evaluator.map(stream, (series) => {
      if (series.dropsName) series.labels = withoutName(series.labels);
    });
    stream = evaluator.merged(nameless);
  }
  const all: Series[] = [];
  for await (const batch of stream) {
    evaluator.hold(batch.length * (SERIES_BYTES + 16 * grid.count));
    for (const series of batch) {
      const samples = toSamples(series, grid);
      evaluator.hold(columnBytes(samples.histograms));
      evaluator.settings.onResult?.(samples);
      all.push(samples);
    }
    await evaluator.work(batch.length * grid.count);
  }
  return all;
}

/** The result of an instant query whose expression is a range vector. */
async function samplesIn(
  evaluator: Evaluator,
  node: RangeSelector | Subquery,
  grid: Grid,
): Promise<Series[]> {
  const { ends, rangeMs, series: batches } = selectRange(evaluator, node, grid);
  const all = new Map<string, Series>();
  for await (const batch of batches) {
    for (const { labels: named, timestamps, values, histograms, dropsName } of batch) {
      const from = timestamps.findIndex((timeMs) => timeMs > ends.startMs - rangeMs);
      const to = timestamps.findLastIndex((timeMs) => timeMs <= ends.startMs) + 1;
      if (from < 0 || from >= to) continue;
      const labels = dropsName === true ? withoutName(named) : named;
      if (all.has(keyOf(labels))) throw new EvaluationError(SAME_LABELS);
      const floats = { labels, timestamps: timestamps.slice(from, to), values: values.slice(from, to) };
      const samples = withHistograms(floats, histograms?.slice(from, to));
      evaluator.hold(SERIES_BYTES + 16 * (to - from) + columnBytes(samples.histograms));
      all.set(keyOf(labels), samples);
      await evaluator.work(SERIES_WORK + values.length);
    }
  }
  return byLabels([...all.values()]);
}

export function ordersByValue(node: Expression): boolean {
  const name = node.kind === 'call' ? node.name : node.kind === 'aggregation' ? node.operator : '';
  return ORDERING.has(name) || childrenOf(node).some(ordersByValue);
}

function byLabels(series: readonly Series[]): Series[] {
  return sortByLabels(series, ({ labels }) => labels);
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'range_invalid' });
}
