import { Controller, Req, Res } from '@nestjs/common';
import { HostScope } from '@ringwatch/access';
import { assert } from '@ringwatch/kernel';
import { API_PREFIX, ENDPOINTS, Parameters, PrometheusApi, QueryAdmission } from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { disconnectSignal } from '../client-signal.ts';
import { endpointRoutes } from './endpoint-routes.ts';
import { JSON_TYPE } from './error-envelope.ts';
import { sendPieces } from './send-pieces.ts';

type Request = FastifyRequest<{ Params: { readonly name?: string }; Body: string | undefined }>;

/** The Prometheus HTTP API. It calls the admission itself, because an interceptor slows small queries. */

@Controller(API_PREFIX)
export class PrometheusController {
  constructor(
    private readonly api: PrometheusApi,
    private readonly clients: Clients,
    private readonly admission: QueryAdmission,
  ) {}

  @Route(...endpointRoutes('get'))
  get(@Req() request: Request, @Res() reply: FastifyReply): Promise<void> {
    return this.admission.admit(request.raw, () => this.#respond(request, reply));
  }

  @Route(...endpointRoutes('post'))
  post(@Req() request: Request, @Res() reply: FastifyReply): Promise<void> {
    return this.get(request, reply);
  }

  async #respond(request: Request, reply: FastifyReply): Promise<void> {
    const route = request.routeOptions.url ?? '';
    const endpoint = ENDPOINTS[route.slice(API_PREFIX.length)];
    assert(endpoint !== undefined, 'every route has an endpoint');
    const { name = '' } = request.params;
    const body = await this.api.respond(endpoint, {
      path: `${route} ${name}`,
      parameters: new Parameters(request.url, request.body),
      name,
      client: this.clients.describe(request.raw),
      cacheControl: request.headers['cache-control'],
      scope: this.clients.identify(request.headers)?.reads ?? HostScope.ALL,
      signal: disconnectSignal(reply.raw),
    });
    await sendPieces(reply, { 'content-type': JSON_TYPE }, body);
  }
}
