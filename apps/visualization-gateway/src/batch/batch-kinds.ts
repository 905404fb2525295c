/** The kinds of query in a batch. Each has the validation and the response body of its GET route. */
import type { HostScope } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';
import { parseTime } from '@ringwatch/kernel/internal/text';
import { jsonText } from '@ringwatch/live';
import type { z } from 'zod';
import { checkQuery } from '../check-query.ts';
import { ENDPOINTS } from '../prometheus/endpoints.ts';
import { invalidParameter, Parameters } from '../prometheus/parameters.ts';
import type { PrometheusApi } from '../prometheus/prometheus-api.ts';
import type { Queries } from '../queries.ts';
import { aggregateQuery, hostsQuery, latestQuery, metricsQuery, topQuery } from '../rest-schemas.ts';

export interface BatchContext {
  /** Returns the typed queries of the caller's host scope. */
  readonly queries: () => Promise<Queries>;
  readonly prometheus: PrometheusApi;
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

type Value = string | number | boolean;
/** The parameters as a URL would carry them. */
type TextParams = Readonly<Record<string, string | string[]>>;
/** Runs a validated query, and returns the pieces of its JSON result. */
export type RunQuery = (context: BatchContext) => Promise<Buffer[]>;
type Prepare = (params: TextParams, nowMs: number) => RunQuery;

const PROMQL_TIMES = new Set(['time', 'start', 'end']);

const KINDS = {
  hosts: typed(hostsQuery, (queries, query, signal) => queries.hosts(query, signal)),
  latest: typed(latestQuery, (queries, query, signal) => queries.latest(query, signal)),
  metrics: typed(metricsQuery, (queries, query, signal) => queries.metrics(query, signal)),
  aggregate: typed(aggregateQuery, (queries, query, signal) => queries.aggregate(query, signal)),
  top: typed(topQuery, (queries, query, signal) => queries.top(query, signal)),
  query: promql('query'),
  query_range: promql('query_range'),
} as const;

export const BATCH_KINDS = Object.keys(KINDS) as (keyof typeof KINDS)[];

/** @throws {Fault} `invalid_argument` for invalid parameters. */
export function prepareQuery(
  kind: keyof typeof KINDS,
  params: Readonly<Record<string, Value | Value[]>>,
  nowMs: number,
): RunQuery {
  const texts = Object.entries(params).map(
    ([name, value]) => [name, Array.isArray(value) ? value.map(String) : String(value)] as const,
  );
  return KINDS[kind](Object.fromEntries(texts), nowMs);
}

function typed<S extends z.ZodType>(
  schema: S,
  run: (queries: Queries, query: z.output<S>, signal: AbortSignal) => Promise<object>,
): Prepare {
  return (params, nowMs) => {
    const query = checkQuery(schema, params, nowMs);
    return async ({ queries, signal }) => [Buffer.from(jsonText(await run(await queries(), query, signal)))];
  };
}

function promql(path: string): Prepare {
  const endpoint = ENDPOINTS[path];
  assert(endpoint !== undefined, 'the Prometheus API has this endpoint');
  const known: readonly string[] = [...(endpoint.required ?? []), ...(endpoint.optional ?? [])];
  return (params, nowMs) => {
    const form = new URLSearchParams();
    for (const [name, value] of Object.entries(params)) {
      if (!known.includes(name)) throw invalidParameter(name, `unknown parameter; use ${known.join(', ')}`);
      if (Array.isArray(value)) throw invalidParameter(name, 'the value is a list; give a single value');
      form.set(name, String((PROMQL_TIMES.has(name) ? parseTime(value, nowMs) : undefined) ?? value));
    }
    const parameters = new Parameters('', form.toString());
    return ({ prometheus, scope, signal }) =>
      prometheus.respond(endpoint, {
        path: '',
        parameters,
        name: '',
        cacheControl: undefined,
        scope,
        signal,
      });
  };
}
