import { Body, Controller, Req } from '@nestjs/common';
import { FairIngest } from '@ringwatch/ingest';
import { WriteDecoder } from '@ringwatch/remote-write';
import { decodeSampleBatch, type SampleRequest } from '@ringwatch/samples';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import { SettingsHolder } from '../settings.ts';
import { BinaryBody } from './binary-body.ts';
import { Reporters } from './reporters.ts';

const BODY_BYTES_MAX = 8 * 1024 * 1024;

const backfillResponse = z.strictObject({
  written: z.int(),
  refused: z.int(),
  firstRefusal: z.strictObject({ reason: z.string(), detail: z.string() }).optional(),
});

type BackfillResponse = z.infer<typeof backfillResponse>;

@Controller('api/v1/backfill')
export class BackfillController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
    private readonly decoder: WriteDecoder,
    private readonly settings: SettingsHolder,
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
  post(@Body() body: Buffer, @Req() request: FastifyRequest): Promise<BackfillResponse> {
    return this.#store(decodeSampleBatch(body), request);
  }

  @Route({
    post: 'histograms',
    right: 'operate',
    id: 'backfillHistograms',
    summary: 'Stores the native histograms of a remote_write 1.0 request, of any age; idempotent',
    accepts: { 'application/octet-stream': {} },
    status: 200,
    response: backfillResponse,
  })
  @BinaryBody(BODY_BYTES_MAX)
  postHistograms(@Body() body: Buffer, @Req() request: FastifyRequest): Promise<BackfillResponse> {
    return this.#store(this.decoder.decode(body, 1, this.settings.histogramLimits), request);
  }

  async #store(samples: SampleRequest, { raw }: FastifyRequest): Promise<BackfillResponse> {
    const origin = { protocol: 'import', isBackfill: true } as const;
    const { histograms, ...floats } = await this.ingest.storeSamples(samples, this.reporters.of(raw), origin);
    const firstFault = floats.firstFault ?? histograms?.firstFault;
    return {
      written: floats.written + (histograms?.written ?? 0),
      refused: floats.refused + (histograms?.refused ?? 0),
      firstRefusal: firstFault && { reason: firstFault.reason, detail: firstFault.detail },
    };
  }
}
