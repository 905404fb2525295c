import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Get, Headers, Query } from '@nestjs/common';
import type { z } from 'zod';
import { checkQuery } from './check-query.ts';
import { FleetViews } from './fleet-views.ts';
import type { labelsResponse, metricNamesResponse } from './response-schemas.ts';
import { labelsQuery, metricNamesQuery } from './rest-schemas.ts';

/** Lists metric names and host labels. */
@Controller('api/v1')
export class NamesController {
  constructor(private readonly views: FleetViews) {}

  @Get('metric-names')
  async metrics(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
  ): Promise<z.output<typeof metricNamesResponse>> {
    const { names } = await this.views.begun(headers);
    return names.metrics(checkQuery(metricNamesQuery, query));
  }

  @Get('labels')
  async labels(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
  ): Promise<z.output<typeof labelsResponse>> {
    const { names } = await this.views.begun(headers);
    return names.labels(checkQuery(labelsQuery, query));
  }
}
