import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Param, Req } from '@nestjs/common';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyRequest } from 'fastify';
import { Reporters } from '../ingest/reporters.ts';
import {
  hostStorageAnswer,
  refusedAnswer,
  type HostStorageAnswer,
  type RefusedAnswer,
} from '../rest-schemas.ts';
import { SettingsHolder } from '../settings.ts';
import { HostAdmin } from './host-admin.ts';

/** The broker's HTTP routes for host administration. */
@Controller('api/v1/hosts')
export class HostsController {
  constructor(
    private readonly hosts: HostAdmin,
    private readonly clients: Clients,
    private readonly reporters: Reporters,
    private readonly settings: SettingsHolder,
  ) {}

  /** Deletes a host. A later report from the host recreates it. */
  @Route({
    delete: ':hostId',
    right: 'operate',
    id: 'deleteHost',
    summary: 'Deletes a host with its reports and history',
  })
  async delete(@Req() { raw }: Pick<FastifyRequest, 'raw'>, @Param('hostId') hostId: string): Promise<void> {
    await this.hosts.deleteHost({ hostId, by: this.reporters.of(raw).name });
  }

  /** Returns the storage clusters that hold the host's reports. */
  @Route({
    get: ':hostId/storage',
    right: 'operate',
    id: 'getHostStorage',
    summary: 'Lists the storage clusters that hold a host',
    response: hostStorageAnswer,
  })
  async storage(@Param('hostId') hostId: string): Promise<HostStorageAnswer> {
    const storage = await this.hosts.storageOf(hostId);
    const { cluster, identity = null, before, settled = null, digits = null } = storage;
    const retention = {
      rawRetentionMs: this.settings.rawRetentionMsOf(hostId),
      historyRetentionMs: this.settings.historyRetentionMsOf(hostId),
    };
    return { cluster, identity, before: [...before], settled, digits, retention };
  }

  /** Returns the late reports that were rejected because they conflict with stored reports. */
  @Route({
    get: ':hostId/refused',
    right: 'read',
    id: 'getRefused',
    summary: 'Lists late reports that conflict with stored ones',
    response: refusedAnswer,
  })
  refused(@Headers() headers: IncomingHttpHeaders, @Param('hostId') hostId: string): Promise<RefusedAnswer> {
    this.clients.identify(headers)?.reads.check(hostId);
    return this.hosts.refused(hostId);
  }
}
