import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Delete, Get, Headers, HttpCode, Param, Req } from '@nestjs/common';
import { Clients } from '@ringwatch/service';
import { toPlain } from '@ringwatch/metrics';
import type { FastifyRequest } from 'fastify';
import { Reporters } from '../ingest/reporters.ts';
import type { HostStorageAnswer, RefusedAnswer } from '../rest-schemas.ts';
import { HostAdmin } from './host-admin.ts';

/** Hosts over HTTP. */
@Controller('api/v1/hosts')
export class HostsController {
  constructor(
    private readonly hosts: HostAdmin,
    private readonly clients: Clients,
    private readonly reporters: Reporters,
  ) {}

  /** Forgets a host; its next report makes it anew. */
  @Delete(':hostId')
  @HttpCode(204)
  async delete(@Req() { raw }: Pick<FastifyRequest, 'raw'>, @Param('hostId') hostId: string): Promise<void> {
    await this.hosts.deleteHost({ hostId, by: this.reporters.of(raw).name });
  }

  /** Which storage clusters have its reports. */
  @Get(':hostId/storage')
  storage(@Param('hostId') hostId: string): HostStorageAnswer {
    const places = this.hosts.placesOf(hostId);
    const { cluster, identity = null, before, settled = null, digits = null } = places;
    return { cluster, identity, before: [...before], settled, digits };
  }

  /** Reports that came late and differ from what is stored; with a shared store its writer has them. */
  @Get(':hostId/refused')
  refused(@Headers() headers: IncomingHttpHeaders, @Param('hostId') hostId: string): RefusedAnswer {
    this.clients.identify(headers)?.reads.check(hostId);
    const { count, last } = this.hosts.refused(hostId);
    return {
      count,
      last: last.map(({ refused, kept }) => ({
        refused: toPlain(refused),
        ...(kept !== undefined && { kept: toPlain(kept) }),
      })),
    };
  }
}
