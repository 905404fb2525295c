import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Header, Headers, Param, Query } from '@nestjs/common';
import { formatVersion, NO_VERSION } from '@ringwatch/config-store';
import { DashboardMirror } from '@ringwatch/config-store/internal';
import { Clients } from '@ringwatch/service';
import type { z } from 'zod';
import { Route } from '../route.ts';
import { DashboardClient } from './dashboard-client.ts';
import * as schemas from './dashboard-schemas.ts';

type KeyPath = z.output<typeof schemas.keyPath>;
type ReadQuery = z.output<typeof schemas.readQuery>;
type WriteResponse = z.output<typeof schemas.writeResponse>;

/** Saved dashboards. Every viewer may read them: a viewer's scope applies to the queries of the panels. */
@Controller('api/v1/dashboards')
export class DashboardsController {
  constructor(
    private readonly dashboards: DashboardClient,
    private readonly mirror: DashboardMirror,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'read',
    id: 'listDashboards',
    summary: 'Lists the saved dashboards, by key',
    query: schemas.readQuery,
    response: schemas.listResponse,
  })
  @Header('cache-control', 'no-store')
  async list(@Query() query: ReadQuery, @Headers() headers: IncomingHttpHeaders): Promise<object> {
    const { value, stale } = await this.mirror.list(query.stale === 'true');
    const dashboards = value.map(({ key, title, tags, uid }) => ({ key, title, tags, uid }));
    return { dashboards, stale, maySave: this.clients.mayConfigure(headers, 'dashboards') };
  }

  @Route({
    get: ':key',
    right: 'read',
    id: 'getDashboard',
    summary: 'Returns a dashboard',
    params: schemas.keyPath,
    query: schemas.readQuery,
    response: schemas.dashboardResponse,
  })
  @Header('cache-control', 'no-store')
  async get(
    @Param() { key }: KeyPath,
    @Query() query: ReadQuery,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<z.output<typeof schemas.dashboardResponse>> {
    const { value: text, stale } = await this.mirror.get(key, query.stale === 'true');
    const { version, valueJson } = text;
    const value: unknown = JSON.parse(valueJson);
    return { key, version, value, stale, maySave: this.clients.mayConfigure(headers, 'dashboards') };
  }

  @Route({
    get: ':key/history',
    right: 'read',
    id: 'getDashboardHistory',
    summary: 'Returns the versions of a dashboard, newest first',
    params: schemas.keyPath,
    response: schemas.historyResponse,
  })
  @Header('cache-control', 'no-store')
  async history(@Param() { key }: KeyPath): Promise<z.output<typeof schemas.historyResponse>> {
    const reply = await this.dashboards.read('GetDashboardHistory', key);
    const versions = reply.versions.map(({ version, atMs, author = null, valueJson }) => ({
      version,
      atMs,
      author,
      value: JSON.parse(valueJson) as unknown,
    }));
    return { versions };
  }

  @Route({
    put: ':key',
    right: 'configure:dashboards',
    id: 'saveDashboard',
    summary: 'Creates a dashboard or replaces the given version; a conflict returns 409',
    params: schemas.keyPath,
    body: schemas.saveBody,
    response: schemas.writeResponse,
  })
  async save(
    @Param() { key }: KeyPath,
    @Body() body: z.output<typeof schemas.saveBody>,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<WriteResponse> {
    const { version } = await this.dashboards.write({
      key,
      valueJson: JSON.stringify(body.value),
      ifVersion: body.version ?? formatVersion(NO_VERSION),
      author: this.clients.nameOf(headers),
    });
    void this.mirror.refresh();
    return { key, version };
  }

  @Route({
    delete: ':key',
    right: 'configure:dashboards',
    id: 'deleteDashboard',
    summary: 'Deletes a dashboard if it has the given version; a conflict returns 409',
    params: schemas.keyPath,
    query: schemas.deleteQuery,
    response: schemas.writeResponse,
  })
  async delete(
    @Param() { key }: KeyPath,
    @Query() query: z.output<typeof schemas.deleteQuery>,
    @Headers() headers: IncomingHttpHeaders,
  ): Promise<WriteResponse> {
    const author = this.clients.nameOf(headers);
    const { version } = await this.dashboards.write({ key, ifVersion: query.version, author });
    void this.mirror.refresh();
    return { key, version };
  }
}
