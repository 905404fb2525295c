import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Get, Headers, Query, UseInterceptors } from '@nestjs/common';
import type { z } from 'zod';
import { checkQuery } from './check-query.ts';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { FleetViews } from './fleet-views.ts';
import {
  aggregateQuery,
  latestQuery,
  metricsQuery,
  type aggregateAnswer,
  type latestAnswer,
  type metricsAnswer,
} from './rest-schemas.ts';

/** What was reported. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class MetricsController {
  constructor(private readonly views: FleetViews) {}

  @Get('metrics')
  async metrics(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof metricsAnswer>> {
    const { queries } = await this.views.begun(headers);
    return queries.metrics(checkQuery(metricsQuery, query), signal);
  }

  @Get('aggregate')
  async aggregate(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof aggregateAnswer>> {
    const { queries } = await this.views.begun(headers);
    return queries.aggregate(checkQuery(aggregateQuery, query), signal);
  }

  @Get('latest')
  async latest(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof latestAnswer>> {
    const { queries } = await this.views.begun(headers);
    return queries.latest(checkQuery(latestQuery, query), signal);
  }
}
