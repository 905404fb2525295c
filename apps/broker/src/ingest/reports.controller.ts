import { Body, Controller, HttpCode, Post, Req } from '@nestjs/common';
import { FairIngest, type IngestResult } from '@ringwatch/ingest';
import type { FastifyRequest } from 'fastify';
import { Reporters } from './reporters.ts';
import type { ReportsAnswer } from '../rest-schemas.ts';

/** Accepts one report or an array of reports as JSON, optionally compressed with gzip. */
@Controller('api/v1/reports')
export class ReportsController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
  ) {}

  @Post()
  @HttpCode(200)
  async post(@Body() body: unknown, @Req() { raw }: FastifyRequest): Promise<ReportsAnswer> {
    return answerOf(await this.ingest.storeJson(body, this.reporters.of(raw)));
  }
}

function answerOf({ accepted, duplicates, late, applied, logIndex, refusals }: IngestResult): ReportsAnswer {
  const items = refusals.map(({ index, fault: { code, reason, detail, retryAfterMs } }) => ({
    index,
    code,
    reason,
    detail,
    retryAfterMs,
  }));
  return { accepted, duplicates, late, applied: [...applied], logIndex, items };
}
