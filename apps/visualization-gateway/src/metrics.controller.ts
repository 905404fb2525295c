import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Get, Headers, Query, Req, UseInterceptors } from '@nestjs/common';
import type { z } from 'zod';
import { TypedResults, type TypedRequest } from './cache/typed-results.ts';
import { checkQuery } from './check-query.ts';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { FleetViews } from './fleet-views.ts';
import type { aggregateResponse, latestResponse, metricsResponse, topResponse } from './response-schemas.ts';
import { aggregateQuery, latestQuery, metricsQuery, topQuery } from './rest-schemas.ts';

/** The typed queries over reports. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class MetricsController {
  constructor(
    private readonly views: FleetViews,
    private readonly results: TypedResults,
  ) {}

  @Get('metrics')
  async metrics(
    @Req() request: TypedRequest,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof metricsResponse>> {
    const { queries } = await this.views.begun(request.headers);
    const checked = checkQuery(metricsQuery, query);
    return this.results.serve(request, signal, (shared) => queries.metrics(checked, shared));
  }

  @Get('aggregate')
  async aggregate(
    @Req() request: TypedRequest,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof aggregateResponse>> {
    const { queries } = await this.views.begun(request.headers);
    const checked = checkQuery(aggregateQuery, query);
    return this.results.serve(request, signal, (shared) => queries.aggregate(checked, shared));
  }

  @Get('top')
  async top(
    @Req() request: TypedRequest,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof topResponse>> {
    const { queries } = await this.views.begun(request.headers);
    const checked = checkQuery(topQuery, query);
    return this.results.serve(request, signal, (shared) => queries.top(checked, shared));
  }

  @Get('latest')
  async latest(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof latestResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.latest(checkQuery(latestQuery, query), signal);
  }
}
