import { Body, Controller, Req } from '@nestjs/common';
import { FairIngest } from '@ringwatch/ingest';
import { decodeSampleBatch } from '@ringwatch/samples';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import { BinaryBody } from './binary-body.ts';
import { Reporters } from './reporters.ts';

const BODY_BYTES_MAX = 8 * 1024 * 1024;

const backfillResponse = z.strictObject({
  written: z.int(),
  refused: z.int(),
  firstRefusal: z.strictObject({ reason: z.string(), detail: z.string() }).optional(),
});

@Controller('api/v1/backfill')
export class BackfillController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
  ) {}

  @Route({
    post: '',
    right: 'operate',
    id: 'backfill',
    summary: 'Stores a sample batch of any age, for hosts that the client may report for; idempotent',
    accepts: { 'application/octet-stream': {} },
    status: 200,
    response: backfillResponse,
  })
  @BinaryBody(BODY_BYTES_MAX)
  async post(
    @Body() body: Buffer,
    @Req() { raw }: FastifyRequest,
  ): Promise<z.infer<typeof backfillResponse>> {
    const { written, refused, firstFault } = await this.ingest.storeSamples(
      decodeSampleBatch(body),
      this.reporters.of(raw),
      { protocol: 'import', isBackfill: true },
    );
    return {
      written,
      refused,
      firstRefusal: firstFault && { reason: firstFault.reason, detail: firstFault.detail },
    };
  }
}
