/** Runs Prometheus API requests on the brokers. The result bytes are passed on without being parsed. */
import type { HostScope } from '@ringwatch/access';
import type { BrokerQueries, QueryResult } from '@ringwatch/broker-client';
import type { QueryRequest } from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import { brokerFault } from '../broker-fault.ts';
import type { Endpoint } from './endpoints.ts';
import { invalidParameter, type Parameters } from './parameters.ts';

export interface ApiRequest {
  readonly parameters: Parameters;
  /** The path parameter, or an empty string. */
  readonly name: string;
  /** The hosts that the client may read. */
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

const SUCCESS_START = Buffer.from('{"status":"success","data":');

export class PrometheusApi {
  constructor(
    private readonly brokers: Pick<BrokerQueries, 'query'>,
    private readonly deadlineMs: number,
  ) {}

  /** @returns the pieces of the response body. @throws {Fault} see error-envelope.ts for the statuses. */
  async respond(endpoint: Endpoint, { parameters, name, scope, signal }: ApiRequest): Promise<Buffer[]> {
    if ('data' in endpoint)
      return envelope({ pieces: [Buffer.from(JSON.stringify(endpoint.data))], warnings: [], infos: [] });
    const request = {
      ...endpoint.request(parameters, name),
      ...(!scope.isAll && { onlyHosts: { patterns: scope.patterns } }),
    };
    const timeoutMs = parameters.durationMs('timeout') ?? Infinity;
    if (timeoutMs <= 0)
      throw invalidParameter('timeout', `the timeout is ${timeoutMs} ms; use at least 1 ms`);
    const deadlineMs = Math.min(timeoutMs, this.deadlineMs);
    try {
      return envelope(await this.brokers.query(request, { deadlineMs, signal }));
    } catch (error) {
      throw this.#explain(toFault(error), request, deadlineMs);
    }
  }

  #explain(fault: Fault, { selectors }: Partial<QueryRequest>, deadlineMs: number): Fault {
    if (fault.code === 'invalid_argument' && fault.reason.startsWith('promql_'))
      return invalidParameter(selectors === undefined ? 'query' : 'match[]', fault.detail);
    if (fault.code === 'unimplemented') {
      const detail = 'the reachable brokers are too old for the Prometheus API; upgrade the brokers';
      return new Fault('unavailable', detail, { cause: fault, reason: 'broker_too_old' });
    }
    if (fault.code !== 'deadline_exceeded') return brokerFault(fault);
    const setting =
      deadlineMs < this.deadlineMs ? 'the parameter "timeout"' : "the gateway's --query-deadline-ms";
    const remedy = `select fewer series or a shorter range, or raise ${setting}`;
    return new Fault(fault.code, `query timed out after ${deadlineMs} ms; ${remedy}`, { cause: fault });
  }
}

function envelope({ pieces, warnings, infos }: Pick<QueryResult, 'pieces' | 'warnings' | 'infos'>): Buffer[] {
  const field = (name: string, texts: readonly string[]): string =>
    texts.length === 0 ? '' : `,"${name}":${JSON.stringify(texts)}`;
  return [SUCCESS_START, ...pieces, Buffer.from(`${field('warnings', warnings)}${field('infos', infos)}}`)];
}
