import { Controller } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { OPENAPI_ROUTE, Route, routesOfApp } from '@ringwatch/service/nest';
import { ConfigStatus } from './config-status.ts';
import { openApiDocument } from './openapi.ts';
import { statusAnswer } from './rest-schemas.ts';

/** Serves the configuration status and the OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  #document: object | undefined;

  constructor(
    private readonly status: ConfigStatus,
    private readonly modules: ModulesContainer,
  ) {}

  @Route({
    get: 'status',
    right: 'read',
    id: 'getStatus',
    summary: 'The status of the source of truth and the Redis copy',
    response: statusAnswer,
  })
  read(): object {
    return this.status.answer();
  }

  @Route(OPENAPI_ROUTE)
  openApi(): object {
    this.#document ??= openApiDocument(routesOfApp(this.modules));
    return this.#document;
  }
}
