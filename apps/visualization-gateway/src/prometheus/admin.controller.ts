import { Controller, Req, Res } from '@nestjs/common';
import { checkRight, HostScope } from '@ringwatch/access';
import {
  AdminApi,
  API_PREFIX,
  deletionPreview,
  Parameters,
  QueryAdmission,
  type DeletionRequest,
} from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { disconnectSignal } from '../client-signal.ts';
import { adminRoute } from './endpoint-routes.ts';

type Request = FastifyRequest<{ Body: string | undefined }>;

const DELETE_SERIES = {
  name: 'delete_series',
  id: 'DeleteSeries',
  summary: 'Deletes the samples of the matching series in a range, on the hosts that the caller may read',
  hasSelection: true,
};

const PREVIEW = {
  name: 'preview_delete_series',
  id: 'PreviewDeleteSeries',
  summary: 'Describes what delete_series would delete, and deletes nothing',
  hasSelection: true,
  response: deletionPreview,
};

const CLEAN_TOMBSTONES = {
  name: 'clean_tombstones',
  id: 'CleanTombstones',
  summary: 'Removes deleted series from the stores now, and responds when they are gone',
};

/** The routes of Prometheus' TSDB admin API that ringwatch implements, and a preview of a deletion. */
@Controller(API_PREFIX)
export class AdminController {
  constructor(
    private readonly api: AdminApi,
    private readonly clients: Clients,
    private readonly admission: QueryAdmission,
  ) {}

  @Route(adminRoute('post', DELETE_SERIES))
  deleteSeries(@Req() request: Request, @Res({ passthrough: true }) reply: FastifyReply): Promise<void> {
    return this.admission.admit(request.raw, () => this.api.deleteSeries(this.#decode(request, reply)));
  }

  @Route(adminRoute('put', DELETE_SERIES))
  deleteSeriesByPut(@Req() request: Request, @Res({ passthrough: true }) reply: FastifyReply): Promise<void> {
    return this.deleteSeries(request, reply);
  }

  @Route(adminRoute('post', PREVIEW))
  preview(
    @Req() request: Request,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<z.output<typeof deletionPreview>> {
    return this.admission.admit(request.raw, () => this.api.previewDeletion(this.#decode(request, reply)));
  }

  @Route(adminRoute('post', CLEAN_TOMBSTONES))
  cleanTombstones(@Res({ passthrough: true }) reply: FastifyReply): Promise<void> {
    return this.api.cleanTombstones(disconnectSignal(reply.raw));
  }

  @Route(adminRoute('put', CLEAN_TOMBSTONES))
  cleanTombstonesByPut(@Res({ passthrough: true }) reply: FastifyReply): Promise<void> {
    return this.cleanTombstones(reply);
  }

  #decode({ raw, url, body, headers }: Request, reply: FastifyReply): DeletionRequest {
    const identity = this.clients.identify(headers);
    if (identity !== undefined) checkRight(identity, 'read');
    return {
      parameters: new Parameters(url, body),
      scope: identity?.reads ?? HostScope.ALL,
      by: this.clients.nameOf(headers) ?? this.clients.keyOf(raw),
      signal: disconnectSignal(reply.raw),
    };
  }
}
