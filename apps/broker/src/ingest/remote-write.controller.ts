import { Body, Controller, Req, Res } from '@nestjs/common';
import { FairIngest, HaFilter } from '@ringwatch/ingest';
import {
  WRITE_BODY_BYTES_MAX,
  WriteDecoder,
  writeFaultOf,
  writeVersionOf,
  writtenHeaders,
} from '@ringwatch/remote-write';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { BinaryBody } from './binary-body.ts';
import { SettingsHolder } from '../settings.ts';
import { Reporters } from './reporters.ts';

/** Accepts Prometheus remote_write 1.0 and 2.0. */
@Controller('api/v1/write')
export class RemoteWriteController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
    private readonly haPairs: HaFilter,
    private readonly decoder: WriteDecoder,
    private readonly settings: SettingsHolder,
  ) {}

  @Route({
    post: '',
    right: 'report',
    closesOnTimeout: true,
    id: 'remoteWrite',
    summary: 'Stores samples: Prometheus remote_write 1.0 or 2.0, with snappy',
    accepts: { 'application/x-protobuf': {} },
  })
  @BinaryBody(WRITE_BODY_BYTES_MAX)
  async post(
    @Body() body: Buffer,
    @Req() { raw }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<void> {
    void reply.headers(writtenHeaders(0));
    const version = writeVersionOf(raw.headers);
    const reporter = this.reporters.of(raw);
    const { histogramLimits } = this.settings;
    const decoded = this.decoder.decode(body, version, histogramLimits);
    const { request, dropped, droppedHistograms = 0 } = await this.haPairs.filter(decoded, reporter);
    const result = await this.ingest.storeSamples(request, reporter, { protocol: 'remote_write' });
    const histograms = result.histograms ?? (histogramLimits && { written: 0, refused: 0 });
    // A sender of protocol 2.0 treats a lower count as a failure.
    void reply.headers(
      writtenHeaders(result.written + dropped, (histograms?.written ?? 0) + droppedHistograms),
    );
    const fault = writeFaultOf(version, request, { ...result, histograms });
    if (fault !== undefined) throw fault;
  }
}
