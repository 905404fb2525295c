import { Body, Controller, Req, Res } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { FairIngest, type Reporter } from '@ringwatch/ingest';
import {
  encodingOf,
  METRICS_SERVICE,
  OTLP_LIMITS,
  responseOf,
  translate,
  type ExportRequest,
  type ExportResponse,
} from '@ringwatch/otlp';
import { Route } from '@ringwatch/service/internal/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { BinaryBody } from './binary-body.ts';
import { inflate } from './json-body.ts';
import { Reporters } from './reporters.ts';

/** Accepts OTLP metrics over HTTP and gRPC. */
@Controller('otlp/v1/metrics')
export class OtlpController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
  ) {}

  @Route({
    post: '',
    right: 'report',
    id: 'exportOtlp',
    summary: 'Stores samples: OTLP metrics, optionally with gzip',
    accepts: { 'application/x-protobuf': {}, 'application/json': {} },
    response: z.looseObject({}),
  })
  @BinaryBody(OTLP_LIMITS.bodyBytesMax)
  async post(
    @Body() body: Buffer,
    @Req() { raw }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<Buffer> {
    const { mediaType, decode, encode } = encodingOf(raw.headers['content-type']);
    const bytes = await inflate(body, raw.headers['content-encoding'], OTLP_LIMITS.bodyBytesMax);
    const response = await this.#store(decode(bytes), this.reporters.of(raw));
    void reply.type(mediaType);
    return encode(response);
  }

  @GrpcMethod(METRICS_SERVICE, 'Export')
  export(
    request: ExportRequest,
    _metadata: Metadata,
    call: ServerUnaryCall<ExportRequest, ExportResponse>,
  ): Promise<ExportResponse> {
    return this.#store(request, this.reporters.ofCall(call));
  }

  async #store(decoded: ExportRequest, reporter: Reporter): Promise<ExportResponse> {
    const request = translate(decoded);
    return responseOf(request, await this.ingest.storeSamples(request, reporter));
  }
}
