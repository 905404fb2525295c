import type { IncomingHttpHeaders } from 'node:http';
import {
  Controller,
  Delete,
  Get,
  Headers,
  HttpCode,
  Param,
  Query,
  Req,
  UseInterceptors,
} from '@nestjs/common';
import { Clients } from '@ringwatch/service';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { checkQuery } from './check-query.ts';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { FleetViews } from './fleet-views.ts';
import type { host, hostsResponse } from './response-schemas.ts';
import { hostPath, hostsQuery } from './rest-schemas.ts';

/** Lists, returns and deletes hosts. */
@UseInterceptors(FairTurns)
@Controller('api/v1/hosts')
export class HostsController {
  constructor(
    private readonly views: FleetViews,
    private readonly clients: Clients,
  ) {}

  @Get()
  async list(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof hostsResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.hosts(checkQuery(hostsQuery, query), signal);
  }

  @Get(':hostId')
  async get(
    @Headers() headers: IncomingHttpHeaders,
    @Param() path: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof host>> {
    const { queries } = await this.views.begun(headers);
    return queries.host(checkQuery(hostPath, path).hostId, signal);
  }

  @Delete(':hostId')
  @HttpCode(204)
  deleteHost(@Req() { raw }: Pick<FastifyRequest, 'raw'>, @Param() path: unknown): Promise<void> {
    const by = this.clients.nameOf(raw.headers) ?? this.clients.keyOf(raw);
    return this.views.all.queries.deleteHost(checkQuery(hostPath, path).hostId, by);
  }
}
