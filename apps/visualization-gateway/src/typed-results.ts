/** Serves the typed REST queries through the query cache. */
import { Injectable } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import { Parameters, QueryCache } from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import type { FastifyRequest } from 'fastify';

interface TypedResponse {
  readonly partial: boolean;
  readonly stalenessMs: number;
  readonly explain?: { readonly broker?: unknown } | undefined;
}

export type TypedRequest = Pick<FastifyRequest, 'raw' | 'url' | 'headers' | 'routeOptions'>;

/** The heap size of a response, per character of its JSON. */
const BYTES_PER_CHAR = 2;

@Injectable()
export class TypedResults {
  constructor(
    private readonly cache: QueryCache,
    private readonly clients: Clients,
  ) {}

  /** The age of a shared result is added to its `stalenessMs`. */
  async serve<T extends TypedResponse>(
    { url, headers, routeOptions }: TypedRequest,
    signal: AbortSignal,
    query: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const request = {
      path: routeOptions.url ?? url,
      parameters: new Parameters(url),
      cacheControl: headers['cache-control'],
      scope: this.clients.identify(headers)?.reads ?? HostScope.ALL,
      signal,
    };
    const { value, ageMs, explain } = await this.cache.serve(
      request,
      async (options) => {
        const { explain: own, ...response } = await query(options.signal);
        return { value: response, isPartial: response.partial, broker: own?.broker as object | undefined };
      },
      (response) => BYTES_PER_CHAR * JSON.stringify(response).length,
    );
    return { ...value, stalenessMs: value.stalenessMs + ageMs, ...(explain && { explain }) } as T;
  }
}
