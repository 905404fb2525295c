import { Controller, Req, Res } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import {
  ExportApi,
  Parameters,
  PROMETHEUS_ROOT,
  QueryAdmission,
  type ExportResponse,
  type UncachedRequest,
} from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { disconnectSignal } from '../client-signal.ts';
import { FEDERATE_ROUTE, READ_ROUTE } from './endpoint-routes.ts';
import { sendPieces } from './send-pieces.ts';

/** Remote read and federation, with which other servers read ringwatch's series. */
@Controller(PROMETHEUS_ROOT)
export class ExportController {
  constructor(
    private readonly api: ExportApi,
    private readonly clients: Clients,
    private readonly admission: QueryAdmission,
  ) {}

  @Route(READ_ROUTE)
  read(
    @Req() request: FastifyRequest<{ Body: Buffer | undefined }>,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    return this.#respond(request, reply, (given) => this.api.read(request.body ?? Buffer.alloc(0), given));
  }

  @Route(FEDERATE_ROUTE)
  federate(@Req() request: FastifyRequest, @Res() reply: FastifyReply): Promise<void> {
    return this.#respond(request, reply, (given) => this.api.federate(request.headers.accept ?? '', given));
  }

  #respond(
    request: FastifyRequest,
    reply: FastifyReply,
    run: (given: UncachedRequest) => Promise<ExportResponse>,
  ): Promise<void> {
    return this.admission.admit(request.raw, async () => {
      const { headers, body } = await run({
        parameters: new Parameters(request.url),
        client: this.clients.describe(request.raw),
        scope: this.clients.identify(request.headers)?.reads ?? HostScope.ALL,
        signal: disconnectSignal(reply.raw),
      });
      await sendPieces(reply, headers, body);
    });
  }
}
