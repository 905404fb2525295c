/** The client for the gateway's Prometheus API. */
import { request } from '../live/rest.ts';

export const PROMETHEUS_API = '/prometheus/api/v1';

export type Labels = Readonly<Record<string, string>>;

/** The value is text, because JSON has no `NaN` or `+Inf`. */
export type Sample = readonly [seconds: number, value: string];

export interface QuerySeries {
  readonly metric: Labels;
  readonly values: readonly Sample[];
}

/** The result of any query as a list of series. A scalar or a string is one series without labels. */
export interface QueryResult {
  readonly type: QueryData['resultType'];
  readonly series: readonly QuerySeries[];
  /** True if the result has more series than the request's limit. */
  readonly truncated: boolean;
  /** The gaps in the data, and the evaluator's annotations. */
  readonly warnings: readonly string[];
}

/** The evaluation times of a range query, in Unix seconds. Both ends are inclusive. */
export interface Steps {
  readonly start: number;
  readonly end: number;
  readonly step: number;
}

type QueryData =
  | { readonly resultType: 'scalar' | 'string'; readonly result: Sample }
  | { readonly resultType: 'vector'; readonly result: readonly { metric: Labels; value: Sample }[] }
  | { readonly resultType: 'matrix'; readonly result: readonly QuerySeries[] };

interface QueryResponse {
  readonly data: QueryData;
  readonly warnings?: readonly string[];
  readonly infos?: readonly string[];
}

const TRUNCATED = 'results truncated due to limit';
/** Longer parameters are sent as a form, because proxies limit the length of a URL. */
const URL_PARAMETERS_MAX = 2_000;

/** Evaluates `query` at each step, and returns at most `limit` series. @throws {Problem} */
export function queryRange(
  query: string,
  { start, end, step }: Steps,
  limit: number,
  signal: AbortSignal,
): Promise<QueryResult> {
  return run('query_range', { query, start, end, step, limit }, signal);
}

/** Evaluates `query` at `time` (Unix seconds), and returns at most `limit` series. @throws {Problem} */
export function queryInstant(
  query: string,
  time: number,
  limit: number,
  signal: AbortSignal,
): Promise<QueryResult> {
  return run('query', { query, time, limit }, signal);
}

async function run(
  endpoint: string,
  parameters: Readonly<Record<string, string | number>>,
  signal: AbortSignal,
): Promise<QueryResult> {
  const form = new URLSearchParams(Object.entries(parameters).map(([name, value]) => [name, String(value)]));
  const [path, text] = [`${PROMETHEUS_API}/${endpoint}`, form.toString()];
  const response = await (text.length <= URL_PARAMETERS_MAX
    ? request(`${path}?${text}`, { signal })
    : request(path, { method: 'POST', body: form, signal }));
  const { data, warnings = [], infos = [] } = (await response.json()) as QueryResponse;
  return {
    type: data.resultType,
    series: seriesOf(data),
    truncated: warnings.includes(TRUNCATED),
    warnings: [...warnings, ...infos].filter((warning) => warning !== TRUNCATED),
  };
}

function seriesOf(data: QueryData): readonly QuerySeries[] {
  if (data.resultType === 'matrix') return data.result;
  if (data.resultType === 'vector')
    return data.result.map(({ metric, value }) => ({ metric, values: [value] }));
  return [{ metric: {}, values: [data.result] }];
}
