import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Param, Query, Req, UseInterceptors } from '@nestjs/common';
import { FleetViews, QueryCache } from '@ringwatch/query-frontend';
import { host, hostsResponse } from '@ringwatch/query-frontend/response-schemas';
import { hostPath, hostQuery, hostsQuery } from '@ringwatch/query-frontend/rest-schemas';
import { Clients } from '@ringwatch/service';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { ClientSignal } from './client-signal.ts';
import { FairTurns } from './fair-turns.ts';
import { Route } from './route.ts';

/** Lists, returns, retires and deletes hosts. */
@UseInterceptors(FairTurns)
@Controller('api/v1')
export class HostsController {
  constructor(
    private readonly views: FleetViews,
    private readonly clients: Clients,
    private readonly cache: QueryCache,
  ) {}

  @Route({
    get: 'hosts',
    right: 'read',
    id: 'listHosts',
    summary: 'Lists hosts in id order, with pagination',
    query: hostsQuery,
    response: hostsResponse,
    batch: (queries, query, signal) => queries.hosts(query, signal),
  })
  async list(
    @Req() { raw, headers }: FastifyRequest,
    @Query() query: z.output<typeof hostsQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof hostsResponse>> {
    const { queries } = await this.views.begun(headers);
    return queries.forClient(this.clients.describe(raw)).hosts(query, signal);
  }

  @Route({
    get: 'hosts/:hostId',
    right: 'read',
    id: 'getHost',
    summary: 'Returns one host',
    params: hostPath,
    response: host,
  })
  async get(
    @Headers() headers: IncomingHttpHeaders,
    @Param() path: z.output<typeof hostPath>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof host>> {
    const { queries } = await this.views.begun(headers);
    return queries.host(path.hostId, signal);
  }

  @Route({
    delete: 'hosts/:hostId',
    right: 'operate',
    id: 'deleteHost',
    summary: 'Deletes a host with its reports and history; its next report recreates it',
    params: hostPath,
  })
  deleteHost(
    @Req() { raw }: Pick<FastifyRequest, 'raw'>,
    @Param() path: z.output<typeof hostPath>,
  ): Promise<void> {
    const by = this.clients.nameOf(raw.headers) ?? this.clients.keyOf(raw);
    const deleted = this.views.all.queries.deleteHost(path.hostId, by);
    return deleted.finally(() => this.cache.results?.clear());
  }

  @Route({
    put: 'host/retirement',
    right: 'operate',
    id: 'retireHost',
    summary: 'Retires a host: it keeps its history, and raises no built-in alert until it reports again',
    query: hostQuery,
  })
  retire(
    @Req() { raw }: Pick<FastifyRequest, 'raw'>,
    @Query() query: z.output<typeof hostQuery>,
  ): Promise<void> {
    const by = this.clients.nameOf(raw.headers) ?? this.clients.keyOf(raw);
    return this.views.all.queries.retireHost(query.id, by);
  }

  /** Like {@link get}, for ids that URL parsers and proxies rewrite in a path, such as `..` and `a/b`. */
  @Route({
    get: 'host',
    right: 'read',
    id: 'getHostByQuery',
    summary: 'Returns one host; also works for ids that are not valid path segments, such as ".."',
    query: hostQuery,
    response: host,
  })
  getByQuery(
    @Headers() headers: IncomingHttpHeaders,
    @Query() query: z.output<typeof hostQuery>,
    @ClientSignal() signal: AbortSignal,
  ): Promise<z.output<typeof host>> {
    return this.get(headers, { hostId: query.id }, signal);
  }

  @Route({
    delete: 'host',
    right: 'operate',
    id: 'deleteHostByQuery',
    summary: 'Deletes a host; also works for ids that are not valid path segments, such as ".."',
    query: hostQuery,
  })
  deleteByQuery(
    @Req() request: Pick<FastifyRequest, 'raw'>,
    @Query() query: z.output<typeof hostQuery>,
  ): Promise<void> {
    return this.deleteHost(request, { hostId: query.id });
  }
}
