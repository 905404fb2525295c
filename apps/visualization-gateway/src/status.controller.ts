import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { FleetViews } from '@ringwatch/query-frontend';
import { statusResponse } from '@ringwatch/query-frontend/response-schemas';
import { OPENAPI_ROUTE, routesOfApp } from '@ringwatch/service/nest';
import type { z } from 'zod';
import { GatewayStatus } from './gateway-status.ts';
import { Admission } from './live-adapter.ts';
import { openApiDocument } from './openapi.ts';
import { Route } from './route.ts';

/** The gateway's status and its OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  #document: object | undefined;

  constructor(
    private readonly views: FleetViews,
    private readonly status: GatewayStatus,
    private readonly admission: Admission,
    private readonly modules: ModulesContainer,
  ) {}

  @Route({
    get: 'status',
    right: 'read',
    id: 'getStatus',
    summary: "Returns the gateway's state and the caller's rights",
    response: statusResponse,
  })
  async read(@Headers() headers: IncomingHttpHeaders): Promise<z.output<typeof statusResponse>> {
    return { ...this.status.read(await this.views.begun(headers)), ...this.admission.describe(headers) };
  }

  @Route(OPENAPI_ROUTE)
  openApi(): object {
    this.#document ??= openApiDocument(routesOfApp(this.modules));
    return this.#document;
  }
}
