import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Query } from '@nestjs/common';
import { FleetViews } from '@ringwatch/query-frontend';
import { labelsResponse, metricNamesResponse } from '@ringwatch/query-frontend/response-schemas';
import { labelsQuery, metricNamesQuery } from '@ringwatch/query-frontend/rest-schemas';
import type { z } from 'zod';
import { Route } from './route.ts';

/** Lists metric names and host labels. */
@Controller('api/v1')
export class NamesController {
  constructor(private readonly views: FleetViews) {}

  @Route({
    get: 'metric-names',
    right: 'read',
    id: 'listMetricNames',
    summary: 'Lists the metric names in the latest reports, in order and with pagination',
    query: metricNamesQuery,
    response: metricNamesResponse,
  })
  async metrics(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: z.output<typeof metricNamesQuery>,
  ): Promise<z.output<typeof metricNamesResponse>> {
    const names = await this.views.of(headers).loadNames();
    return names.metrics(query);
  }

  @Route({
    get: 'labels',
    right: 'read',
    id: 'listLabels',
    summary: 'Lists the names of host labels, in order and with pagination',
    query: labelsQuery,
    response: labelsResponse,
  })
  async labels(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: z.output<typeof labelsQuery>,
  ): Promise<z.output<typeof labelsResponse>> {
    const names = await this.views.of(headers).loadNames();
    return names.labels(query);
  }
}
