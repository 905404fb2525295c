/**
 * Reduces each series to one value per step, for the functions that summaries cannot serve: a rate needs the
 * times of samples, and a quantile needs all of their values.
 */
import { increaseBetween } from '@ringwatch/metrics';
import { ONLY_SAMPLES, selectMetrics } from '../../select/select-metrics.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { quantileOf } from './quantiles.ts';
import { checkCumulative } from './query-checks.ts';
import { SeriesTable } from './series-table.ts';
import type { StepQuery } from './step-engine.ts';

/** A rate reads this far before its range, for the sample that precedes the first step. */
const RATE_LOOKBACK_SECONDS = 600;
/** The bytes of a value in a growing array. */
export const HELD_VALUE_BYTES = 12;

export type SampleFunction = 'rate' | { readonly quantile: number };
type SampleQuery = Pick<StepQuery, 'start' | 'end' | 'group' | 'metrics' | 'stepSeconds' | 'emit'>;

/** The state of one series. Samples arrive in time order. */
interface Reducer {
  /** The number of values that it holds. */
  readonly held: number;
  add(time: number, value: number): void;
  /** Returns the value of the step, or NaN if it has none, and starts the next step. */
  take(): number;
}

interface SeriesState {
  readonly hostId: string;
  readonly key: string;
  readonly reducer: Reducer;
  /** -1 before the range. */
  step: number;
}

/** Runs the query, and records expired ranges as gaps of the context. */
export async function reduceSamples(
  context: QueryContext,
  query: SampleQuery,
  reduction: SampleFunction,
): Promise<void> {
  const { start, stepSeconds } = query;
  const all = new SeriesTable<SeriesState>();
  const closeStep = ({ hostId, key, reducer, step }: SeriesState): void => {
    const value = reducer.take();
    if (step >= 0 && !Number.isNaN(value)) query.emit(key, step, value, hostId);
  };
  const addSeries = (hostId: string, key: string): SeriesState => {
    context.countSeries(1);
    if (reduction === 'rate' && query.group.origin === 'imported') checkCumulative(key, reduction);
    const reducer = reduction === 'rate' ? new Rate() : new Quantile(reduction.quantile);
    return all.add({ hostId, key, reducer, step: -1 });
  };
  let held = 0;
  const addSamples = (hostId: string, key: string, times: Float64Array, values: Float64Array): void => {
    const series = all.get(hostId, key) ?? addSeries(hostId, key);
    held -= series.reducer.held;
    for (let row = 0; row < times.length; row++) {
      const [time, value] = [times[row] as number, values[row] as number];
      if (Number.isNaN(value)) continue;
      const step = time < start ? -1 : Math.floor(time / stepSeconds) * stepSeconds;
      if (step !== series.step) closeStep(series);
      series.step = step;
      series.reducer.add(time, value);
    }
    held += series.reducer.held;
    context.checkMemory(held * HELD_VALUE_BYTES);
  };
  const from = reduction === 'rate' ? Math.max(0, start - RATE_LOOKBACK_SECONDS) : start;
  const request = { ...query, start: from, intervals: ONLY_SAMPLES, needed: query };
  await selectMetrics(context, request, { addSamples });
  for (const series of all.values()) {
    const pause = context.checkpoint(1 + series.reducer.held);
    closeStep(series);
    if (pause !== undefined) await pause;
  }
}

/** A counter's increase in a step, divided by the time between the samples that measure it. */
class Rate implements Reducer {
  readonly held = 0;
  #lastTime = Number.NaN;
  #lastValue = Number.NaN;
  #increase = 0;
  #seconds = 0;

  add(time: number, value: number): void {
    if (!Number.isNaN(this.#lastTime)) {
      this.#increase += increaseBetween(this.#lastValue, value);
      this.#seconds += time - this.#lastTime;
    }
    this.#lastTime = time;
    this.#lastValue = value;
  }

  take(): number {
    const rate = this.#increase / this.#seconds;
    this.#increase = 0;
    this.#seconds = 0;
    return rate;
  }
}

class Quantile implements Reducer {
  #values: number[] = [];

  constructor(private readonly quantile: number) {}

  get held(): number {
    return this.#values.length;
  }

  add(_time: number, value: number): void {
    this.#values.push(value);
  }

  take(): number {
    const values = this.#values;
    this.#values = [];
    return values.length === 0 ? Number.NaN : quantileOf(this.quantile, values);
  }
}
