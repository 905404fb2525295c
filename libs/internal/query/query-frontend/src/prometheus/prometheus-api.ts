/** Runs Prometheus API requests on the brokers. The result bytes are passed on without being parsed. */
import type { BrokerQueries, QueryResult } from '@ringwatch/broker-client';
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import type { RulesApi } from '../alerts/rules-api.ts';
import { brokerFault } from '../broker-fault.ts';
import {
  brokerExplanation,
  type BrokerResult,
  type CachedRequest,
  type QueryCache,
  type RunOptions,
} from '../cache/query-cache.ts';
import type { Endpoint } from './endpoints.ts';
import { invalidParameter } from '../parameters.ts';
import type { StatusApi } from './status-api.ts';

export interface ApiRequest extends CachedRequest {
  /** The path parameter, or an empty string. */
  readonly name: string;
  /** For the brokers' slow-query log. */
  readonly client: string;
}

export type UncachedRequest = Pick<ApiRequest, 'parameters' | 'scope' | 'client' | 'signal'>;

const SUCCESS_START = Buffer.from('{"status":"success","data":');
const END = Buffer.from('}');

export class PrometheusApi {
  constructor(
    private readonly brokers: Pick<BrokerQueries, 'query'>,
    private readonly deadlineMs: number,
    private readonly cache: QueryCache,
    private readonly listings: { readonly rules: RulesApi; readonly status: StatusApi },
  ) {}

  /** @returns the pieces of the response body. @throws {Fault} if the request is invalid or fails. */
  async respond(endpoint: Endpoint, given: ApiRequest): Promise<Buffer[]> {
    if ('data' in endpoint) return [SUCCESS_START, Buffer.from(JSON.stringify(endpoint.data)), END];
    if ('listing' in endpoint)
      return [Buffer.from(JSON.stringify(await this.listings.rules.respond(endpoint.listing, given)))];
    if ('status' in endpoint) {
      const result = await this.listings.status.respond(endpoint.status, given);
      return [Buffer.from(JSON.stringify({ status: 'success', ...result }))];
    }
    const request = withCaller(endpoint.request(given.parameters, given.name), given);
    const deadlineMs = this.#readDeadlineMs(given);
    const { value, explain } = await this.cache.serve(
      given,
      (options) => this.#query(request, deadlineMs, options),
      (pieces) => pieces.reduce((sum, { length }) => sum + length, 0),
    );
    const end = explain === undefined ? END : Buffer.from(`,"explain":${JSON.stringify(explain)}}`);
    return [SUCCESS_START, ...value, end];
  }

  /** Runs a query for the caller, and returns the broker's result unchanged. @throws as {@link respond}. */
  async run(request: Partial<QueryRequest>, given: UncachedRequest): Promise<QueryResult> {
    const deadlineMs = this.#readDeadlineMs(given);
    try {
      return await this.brokers.query(withCaller(request, given), { deadlineMs, signal: given.signal });
    } catch (error) {
      throw this.#publicFault(toFault(error), request, deadlineMs);
    }
  }

  #readDeadlineMs({ parameters }: UncachedRequest): number {
    const timeoutMs = parameters.durationMs('timeout') ?? Infinity;
    if (timeoutMs <= 0)
      throw invalidParameter('timeout', `the timeout is ${timeoutMs} ms; use at least 1 ms`);
    return Math.min(timeoutMs, this.deadlineMs);
  }

  async #query(
    request: Partial<QueryRequest>,
    deadlineMs: number,
    { signal, explain, noCache }: RunOptions,
  ): Promise<BrokerResult<Buffer[]>> {
    try {
      const sent = { ...request, ...(explain && { explain }), ...(noCache && { noCache }) };
      const result = await this.brokers.query(sent, { deadlineMs, signal });
      const isPartial = result.completeness?.partial === true;
      return { value: dataAndAnnotations(result), isPartial, broker: brokerExplanation(result) };
    } catch (error) {
      throw this.#publicFault(toFault(error), request, deadlineMs);
    }
  }

  #publicFault(fault: Fault, request: Partial<QueryRequest>, deadlineMs: number): Fault {
    if (fault.code === 'invalid_argument' && fault.reason.startsWith('promql_'))
      return invalidParameter(nameParsedParameter(request), fault.detail);
    if (fault.code !== 'deadline_exceeded') return brokerFault(fault);
    const setting =
      deadlineMs < this.deadlineMs
        ? 'the parameter "timeout"'
        : "the gateway's --query-deadline-ms (RINGWATCH_QUERY_DEADLINE_MS)";
    const remedy = `select fewer series or a shorter range, or raise ${setting}`;
    return new Fault(fault.code, `query timed out after ${deadlineMs} ms; ${remedy}`, { cause: fault });
  }
}

function withCaller(
  request: Partial<QueryRequest>,
  { client, scope }: UncachedRequest,
): Partial<QueryRequest> {
  return { ...request, client, ...(!scope.isAll && { onlyHosts: { patterns: scope.patterns } }) };
}

function nameParsedParameter({ kind, selectors }: Partial<QueryRequest>): string {
  if (kind === 'target_metadata') return 'match_target';
  return selectors === undefined ? 'query' : 'match[]';
}

function dataAndAnnotations({ pieces, warnings, infos }: QueryResult): Buffer[] {
  const field = (name: string, texts: readonly string[]): string =>
    texts.length === 0 ? '' : `,"${name}":${JSON.stringify(texts)}`;
  return [...pieces, Buffer.from(field('warnings', warnings) + field('infos', infos))];
}
