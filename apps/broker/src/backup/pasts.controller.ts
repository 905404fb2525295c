import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Param, Query } from '@nestjs/common';
import { PastBackup } from '@ringwatch/cluster-node';
import { LABEL_PERIODS_MAX, RUNS_MAX } from '@ringwatch/partition';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { partitionParams } from './block-schemas.ts';

const timeMs = z.number().meta({ description: 'Unix milliseconds' });
const run = z.strictObject({
  firstMs: timeMs,
  lastMs: timeMs,
  intervalMs: z.number().positive(),
  source: z.enum(['stated', 'learned', 'assumed', 'estimated']),
  hasUp: z.boolean(),
});
const period = z.strictObject({ fromMs: timeMs, untilMs: timeMs, labels: z.record(z.string(), z.string()) });
const hostPast = z.strictObject({
  hostId: z.string(),
  periods: z.array(period).max(LABEL_PERIODS_MAX.count).readonly(),
  runs: z
    .array(run.refine(({ firstMs, lastMs }) => firstMs <= lastMs, 'firstMs is after lastMs'))
    .max(RUNS_MAX)
    .readonly(),
  endsMs: z.array(timeMs).max(RUNS_MAX).readonly(),
  retirement: z.strictObject({ by: z.string(), atMs: timeMs, untilMs: timeMs }).optional(),
});
const pastsQuery = z.strictObject({ after: z.string().default('') });
const pastsResponse = z.strictObject({
  pasts: z.array(hostPast),
  next: z.string().optional().meta({ description: '`after` of the next page; absent on the last page' }),
});

/** The labels, reporting times and retirements of hosts, which their reports and rollups do not restore. */
@Controller('api/v1/backup/partitions/:partition/pasts')
export class PastsController {
  constructor(
    private readonly pasts: PastBackup,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'operate',
    id: 'listPasts',
    summary: "One page of the pasts of the partition's hosts; also needs the right to read all hosts",
    params: partitionParams,
    query: pastsQuery,
    response: pastsResponse,
  })
  list(
    @Headers() headers: IncomingHttpHeaders,
    @Param() { partition }: z.output<typeof partitionParams>,
    @Query() { after }: z.output<typeof pastsQuery>,
  ): Promise<z.output<typeof pastsResponse>> {
    this.clients.check(headers, 'read:*');
    return this.pasts.list(partition, after);
  }

  @Route({
    post: '',
    right: 'operate',
    id: 'restorePast',
    summary: "Adds to the past of a host, at its partition's leader; idempotent",
    params: partitionParams,
    body: hostPast,
  })
  restore(
    @Param() { partition }: z.output<typeof partitionParams>,
    @Body() past: z.output<typeof hostPast>,
  ): Promise<void> {
    return this.pasts.restore(partition, past);
  }
}
