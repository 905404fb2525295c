import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Get, Headers, Query, UseInterceptors } from '@nestjs/common';
import type { z } from 'zod';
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
  constructor(private readonly views: FleetViews) {}

  @Get('metrics')
  async metrics(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof metricsResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.metrics(checkQuery(metricsQuery, query), signal);
  }

  @Get('aggregate')
  async aggregate(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof aggregateResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.aggregate(checkQuery(aggregateQuery, query), signal);
  }

  @Get('top')
  async top(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof topResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.top(checkQuery(topQuery, query), signal);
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
