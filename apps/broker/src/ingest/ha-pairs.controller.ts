import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Query } from '@nestjs/common';
import { HaPairs, PAIR_PROBLEMS } from '@ringwatch/ingest';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const timeMs = (description: string) =>
  z.number().meta({ description: `${description}, in Unix milliseconds` });

const replica = z.object({
  name: z.string(),
  seenMs: timeMs('The last recorded request'),
  newestMs: timeMs('The newest sample'),
  upMs: timeMs('The newest successful scrape or 0'),
});
const pair = z.object({
  name: z.string(),
  elected: z.string(),
  client: z.string().optional(),
  first: z.object({ replica: z.string(), timeMs: timeMs('The first accepted sample') }).optional(),
  problem: z
    .enum(PAIR_PROBLEMS)
    .optional()
    .meta({ description: 'How the elected replica is worse than a standby' }),
  replicas: z.array(replica),
});
const settings = z.object({
  clusterLabel: z.string(),
  replicaLabel: z.string(),
  failoverMs: z.number().optional(),
});
const pairsResponse = z
  .object({ settings: settings.optional(), pairs: z.array(pair) })
  .meta({ id: 'HaPairs' });
const failover = z.object({ pair: z.string().min(1).max(2_000), replica: z.string().min(1).max(255) });
type Failover = z.output<typeof failover>;

/** Lists Prometheus HA pairs, and fails them over. */
@Controller('api/v1/ha-pairs')
export class HaPairsController {
  constructor(
    private readonly pairs: HaPairs,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'read:*',
    id: 'listHaPairs',
    summary: 'Lists Prometheus HA pairs, with the freshness of their replicas',
    response: pairsResponse,
  })
  list(): z.output<typeof pairsResponse> {
    return { settings: this.pairs.settings(), pairs: this.pairs.list() };
  }

  @Route({
    post: 'failover',
    right: 'operate',
    id: 'failOverHaPair',
    summary: 'Elects a replica of an HA pair',
    query: failover,
    response: failover,
  })
  async failOver(@Headers() headers: IncomingHttpHeaders, @Query() query: Failover): Promise<Failover> {
    await this.pairs.failOver(query.pair, query.replica, this.clients.nameOf(headers));
    return query;
  }
}
