/** The history of one host, downsampled to one report per step that has any report. */
import type {
  Aggregation,
  GetMetricsReply,
  GetMetricsRequest,
  Range,
  Steps,
  StepSample,
} from '@ringwatch/contracts';
import {
  isAggregation,
  isCounter,
  metricName,
  packValues,
  PAGE_BYTES_MAX,
  schemaOf,
  SeriesSelector,
  type AggregationName,
  type Report,
} from '@ringwatch/metrics';
import { HOUR_SECONDS } from '../../model/hours.ts';
import { checkReachable } from '../../port/unreachable.ts';
import { selectHosts } from '../../select/host-selection.ts';
import type { SummaryColumns } from '../../sources/batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import {
  checkMetrics,
  checkQueriedHost,
  checkRange,
  checkStepCount,
  hostNotFound,
  invalid,
  pageSize,
} from './query-checks.ts';
import { metricsReply } from './replies.ts';
import { HALF_MS_SECONDS, reduceSteps, stepOf } from './step-engine.ts';

/** A report's interval is a 32-bit field. */
const INTERVAL_MS_MAX = 2 ** 32 - 1;
/** The estimated memory of one cell in a {@link StepTable}, with the room for its growth. */
const CELL_BYTES = 16;

export interface SteppedRequest extends GetMetricsRequest {
  readonly range: Range;
  readonly steps: Steps;
}

/**
 * @throws {Fault} `invalid_argument` with the reason `step_invalid`, `too_many_steps` or
 *   `aggregation_unknown`; `not_found` for an unknown host.
 */
export async function steppedReports(
  request: SteppedRequest,
  context: QueryContext,
): Promise<GetMetricsReply> {
  const { hostId, metrics, range, steps } = request;
  const { stepsMax } = context.limits;
  await checkQueriedHost(hostId, context);
  checkMetrics(metrics);
  checkRange(range);
  const stepSeconds = steps.seconds;
  if (!(stepSeconds >= 1) || !Number.isFinite(stepSeconds))
    throw invalid('step_invalid', `the step is ${stepSeconds} s; use a finite step of at least 1 s`);
  checkStepCount(range, Math.ceil((range.end - range.start) / stepSeconds), stepsMax);
  const aggregationOf = aggregationChoice(steps.aggregations);
  const isClosedAtEnd = steps.closedAtEnd === true;
  if (isClosedAtEnd) checkClosedSteps(steps);
  const shift = isClosedAtEnd ? HALF_MS_SECONDS : 0;
  const [group] = (await selectHosts(context, { hostIds: [hostId], metrics })).cohorts;
  checkReachable(context.gaps);
  if (group === undefined && context.gaps.length === 0) throw hostNotFound(hostId);
  const table = new StepTable(context, stepSeconds, isClosedAtEnd, pageSize(request.limit, stepsMax));
  if (group !== undefined)
    await reduceSteps(context, {
      start: range.start + shift,
      end: range.end + shift,
      isClosedAtEnd,
      group,
      metrics,
      stepSeconds,
      aggregationOf,
      intervals: { windows: false, hours: !isClosedAtEnd && stepSeconds % HOUR_SECONDS === 0 },
      addReports: (times) => table.addReports(times),
      addIntervals: (hours) => table.addHours(hours),
      isFull: () => table.isFull,
      emit: (key, step, value) => table.set(key, step, value),
    });
  const { reports, nextStart } = table.page(hostId);
  const tier = table.hasHours ? 'hours' : 'reports';
  const reply = metricsReply(context, request, reports, nextStart);
  return { ...reply, tier, stepSamples: { steps: table.samplesBefore(reply.nextStart) } };
}

function checkClosedSteps({ seconds, aggregations }: Steps): void {
  if (!Number.isInteger(seconds))
    throw invalid('step_invalid', `the step is ${seconds} s; with closed=end, use whole seconds`);
  if (aggregations.some(({ function: name }) => name === 'increase'))
    throw invalid('aggregation_unknown', 'closed=end excludes increase; use avg, min, max or last');
}

/** Collects the values of the steps of one page. */
class StepTable {
  hasHours = false;
  /** The steps that have a report, by their start, ascending. */
  readonly #rows = new Map<
    number,
    { readonly position: number; reports: number; lastTimestamp: number | undefined }
  >();
  /** By key, and then by the position of the step. */
  readonly #columns = new Map<string, number[]>();
  #cells = 0;

  constructor(
    private readonly context: QueryContext,
    private readonly stepSeconds: number,
    private readonly isClosedAtEnd: boolean,
    private readonly limit: number,
  ) {}

  /** The steps of the page: the limit, or fewer if more would not fit into a message. */
  get #pageSteps(): number {
    return Math.min(this.limit, Math.ceil(PAGE_BYTES_MAX / (this.#columns.size * 8)));
  }

  /** True once a step beyond the page has begun, so that all steps of the page are complete. */
  get isFull(): boolean {
    return this.#rows.size > this.#pageSteps;
  }

  addReports(times: Float64Array): void {
    for (let from = 0, to = 1; from < times.length; from = to++) {
      const step = this.#stepOf(times[from] as number);
      while (to < times.length && this.#stepOf(times[to] as number) === step) to++;
      this.#count(times[from] as number, to - from, times[to - 1]);
    }
  }

  addHours(hours: readonly SummaryColumns[]): void {
    this.hasHours = true;
    for (const { start, reports = 0 } of hours) this.#count(start, reports, undefined);
  }

  /** The reports behind each step that starts before `end`. */
  samplesBefore(end = Infinity): StepSample[] {
    const rows = [...this.#rows].filter(([step]) => step < end);
    return rows.map(([, { reports, lastTimestamp }]) => ({ reports, lastTimestamp }));
  }

  #stepOf(time: number): number {
    return stepOf(time, this.stepSeconds, this.isClosedAtEnd);
  }

  #count(time: number, reports: number, lastTimestamp: number | undefined): void {
    const step = this.#stepOf(time);
    const row = this.#rows.get(step);
    if (row === undefined) this.#rows.set(step, { position: this.#rows.size, reports, lastTimestamp });
    else {
      row.reports += reports;
      row.lastTimestamp = lastTimestamp;
    }
  }

  set(key: string, step: number, value: number): void {
    const position = this.#rows.get(step)?.position ?? Infinity;
    if (position >= this.#pageSteps) return;
    let column = this.#columns.get(key);
    if (column === undefined) {
      column = [];
      this.#columns.set(key, column);
    }
    this.#cells += Math.max(0, position + 1 - column.length);
    this.context.checkMemory(this.#cells * CELL_BYTES);
    while (column.length < position) column.push(Number.NaN);
    column[position] = value;
  }

  page(hostId: string): { readonly reports: Report[]; readonly nextStart: number | undefined } {
    const steps = [...this.#rows.keys()];
    const schema = schemaOf([...this.#columns.keys()]);
    const columns = schema.keys.map((key) => this.#columns.get(key));
    const intervalMs = Math.min(Math.round(this.stepSeconds * 1_000), INTERVAL_MS_MAX);
    const reports = steps.slice(0, this.#pageSteps).map((timestamp, position) => {
      const values = packValues(columns.map((column) => column?.[position] ?? Number.NaN));
      return { hostId, timestamp, intervalMs, labels: undefined, schema, values, late: false };
    });
    return { reports, nextStart: steps[reports.length] };
  }
}

/**
 * Returns the aggregation of a series. The most specific entry wins: its exact key, then a selector with some
 * of its labels, its metric name, the entry for all metrics, and last the default of its type.
 */
function aggregationChoice(aggregations: readonly Aggregation[]): (key: string) => AggregationName {
  checkMetrics(aggregations);
  const byMetric = new Map<string, AggregationName>();
  for (const { metric, function: name } of aggregations) {
    if (!isAggregation(name)) {
      const detail = `unknown aggregation ${JSON.stringify(name)}; use avg, min, max, last or increase`;
      throw invalid('aggregation_unknown', detail);
    }
    byMetric.set(metric, name);
  }
  const labelled = [...byMetric]
    .map(([metric, name]) => ({ selector: new SeriesSelector(metric), name }))
    .filter(({ selector }) => selector.hasLabels);
  const chosen = new Map<string, AggregationName>();
  return (key) => {
    const name =
      chosen.get(key) ??
      byMetric.get(key) ??
      labelled.find(({ selector }) => selector.select([key]).length > 0)?.name ??
      byMetric.get(metricName(key)) ??
      byMetric.get('') ??
      (isCounter(key) ? 'last' : 'avg');
    chosen.set(key, name);
    return name;
  };
}
