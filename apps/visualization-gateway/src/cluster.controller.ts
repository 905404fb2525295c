import { Controller, Query } from '@nestjs/common';
import type { Cluster } from '@ringwatch/contracts';
import { FleetViews } from '@ringwatch/query-frontend';
import { clusterResponse } from '@ringwatch/query-frontend/response-schemas';
import { z } from 'zod';
import { Route } from './route.ts';

/** The members and partitions of the broker cluster. */
@Controller('api/v1/cluster')
export class ClusterController {
  constructor(private readonly views: FleetViews) {}

  @Route({
    get: '',
    // The response counts all hosts.
    right: 'read:*',
    id: 'getCluster',
    summary: 'Returns the brokers and their partitions',
    query: z.object({ load: z.boolean().optional().describe('Also returns the load and the moves') }),
    response: clusterResponse,
    validate: 'in-handler',
  })
  read(@Query('load') load?: string): Promise<Cluster> {
    return this.views.all.queries.cluster(load === 'true');
  }
}
