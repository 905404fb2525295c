import { Controller, Query, Req, UseInterceptors } from '@nestjs/common';
import { FleetViews, type FleetView } from '@ringwatch/query-frontend';
import {
  aggregateResponse,
  changesResponse,
  latestResponse,
  metricsResponse,
  topResponse,
} from '@ringwatch/query-frontend/response-schemas';
import {
  aggregateQuery,
  changesQuery,
  latestQuery,
  metricsQuery,
  topQuery,
} from '@ringwatch/query-frontend/rest-schemas';
import { Clients } from '@ringwatch/service';
import type { z } from 'zod';
import { TypedResults, type TypedRequest } from './typed-results.ts';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { Route } from './route.ts';

/** The typed queries over reports. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class MetricsController {
  constructor(
    private readonly views: FleetViews,
    private readonly results: TypedResults,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'latest',
    right: 'read',
    id: 'getLatest',
    summary: 'Returns the latest report of each host, now or at a past time',
    query: latestQuery,
    response: latestResponse,
    batch: (queries, query, signal) => queries.latest(query, signal),
  })
  async latest(
    @Req() request: TypedRequest,
    @Query() query: z.output<typeof latestQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof latestResponse>> {
    const queries = await this.#openQueries(request);
    return queries.latest(query, signal);
  }

  @Route({
    get: 'metrics',
    right: 'read',
    id: 'getMetrics',
    summary: "Returns one host's report at a time, or its reports in a range, oldest first",
    query: metricsQuery,
    response: metricsResponse,
    batch: (queries, query, signal) => queries.metrics(query, signal),
  })
  async metrics(
    @Req() request: TypedRequest,
    @Query() query: z.output<typeof metricsQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof metricsResponse>> {
    const queries = await this.#openQueries(request);
    return this.results.serve(request, signal, (shared) => queries.metrics(query, shared));
  }

  @Route({
    get: 'aggregate',
    right: 'read',
    id: 'aggregateHosts',
    summary: 'Aggregates one metric across hosts, with one value per step',
    query: aggregateQuery,
    response: aggregateResponse,
    batch: (queries, query, signal) => queries.aggregate(query, signal),
  })
  async aggregate(
    @Req() request: TypedRequest,
    @Query() query: z.output<typeof aggregateQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof aggregateResponse>> {
    const queries = await this.#openQueries(request);
    return this.results.serve(request, signal, (shared) => queries.aggregate(query, shared));
  }

  @Route({
    get: 'top',
    right: 'read',
    id: 'topHosts',
    summary: 'Ranks hosts by a metric or a PromQL expression',
    query: topQuery,
    response: topResponse,
    batch: (queries, query, signal) => queries.top(query, signal),
  })
  async top(
    @Req() request: TypedRequest,
    @Query() query: z.output<typeof topQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof topResponse>> {
    const queries = await this.#openQueries(request);
    return this.results.serve(request, signal, (shared) => queries.top(query, shared));
  }

  @Route({
    get: 'changes',
    right: 'read',
    id: 'rankChanges',
    summary: 'Ranks the series of a host or selector by their departure from the preceding period',
    query: changesQuery,
    response: changesResponse,
  })
  async changes(
    @Req() request: TypedRequest,
    @Query() query: z.output<typeof changesQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof changesResponse>> {
    const queries = await this.#openQueries(request);
    return this.results.serve(request, signal, (shared) => queries.changes(query, shared));
  }

  async #openQueries({ raw, headers }: TypedRequest): Promise<FleetView['queries']> {
    const { queries } = await this.views.begun(headers);
    return queries.forClient(this.clients.describe(raw));
  }
}
