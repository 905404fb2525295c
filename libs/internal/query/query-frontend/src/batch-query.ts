/** Prepares one query of a batch, with the validation and the response body of its GET route. */
import type { HostScope } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';
import { parseTime } from '@ringwatch/kernel/text';
import { jsonText } from '@ringwatch/live';
import type { z } from 'zod';
import { checkQuery } from './typed/check-query.ts';
import type { Endpoint } from './prometheus/endpoints.ts';
import { invalidParameter, Parameters } from './parameters.ts';
import type { PrometheusApi } from './prometheus/prometheus-api.ts';
import type { Queries } from './typed/queries.ts';

export interface BatchContext {
  /** Returns the typed queries of the caller's host scope. */
  readonly queries: () => Promise<Queries>;
  readonly prometheus: PrometheusApi;
  readonly client: string;
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

type Value = string | number | boolean;
/** The parameters as a URL would carry them. */
type TextParams = Readonly<Record<string, string | string[]>>;
/** Runs a validated query, and returns the pieces of its JSON result. */
export type RunQuery = (context: BatchContext) => Promise<Buffer[]>;
export type Prepare = (params: TextParams, nowMs: number) => RunQuery;
export type TypedQuery<Query> = (queries: Queries, query: Query, signal: AbortSignal) => Promise<object>;

/** The part of a route's declaration that makes the route a kind of batched query. */
export interface Batchable {
  readonly prepareBatched?: Prepare;
}

interface BatchRoute extends Batchable {
  readonly path: string;
  readonly right: string;
}

const PROMQL_TIMES = new Set(['time', 'start', 'end']);

/** Returns the kinds of query by name, which is the last segment of the route's path. */
export function batchKindsOf(routes: readonly BatchRoute[]): ReadonlyMap<string, Prepare> {
  const kinds = new Map<string, Prepare>();
  for (const { path, right, prepareBatched } of routes) {
    if (prepareBatched === undefined) continue;
    const kind = path.slice(path.lastIndexOf('/') + 1);
    assert(right === 'read', `${path} requires ${right}, but a batch checks only the right read`);
    assert(!kinds.has(kind), `two routes have the batch kind ${kind}`);
    kinds.set(kind, prepareBatched);
  }
  return kinds;
}

/** @throws {Fault} `invalid_argument` for invalid parameters. */
export function prepareQuery(
  prepare: Prepare,
  params: Readonly<Record<string, Value | Value[]>>,
  nowMs: number,
): RunQuery {
  const texts = Object.entries(params).map(
    ([name, value]) => [name, Array.isArray(value) ? value.map(String) : String(value)] as const,
  );
  return prepare(Object.fromEntries(texts), nowMs);
}

export function typedKind<S extends z.ZodType>(schema: S, run: TypedQuery<z.output<S>>): Prepare {
  return (params, nowMs) => {
    const query = checkQuery(schema, params, nowMs);
    return async ({ queries, signal }) => [Buffer.from(jsonText(await run(await queries(), query, signal)))];
  };
}

export function promqlKind(endpoint: Endpoint): Prepare {
  const known: readonly string[] = [...(endpoint.required ?? []), ...(endpoint.optional ?? [])];
  return (params, nowMs) => {
    const form = new URLSearchParams();
    for (const [name, value] of Object.entries(params)) {
      if (!known.includes(name)) throw invalidParameter(name, `unknown parameter; use ${known.join(', ')}`);
      if (Array.isArray(value)) throw invalidParameter(name, 'the value is a list; give a single value');
      form.set(name, String((PROMQL_TIMES.has(name) ? parseTime(value, nowMs) : undefined) ?? value));
    }
    const parameters = new Parameters('', form.toString());
    return ({ prometheus, client, scope, signal }) =>
      prometheus.respond(endpoint, {
        path: '',
        parameters,
        name: '',
        cacheControl: undefined,
        client,
        scope,
        signal,
      });
  };
}
