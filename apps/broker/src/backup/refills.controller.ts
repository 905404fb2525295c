import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Param, Query } from '@nestjs/common';
import { ReportRefills } from '@ringwatch/cluster-node';
import { systemClock } from '@ringwatch/kernel/system';
import { RetentionHistory } from '@ringwatch/query';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';
import { BinaryBody } from '../ingest/binary-body.ts';
import { partitionParams } from './block-schemas.ts';

const REFILL_BYTES_MAX = 8 * 1024 * 1024;

const reportingHost = z.strictObject({
  hostId: z.string(),
  latest: z.number().meta({ description: 'The time of the latest report, Unix seconds' }),
  loggedFrom: z.number().meta({ description: 'The time of the oldest report in the log, or `latest`' }),
});
const preparationResponse = z.strictObject({ isLeader: z.boolean(), hosts: z.array(reportingHost) });
const refillResponse = z.strictObject({
  values: z.number().meta({ description: 'The number of added values' }),
  hasDropped: z.boolean().meta({ description: 'True if `dropSeries` matches some values of the request' }),
});
const restoreQuery = z.strictObject({
  backupMs: z.coerce
    .number()
    .int()
    .min(0)
    .meta({ description: 'The start of the backup, Unix milliseconds' }),
  elapsedMs: z.coerce.number().int().min(0).meta({ description: 'The duration of the restore' }),
});

/** Lets a restore undo a deletion. */
@Controller('api/v1/backup')
export class RefillsController {
  constructor(
    private readonly refills: ReportRefills,
    private readonly clients: Clients,
    private readonly retention: RetentionHistory,
  ) {}

  @Route({
    post: 'restores',
    right: 'operate',
    id: 'recordRestore',
    summary:
      "Records a complete restore, so that this broker's queries no longer report its range as expired",
    query: restoreQuery,
  })
  record(@Query() { backupMs, elapsedMs }: z.output<typeof restoreQuery>): Promise<void> {
    return this.retention.recordRestore({ backupMs, startedMs: systemClock.nowMs() - elapsedMs });
  }

  @Route({
    post: 'partitions/:partition/prepare',
    right: 'operate',
    id: 'prepareRestore',
    summary: 'Flushes host deletions, and lists the reporting hosts; also needs the right to read all hosts',
    params: partitionParams,
    response: preparationResponse,
  })
  prepare(
    @Headers() headers: IncomingHttpHeaders,
    @Param() { partition }: z.output<typeof partitionParams>,
  ): Promise<z.output<typeof preparationResponse>> {
    this.clients.check(headers, 'read:*');
    return this.refills.prepare(partition);
  }

  @Route({
    post: 'partitions/:partition/refills',
    right: 'operate',
    id: 'refillReports',
    summary: "Adds the missing values of one host's report block to its stored reports; idempotent",
    params: partitionParams,
    accepts: { 'application/octet-stream': {} },
    response: refillResponse,
  })
  @BinaryBody(REFILL_BYTES_MAX)
  refill(
    @Param() { partition }: z.output<typeof partitionParams>,
    @Body() block: Buffer,
  ): Promise<z.output<typeof refillResponse>> {
    return this.refills.refill(partition, block);
  }
}
