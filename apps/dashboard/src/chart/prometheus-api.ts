/** The client for the gateway's Prometheus API. */
import { filterSamples, hasSamples, type Steps } from '@ringwatch/dashboards';
import { seriesOfResult, type QueryData, type QuerySeries } from '@ringwatch/kernel/text';
import { request } from '../live/rest.ts';
import { presentSeconds } from '../live/server-clock.ts';

export const PROMETHEUS_API = '/prometheus/api/v1';

export type { Steps };
export type Labels = QuerySeries['metric'];
export type Sample = QuerySeries['values'][number];

/** The result of any query as a list of series. A scalar or a string is one series without labels. */
export interface QueryResult {
  readonly series: readonly QuerySeries[];
  /** True if the result has more series than the request's limit. */
  readonly truncated: boolean;
  /** The gaps in the data, and the evaluator's annotations. */
  readonly warnings: readonly string[];
}

interface QueryResponse {
  readonly data: QueryData;
  readonly warnings?: readonly string[];
  readonly infos?: readonly string[];
}

/** The prefix of a warning that describes a gap in the data. */
export const PARTIAL = 'partial response: ';
/** The prefix of a notice that reports no problem. */
export const INFO = 'PromQL info: ';
const TRUNCATED = 'results truncated due to limit';
/** Longer parameters are sent as a form, because proxies limit the length of a URL. */
const URL_PARAMETERS_MAX = 2_000;

export function isPartial(warning: string): boolean {
  return warning.startsWith(PARTIAL);
}

export function isInfo(warning: string): boolean {
  return warning.startsWith(INFO);
}

/** Returns at most `limit` series of `query`, at each step up to the present. @throws {Problem} */
export async function queryRange(
  query: string,
  { start, end, step }: Steps,
  limit: number,
  signal: AbortSignal,
): Promise<QueryResult> {
  const startedMs = performance.now();
  const result = await run('query_range', { query, start, end, step, limit }, signal);
  // The response may have corrected the present, so the time of the request is computed afterwards.
  const elapsedSeconds = Math.floor((performance.now() - startedMs) / 1_000);
  return omitFuture(result, presentSeconds() - elapsedSeconds);
}

/** The API evaluates future steps too. A gauge then repeats its last sample, and a rate sinks to zero. */
export function omitFuture(result: QueryResult, present = presentSeconds()): QueryResult {
  const series = result.series
    .map((each) => filterSamples(each, (time) => time <= present))
    .filter(hasSamples);
  return { ...result, series };
}

/**
 * Evaluates `query`, and returns at most `limit` series.
 * @param time Unix seconds. Undefined, or a future time, means the present on the server's clock.
 * @throws {Problem}
 */
export function queryInstant(
  query: string,
  time: number | undefined,
  limit: number,
  signal: AbortSignal,
): Promise<QueryResult> {
  const isPast = time !== undefined && time <= presentSeconds();
  return run('query', { query, ...(isPast && { time }), limit }, signal);
}

async function run(
  endpoint: string,
  parameters: Readonly<Record<string, string | number>>,
  signal: AbortSignal,
): Promise<QueryResult> {
  const form = new URLSearchParams(Object.entries(parameters).map(([name, value]) => [name, String(value)]));
  const { data, warnings = [], infos = [] } = await callApi<QueryResponse>(endpoint, form, signal);
  return {
    series: seriesOfResult(data),
    truncated: warnings.includes(TRUNCATED),
    warnings: [...warnings, ...infos].filter((warning) => warning !== TRUNCATED),
  };
}

/** @throws {Problem} */
export async function callApi<Body>(
  endpoint: string,
  form: URLSearchParams,
  signal: AbortSignal,
): Promise<Body> {
  const path = `${PROMETHEUS_API}/${endpoint}`;
  const text = form.toString();
  const response = await (text.length <= URL_PARAMETERS_MAX
    ? request(`${path}?${text}`, { signal })
    : request(path, { method: 'POST', body: form, signal }));
  return (await response.json()) as Body;
}
