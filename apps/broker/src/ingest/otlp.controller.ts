import { Body, Controller, Inject, Req, Res } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { FairIngest, RecentDrops, senderNameOf, type Reporter } from '@ringwatch/ingest';
import {
  encodingOf,
  METRICS_SERVICE,
  OTLP_LIMITS,
  OtlpReceiver,
  withRefusalFields,
  type ExportRequest,
  type ExportResponse,
} from '@ringwatch/otlp';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { BinaryBody } from './binary-body.ts';
import { inflate, tooLarge } from './json-body.ts';
import { Reporters } from './reporters.ts';

export const OTLP_BYTES_MAX = Symbol('the size limit of an OTLP request');

const CONTENT = { 'application/x-protobuf': {}, 'application/json': {} };
const STATUS = { description: 'A google.rpc.Status in the encoding of the request', content: CONTENT };
const EXPORT = {
  right: 'report',
  closesOnTimeout: true,
  summary: 'Stores samples: OTLP metrics, optionally with gzip',
  accepts: CONTENT,
  response: z.looseObject({}),
  validate: 'in-handler',
} as const;

/** Accepts OTLP metrics over HTTP and gRPC. */
@Controller()
export class OtlpController {
  constructor(
    private readonly ingest: FairIngest,
    private readonly reporters: Reporters,
    private readonly receiver: OtlpReceiver,
    private readonly drops: RecentDrops,
    @Inject(OTLP_BYTES_MAX) private readonly bytesMax: number,
  ) {}

  @Route(
    { ...EXPORT, post: 'otlp/v1/metrics', id: 'exportOtlp' },
    { ...EXPORT, post: 'v1/metrics', id: 'exportOtlpAtDefaultPath', failure: STATUS },
  )
  @BinaryBody(OTLP_LIMITS.bodyBytesMax)
  async post(
    @Body() body: Buffer,
    @Req() { raw, routeOptions }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<Buffer> {
    const { mediaType, decode, encode } = encodingOf(raw.headers['content-type']);
    if (body.length > this.bytesMax) throw tooLarge(this.bytesMax);
    const bytes = await inflate(body, raw.headers['content-encoding'], this.bytesMax);
    const hasRefusalFields = routeOptions.url === '/otlp/v1/metrics';
    const response = await this.#store(decode(bytes), this.reporters.of(raw), { hasRefusalFields });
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

  async #store(
    decoded: ExportRequest,
    reporter: Reporter,
    { hasRefusalFields = false } = {},
  ): Promise<ExportResponse> {
    const { response, stored, collision } = await this.receiver.receive(decoded, (request) =>
      this.ingest.storeSamples(request, reporter, { protocol: 'otlp' }),
    );
    if (collision !== undefined) this.drops.recordCollision(collision, senderNameOf(reporter));
    return hasRefusalFields ? withRefusalFields(response, stored) : response;
  }
}
