/** Compares a broker's results with a model fleet. Each function throws at the first difference. */
import { isDeepStrictEqual } from 'node:util';
import type { QueryRequest } from '@ringwatch/contracts';
import type { ResultSeries } from '../prometheus/compare-responses.ts';
import { until } from '../until.ts';
import type { BrokerReader } from './broker-reader.ts';
import { toReports } from './fleet-feed.ts';
import {
  floorTo,
  HOUR_MS,
  toQueryLabels,
  type FleetModel,
  type ModelSeries,
  type RangeMs,
} from './fleet-model.ts';

/** Rollups round their sums. */
const TOLERANCE = 1e-9;

type Point = readonly [timeMs: number, value: number];
/** By the formatted labels of a series. */
type Matrix = Map<string, readonly Point[]>;
type Reduce = (values: readonly number[]) => number;

const count: Reduce = (values) => values.length;
const max: Reduce = (values) => Math.max(...values);
const last: Reduce = (values) => values.at(-1) as number;
export const sum: Reduce = (values) => values.reduce((total, value) => total + value, 0);
/** PromQL extrapolates the 59 intervals of a full hour to 60. */
const increase: Reduce = (values) => ((last(values) - (values[0] as number)) * 60) / 59;

/** Functions of an hour, which rollups serve exactly. */
const HOURLY: readonly (readonly [fn: string, name: string, matcher: ModelSeries['labels'], Reduce])[] = [
  ['count_over_time', 'served_total', {}, count],
  ['last_over_time', 'served_total', {}, last],
  ['sum_over_time', 'queue_length', { queue: 'q0' }, sum],
  ['max_over_time', 'volume_bytes', {}, max],
  ['count_over_time', 'orders_total', {}, count],
  ['increase', 'orders_total', {}, increase],
  ['sum_over_time', 'pool_size', { pool: 'p0' }, sum],
  ['max_over_time', 'pod_bytes', {}, max],
  ['sum_over_time', 'batch_rows', {}, sum],
];

/** Compares every sample of the range, which must be within the retention. @returns their number. */
export async function checkSamples(reader: BrokerReader, model: FleetModel, range: RangeMs): Promise<number> {
  const expected: Matrix = new Map();
  for (const series of model.select(range)) {
    const points = series.timesMs.map((timeMs, i): Point => [timeMs, series.values[i] as number]);
    expected.set(formatLabels({ __name__: series.name, ...toQueryLabels(series) }), points);
  }
  const expression = `{__name__=~"${model.names.join('|')}"}[${range.endMs - range.startMs}ms]`;
  return compare(reader, { expression, endMs: range.endMs }, expected);
}

/** Compares the aggregates of each full hour of the range, at any age. @returns their number. */
export async function checkHours(reader: BrokerReader, model: FleetModel, sent: RangeMs): Promise<number> {
  const range = { startMs: sent.startMs, endMs: floorTo(sent.endMs, HOUR_MS) };
  const steps = {
    kind: 'query_range',
    startMs: range.startMs + HOUR_MS,
    endMs: range.endMs,
    stepMs: HOUR_MS,
  };
  let points = 0;
  for (const [fn, name, matcher, reduce] of HOURLY) {
    const expected: Matrix = new Map();
    for (const series of model.select(range, name, matcher)) {
      const kept: Record<string, string> = fn === 'last_over_time' ? { __name__: name } : {};
      expected.set(formatLabels({ ...kept, ...toQueryLabels(series) }), reduceHours(series, reduce));
    }
    const expression = `${fn}(${name}${formatLabels(matcher)}[1h])`;
    points += await compare(reader, { ...steps, expression }, expected);
  }
  for (const hostId of model.hostIds) await checkHourlySteps(reader, model, hostId, range);
  return points;
}

/** Compares the whole reports of each host in the range, which must be within the retention. */
export async function checkReports(reader: BrokerReader, model: FleetModel, range: RangeMs): Promise<void> {
  const all = toReports(model.select(range));
  for (const hostId of model.hostIds) {
    const reports = await reader.getReports({ hostId, when: toWhen(range), metrics: [], limit: 0 });
    const actual = reports.map(({ timestamp, intervalMs, metrics }) => ({
      hostId,
      timestamp,
      intervalMs,
      metrics: { ...metrics },
    }));
    const expected = all.filter((report) => report.hostId === hostId);
    requireEqual(reader, `the reports of ${hostId}`, actual, expected, isDeepStrictEqual);
  }
}

/** Compares the listing of the pods. Beyond the retention, the range must consist of whole days. */
export async function checkPods(reader: BrokerReader, model: FleetModel, range: RangeMs): Promise<void> {
  const { data } = await reader.query<string[]>({ kind: 'label_values', name: 'pod', ...range });
  const pods = model.select(range, 'pod_bytes').map(({ labels }) => labels['pod'] as string);
  requireEqual(reader, 'the pods', data, pods.sort(), Object.is);
}

/** Waits until history blocks alone serve the range, whose end must have settled. */
export async function waitForBlocks(reader: BrokerReader, range: RangeMs): Promise<void> {
  const counts = ['served_total', 'orders_total'].map(
    (name) => `count(sum_over_time(${name}[${range.endMs - range.startMs - 1}ms]))`,
  );
  const request = { expression: counts.join(' or '), endMs: range.endMs - 1, noCache: true };
  const isSealed = async (): Promise<boolean> => {
    const { tiers } = (await reader.query(request)).explanation;
    return tiers.blocks > 0 && tiers.logReports + tiers.chunks + tiers.pages === 0;
  };
  await until(`the history blocks of ${reader.address}`, isSealed, { intervalMs: 1_000 });
}

/** The typed API reads the rollups of reports on another path than PromQL. */
async function checkHourlySteps(
  reader: BrokerReader,
  model: FleetModel,
  hostId: string,
  range: RangeMs,
): Promise<void> {
  const key = 'queue_length{queue="q0"}';
  const steps = { seconds: HOUR_MS / 1_000, aggregations: [{ metric: 'queue_length', function: 'max' }] };
  const reports = await reader.getReports({ hostId, when: toWhen(range), metrics: [key], limit: 0, steps });
  const actual = reports.map(({ timestamp, metrics }): Point => [
    timestamp * 1_000 + HOUR_MS,
    Number(metrics[key]),
  ]);
  const series = model.select(range, 'queue_length', { queue: 'q0' }).find((one) => one.hostId === hostId);
  const expected = reduceHours(series as ModelSeries, max);
  requireEqual(reader, `the hourly steps of ${hostId}`, actual, expected, isSamePoint);
}

/** Returns a point at the end of each hour that has samples. */
function reduceHours({ timesMs, values }: ModelSeries, reduce: Reduce): Point[] {
  const hours = new Map<number, number[]>();
  for (const [i, timeMs] of timesMs.entries()) {
    const endMs = floorTo(timeMs, HOUR_MS) + HOUR_MS;
    const hour = hours.get(endMs) ?? [];
    hour.push(values[i] as number);
    hours.set(endMs, hour);
  }
  return Array.from(hours, ([endMs, hour]): Point => [endMs, reduce(hour)]);
}

async function compare(
  reader: BrokerReader,
  request: Partial<QueryRequest>,
  expected: Matrix,
): Promise<number> {
  const { data } = await reader.query<{ result: ResultSeries[] }>(request);
  const actual: Matrix = new Map();
  for (const { metric, values = [] } of data.result) {
    const points = values.map(([time, value]): Point => [Math.round(time * 1_000), Number(value)]);
    actual.set(formatLabels(metric), points);
  }
  for (const labels of new Set([...expected.keys(), ...actual.keys()])) {
    const subject = `${labels} in ${JSON.stringify(request)}`;
    requireEqual(reader, subject, actual.get(labels) ?? [], expected.get(labels) ?? [], isSamePoint);
  }
  return sum([...expected.values()].map((points) => points.length));
}

function requireEqual<T>(
  { address }: BrokerReader,
  subject: string,
  actual: readonly T[],
  expected: readonly T[],
  isSame: (actual: T, expected: T) => boolean,
): void {
  const differing = expected.findIndex((item, i) => i >= actual.length || !isSame(actual[i] as T, item));
  if (differing < 0 && actual.length === expected.length) return;
  const at = differing < 0 ? expected.length : differing;
  throw new Error(
    `${address} returned ${actual.length} items for ${subject}, expected ${expected.length}; ` +
      `item ${at} is ${JSON.stringify(actual[at])}, expected ${JSON.stringify(expected[at])}`,
  );
}

function isSamePoint([actualMs, actual]: Point, [expectedMs, expected]: Point): boolean {
  return actualMs === expectedMs && Math.abs(actual - expected) <= TOLERANCE * Math.abs(expected);
}

function formatLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${value}"`);
  return `{${pairs.sort().join()}}`;
}

function toWhen({ startMs, endMs }: RangeMs): { $case: 'range'; value: { start: number; end: number } } {
  return { $case: 'range', value: { start: startMs / 1_000, end: endMs / 1_000 } };
}
