import { Controller, Get, Query } from '@nestjs/common';
import type { Cluster } from '@ringwatch/contracts';
import { FleetViews } from './fleet-views.ts';

/** The members and partitions of the broker cluster. */
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(private readonly views: FleetViews) {}

  @Get()
  read(@Query('load') load?: string): Promise<Cluster> {
    return this.views.all.queries.cluster(load === 'true');
  }
}
