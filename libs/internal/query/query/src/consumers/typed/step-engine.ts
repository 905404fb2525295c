/**
 * Reduces each series to one value per step. Stepped queries and aggregates across hosts both use it.
 *
 * 1. Steps start at multiples of their length. Only samples in the query's range count in a step.
 * 2. A sample's increase is measured from the previous sample of its series, even one before the range.
 *    So the value of a whole step does not depend on the start of the query.
 * 3. A previous sample counts only if it is at most {@link BASELINE_DAYS} UTC days older. This bounds the
 *    search for it. The limit also holds inside the range, because of rule 2.
 */
import {
  AGGREGATIONS,
  isCounter,
  rollupOfSample,
  summarisedAs,
  type Aggregation,
  type AggregationName,
  type Rollup,
} from '@ringwatch/metrics';
import { Condenser, type Condensed, type RangeFunction } from '@ringwatch/top-k';
import type { TimeRange } from '../../model/expiry.ts';
import { ceilHour, DAY_SECONDS, HOUR_SECONDS } from '../../model/hours.ts';
import { selectMetrics, type MetricsRequest } from '../../select/select-metrics.ts';
import type { SeriesSink } from '../../select/series-sink.ts';
import { hasAbsent } from '../../sources/batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import type { Intervals } from '../../sources/source.ts';
import { checkCumulative } from './query-checks.ts';
import { SeriesTable } from './series-table.ts';

export const BASELINE_DAYS = 15;
/** The search for previous samples widens in these rounds: seconds before the range, and their alignment. */
const LOOK_BACKS = [
  [600, 600],
  [2 * HOUR_SECONDS, HOUR_SECONDS],
  [DAY_SECONDS, HOUR_SECONDS],
  [BASELINE_DAYS * DAY_SECONDS, DAY_SECONDS],
] as const;
/** Up to this number of hosts, the search reads their rollups instead of the summaries of all hosts. */
const FEW_HOSTS = 256;
const SERIES_WORK = 20;
/** By aggregation: the range function that needs the same samples. */
const CONDENSED_AS: Record<AggregationName, RangeFunction> = {
  avg: 'avg_over_time',
  min: 'min_over_time',
  max: 'max_over_time',
  last: 'last_over_time',
  increase: 'increase',
};

const piece = rollupOfSample(0, 0);

export interface StepQuery
  extends
    TimeRange,
    Pick<SeriesSink, 'addReports' | 'addIntervals'>,
    Pick<MetricsRequest, 'group' | 'metrics' | 'isFull'> {
  readonly stepSeconds: number;
  /** See {@link stepOf}. The aggregation must not be `increase`. */
  readonly isClosedAtEnd?: boolean;
  /** Each step must consist of whole intervals. */
  readonly intervals: Intervals;
  readonly aggregationOf: (key: string) => AggregationName;
  /** Receives each series' value in each step in which it has one, once, in no particular order. */
  readonly emit: (key: string, step: number, value: number, hostId: string) => void;
}

/** A step that is closed at its end begins and ends this much later, because it rounds to milliseconds. */
export const HALF_MS_SECONDS = 0.000_5;

/** Returns the start of the step that has a time. */
export function stepOf(time: number, stepSeconds: number, isClosedAtEnd = false): number {
  if (!isClosedAtEnd) return Math.floor(time / stepSeconds) * stepSeconds;
  return (Math.ceil(Math.round(time * 1_000) / (stepSeconds * 1_000)) - 1) * stepSeconds;
}

/** Runs the query, and records expired ranges as gaps of the context. */
export async function reduceSteps(context: QueryContext, query: StepQuery): Promise<void> {
  const all = new SeriesTable<SeriesSteps>();
  const seriesOf = (hostId: string, key: string): SeriesSteps => {
    const known = all.get(hostId, key);
    if (known !== undefined) return known;
    context.countSeries(1);
    if (query.group.origin === 'imported' && query.aggregationOf(key) === 'increase')
      checkCumulative(key, 'increase');
    return all.add(new SeriesSteps(hostId, key, query));
  };
  const acceptsRollups = (key: string): boolean =>
    summarisedAs(isCounter(key)).includes(query.aggregationOf(key));
  const request = { ...query, needed: query, acceptsRollups };
  const condensed: SeriesSink['condensed'] = {
    condenserOf: createCondensers(query),
    add: (hostId, key, run) => seriesOf(hostId, key).addCondensed(run),
  };
  await selectMetrics(context, request, {
    condensed: Number.isInteger(query.stepSeconds) ? condensed : undefined,
    addReports: query.addReports,
    addIntervals: query.addIntervals,
    addSamples: (hostId, key, times, values) => seriesOf(hostId, key).addSamples(times, values),
    addSummary: (hostId, key, time, rollup) => seriesOf(hostId, key).addSummary(time, rollup),
  });
  const open = all.values().flatMap((series) => series.finish() ?? []);
  await findBaselines(context, query, open);
  for (const first of open) {
    query.emit(first.key, first.step, first.increase(), first.hostId);
    await context.checkpoint(SERIES_WORK);
  }
}

function createCondensers({
  stepSeconds,
  aggregationOf,
  isClosedAtEnd = false,
}: StepQuery): (key: string) => Condenser {
  const stepMs = stepSeconds * 1_000;
  // A range includes its end, so for other steps it ends a millisecond before the next step.
  const ranges = { startMs: isClosedAtEnd ? 0 : -1, steps: Infinity, stepMs, rangeMs: stepMs };
  const known: Partial<Record<AggregationName, Condenser>> = {};
  return (key) => {
    const name = aggregationOf(key);
    known[name] ??= new Condenser({ ...ranges, function: CONDENSED_AS[name] }, !isClosedAtEnd);
    return known[name];
  };
}

/** Passes each first step the samples that precede the range, searching back until it has one. */
async function findBaselines(context: QueryContext, query: StepQuery, all: FirstStep[]): Promise<void> {
  let [open, end] = [all, query.start];
  for (const [seconds, alignment] of LOOK_BACKS) {
    const before = end;
    open = open.filter((first) => !first.hasBaseline && first.oldestBaseline < before);
    if (open.length === 0) return;
    const wanted = new SeriesTable<FirstStep>();
    for (const first of open) wanted.add(first);
    const hostIds = [...new Set(open.map(({ hostId }) => hostId))];
    const start = Math.max(0, Math.floor((query.start - seconds) / alignment) * alignment);
    const request = {
      start,
      // Whole hours can come from rollups, so a round ends at the full hour after the previous round's start.
      end: Math.min(ceilHour(end), query.start),
      group: { ...query.group, hostIds },
      metrics: query.metrics,
      intervals: { hours: true, windows: hostIds.length > FEW_HOSTS },
      needed: undefined,
    };
    await selectMetrics(context, request, {
      wants: (hostId, key) => wanted.get(hostId, key) !== undefined,
      addSamples: (hostId, key, times, values) => wanted.get(hostId, key)?.addSamples(times, values),
      addSummary: (hostId, key, time, rollup) => wanted.get(hostId, key)?.addSummary(time, rollup),
    });
    end = start;
  }
}

/** Returns the first row from `from` on whose time is not before `time`. Its cost follows the distance. */
function firstFrom(times: Float64Array, from: number, time: number): number {
  let low = from;
  let stride = 1;
  for (; (times[low + stride - 1] ?? Infinity) < time; stride *= 2) low += stride;
  for (stride >>= 1; stride > 0; stride >>= 1)
    if ((times[low + stride - 1] ?? Infinity) < time) low += stride;
  return low;
}

/** The state of one series. Its data must arrive in time order. */
class SeriesSteps {
  readonly #name: AggregationName;
  #aggregation: Aggregation;
  #step = Number.NaN;
  /** A sample from this time on is in another step or on another day. */
  #boundary = Number.NEGATIVE_INFINITY;
  #day = Number.NaN;
  /** The current step's increase before a silence that ended the baseline. */
  #carried = 0;
  #first: FirstStep | undefined;

  constructor(
    readonly hostId: string,
    readonly key: string,
    private readonly query: StepQuery,
  ) {
    this.#name = query.aggregationOf(key);
    this.#aggregation = new AGGREGATIONS[this.#name]();
  }

  /** Hot path. */
  addSamples(times: Float64Array, values: Float64Array): void {
    const isDense = !hasAbsent(values);
    for (let from = 0, to = 1; from < times.length; from = to++) {
      const first = values[from] as number;
      if (Number.isNaN(first)) continue;
      if ((times[from] as number) >= this.#boundary) this.#advance(times[from] as number, first);
      const aggregation = this.#aggregation;
      if (isDense) to = firstFrom(times, to, this.#boundary);
      if (aggregation.addAll !== undefined) aggregation.addAll(values, from, to);
      else for (let row = from; row < to; row++) aggregation.add(values[row] as number);
    }
  }

  addCondensed({ timestamps, values, counts }: Condensed): void {
    for (let row = 0; row < values.length; row++) {
      const time = (timestamps[row] as number) / 1_000;
      piece.sum = values[row] as number;
      piece.count = (counts[row] as number) - (row === 0 ? 0 : (counts[row - 1] as number));
      if (time >= this.#boundary) this.#advance(time, piece.sum);
      if (this.#name === 'avg') this.#aggregation.join(piece);
      else this.#aggregation.add(piece.sum);
    }
  }

  addSummary(time: number, rollup: Rollup): void {
    if (time >= this.#boundary) this.#advance(time, rollup.first);
    this.#aggregation.join(rollup);
  }

  /** Emits the last step. @returns the first step of an increase, which is emitted once it has a baseline. */
  finish(): FirstStep | undefined {
    this.#closeStep();
    return this.#first;
  }

  #advance(time: number, value: number): void {
    const { stepSeconds, isClosedAtEnd } = this.query;
    const day = Math.floor(time / DAY_SECONDS);
    const step = stepOf(time, stepSeconds, isClosedAtEnd);
    const isSameStep = step === this.#step;
    if (!isSameStep) this.#closeStep();
    if (this.#name === 'increase') {
      this.#first ??= new FirstStep(this.hostId, this.key, step, value, (day - BASELINE_DAYS) * DAY_SECONDS);
      if (day - this.#day > BASELINE_DAYS) {
        if (isSameStep) this.#carried += this.#aggregation.take();
        this.#aggregation = new AGGREGATIONS.increase();
      }
    }
    this.#step = step;
    this.#day = day;
    // The margin covers the rounding of a fractional step; crossing the boundary early is harmless.
    this.#boundary = Math.min(step + stepSeconds - 1e-3, (day + 1) * DAY_SECONDS);
  }

  #closeStep(): void {
    if (Number.isNaN(this.#step)) return;
    const value = this.#aggregation.take() + this.#carried;
    this.#carried = 0;
    if (this.#first?.step === this.#step) this.#first.withinStep = value;
    else if (!Number.isNaN(value)) this.query.emit(this.key, this.#step, value, this.hostId);
  }
}

/** The first step of a series' increase, which lacks the increase from the last sample before the range. */
class FirstStep {
  withinStep = 0;
  hasBaseline = false;
  readonly #before: Aggregation = new AGGREGATIONS.increase();

  /** @param oldestBaseline a sample before this time, in Unix seconds, is too old to be the baseline. */
  constructor(
    readonly hostId: string,
    readonly key: string,
    readonly step: number,
    private readonly firstValue: number,
    readonly oldestBaseline: number,
  ) {}

  addSamples(times: Float64Array, values: Float64Array): void {
    const row = values.findLastIndex((value) => !Number.isNaN(value));
    if (row < 0 || (times[row] as number) < this.oldestBaseline) return;
    this.#before.add(values[row] as number);
    this.hasBaseline = true;
  }

  addSummary(time: number, rollup: Rollup): void {
    if (time < this.oldestBaseline) return;
    this.#before.add(rollup.last);
    this.hasBaseline = true;
  }

  increase(): number {
    this.#before.take();
    this.#before.add(this.firstValue);
    return this.#before.take() + this.withinStep;
  }
}
