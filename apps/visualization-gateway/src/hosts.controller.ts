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
import { QueryCache } from './cache/query-cache.ts';
import { checkQuery } from './check-query.ts';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { FleetViews } from './fleet-views.ts';
import type { host, hostsResponse } from './response-schemas.ts';
import { hostPath, hostQuery, hostsQuery } from './rest-schemas.ts';

/** Lists, returns and deletes hosts. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class HostsController {
  constructor(
    private readonly views: FleetViews,
    private readonly clients: Clients,
    private readonly cache: QueryCache,
  ) {}

  @Get('hosts')
  async list(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof hostsResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.hosts(checkQuery(hostsQuery, query), signal);
  }

  @Get('hosts/:hostId')
  async get(
    @Headers() headers: IncomingHttpHeaders,
    @Param() path: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof host>> {
    const { queries } = await this.views.begun(headers);
    return queries.host(checkQuery(hostPath, path).hostId, signal);
  }

  @Delete('hosts/:hostId')
  @HttpCode(204)
  deleteHost(@Req() { raw }: Pick<FastifyRequest, 'raw'>, @Param() path: unknown): Promise<void> {
    const by = this.clients.nameOf(raw.headers) ?? this.clients.keyOf(raw);
    const deleted = this.views.all.queries.deleteHost(checkQuery(hostPath, path).hostId, by);
    return deleted.finally(() => this.cache.results?.clear());
  }

  /** Like {@link get}, for ids that URL parsers and proxies rewrite in a path, such as `..` and `a/b`. */
  @Get('host')
  getByQuery(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: unknown,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof host>> {
    return this.get(headers, { hostId: checkQuery(hostQuery, query).id }, signal);
  }

  @Delete('host')
  @HttpCode(204)
  deleteByQuery(@Req() request: Pick<FastifyRequest, 'raw'>, @Query() query: unknown): Promise<void> {
    return this.deleteHost(request, { hostId: checkQuery(hostQuery, query).id });
  }
}
