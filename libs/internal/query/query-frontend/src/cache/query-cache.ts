/**
 * Applies a request's cache directives and `explain`. A query sees every report that was acknowledged before
 * it began, so it shares a result only if its client allows that with `Cache-Control: max-age`.
 */
import type { HostScope } from '@ringwatch/access';
import type { Clock } from '@ringwatch/kernel';
import type { Parameters } from '../parameters.ts';
import { SharedResults, type SharedResult } from './shared-results.ts';

/** These parameters do not change the result. */
const DIRECTIVES = new Set(['explain', 'nocache']);

export interface CachedRequest {
  /** The route, with its path parameters. */
  readonly path: string;
  readonly parameters: Parameters;
  /** The header `Cache-Control`. */
  readonly cacheControl: string | undefined;
  /** The hosts that the client may read. */
  readonly scope: HostScope;
  readonly signal: AbortSignal;
}

export interface RunOptions {
  readonly signal: AbortSignal;
  readonly explain: boolean;
  /** The brokers must bypass their result cache too. */
  readonly noCache: boolean;
}

export interface BrokerResult<T> {
  readonly value: T;
  readonly isPartial: boolean;
  /** The broker's explanation, if it was requested and the broker supports it. */
  readonly broker: object | undefined;
}

/** The field `explain` of a response. */
export interface Explanation {
  readonly totalMs: number;
  readonly gatewayCache: {
    readonly outcome: SharedResult<unknown>['outcome'] | 'bypass';
    readonly ageMs: number;
  };
  readonly broker?: object;
}

export interface Served<T> {
  readonly value: T;
  /** How long before the request the brokers were queried. */
  readonly ageMs: number;
  /** Undefined unless the request has `explain`. */
  readonly explain: Explanation | undefined;
}

export class QueryCache {
  /** Undefined if the cache is off. */
  readonly results: SharedResults | undefined;

  constructor(
    bytesMax: number,
    private readonly clock: Clock,
  ) {
    this.results = bytesMax > 0 ? new SharedResults(bytesMax, clock) : undefined;
  }

  /** @throws {Fault} as `run`, or `invalid_argument` for an invalid `explain` or `nocache`. */
  async serve<T>(
    { path, parameters, cacheControl, scope, signal }: CachedRequest,
    run: (options: RunOptions) => Promise<BrokerResult<T>>,
    bytesOf: (value: T) => number,
  ): Promise<Served<T>> {
    const startedMs = this.clock.monotonicMs();
    const { maxAgeMs, noStore } = parseCacheControl(cacheControl);
    const options = { explain: parameters.flag('explain'), noCache: parameters.flag('nocache') || noStore };
    const { result, outcome, ageMs } =
      this.results === undefined || options.noCache || maxAgeMs === 0
        ? ({ result: await run({ ...options, signal }), outcome: 'bypass', ageMs: 0 } as const)
        : await this.results.get({
            // The key has the parameters as they were sent, so that requests for `now` are equal.
            key: JSON.stringify([
              path,
              scope.key,
              parameters.entries.filter(([name]) => !DIRECTIVES.has(name)),
            ]),
            maxAgeMs,
            signal,
            run: (shared) => run({ ...options, signal: shared }),
            bytesOf: ({ value, isPartial }) => (isPartial ? undefined : bytesOf(value)),
          });
    if (!options.explain) return { value: result.value, ageMs: Math.ceil(ageMs), explain: undefined };
    const broker = outcome === 'hit' ? undefined : result.broker;
    const explain = {
      totalMs: Number((this.clock.monotonicMs() - startedMs).toFixed(2)),
      gatewayCache: { outcome, ageMs: Math.ceil(ageMs) },
      ...(broker !== undefined && { broker }),
    };
    return { value: result.value, ageMs: Math.ceil(ageMs), explain };
  }
}

/** Unknown and malformed directives are ignored. If there are several ages, the lowest counts. */
export function parseCacheControl(header = ''): { readonly maxAgeMs: number; readonly noStore: boolean } {
  if (header === '') return { maxAgeMs: 0, noStore: false };
  const directives = header.split(',').map((directive) => directive.trim().toLowerCase());
  const ages = directives.flatMap((directive) => /^max-age=("?)(\d+)\1$/.exec(directive)?.[2] ?? []);
  return {
    maxAgeMs: ages.length === 0 ? 0 : 1_000 * Math.min(...ages.map(Number)),
    noStore: directives.includes('no-store') || directives.includes('no-cache'),
  };
}

/** Parses the field `explanation` of a broker's reply. */
export function brokerExplanation(reply: { readonly explanation?: string | undefined }): object | undefined {
  return reply.explanation === undefined ? undefined : (JSON.parse(reply.explanation) as object);
}
