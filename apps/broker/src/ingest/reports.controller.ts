import { Body, Controller, Req } from '@nestjs/common';
import { FairIngest, type IngestResult } from '@ringwatch/ingest';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { Reporters } from './reporters.ts';
import { report, reportsAnswer, reportsBody, type ReportsAnswer } from '../rest-schemas.ts';

/** Accepts one report or an array of reports as JSON, optionally compressed with gzip. */
@Controller('api/v1/reports')
export class ReportsController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
  ) {}

  @Route({
    post: '',
    right: 'report',
    id: 'postReports',
    summary: 'Stores one or more reports',
    body: reportsBody,
    accepts: { 'application/x-ndjson': { schema: report } },
    response: reportsAnswer,
    validate: 'in-handler',
  })
  async post(@Body() body: unknown, @Req() { raw }: FastifyRequest): Promise<ReportsAnswer> {
    return answerOf(await this.ingest.storeJson(body, this.reporters.of(raw)));
  }
}

function answerOf({ accepted, duplicates, late, applied, refusals }: IngestResult): ReportsAnswer {
  const items = refusals.map(({ index, fault: { code, reason, detail, retryAfterMs } }) => ({
    index,
    code,
    reason,
    detail,
    retryAfterMs,
  }));
  return { accepted, duplicates, late, applied: [...applied], items };
}
