import { Controller } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { OPENAPI_ROUTE, Route, routesOfApp } from '@ringwatch/service/nest';
import { BrokerStatus } from './broker-status.ts';
import { statusAnswer, type StatusAnswer } from '../rest-schemas.ts';

/** Serves the broker's status and its OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  #document: object | undefined;

  constructor(
    private readonly status: BrokerStatus,
    private readonly modules: ModulesContainer,
  ) {}

  @Route({
    get: 'status',
    // The response counts all hosts.
    right: 'read:*',
    id: 'getStatus',
    summary: 'Returns log, store and settings status',
    response: statusAnswer,
  })
  read(): Promise<StatusAnswer> {
    return this.status.readCurrent();
  }

  /** The module is loaded on demand, to save memory in an idle broker. */
  @Route(OPENAPI_ROUTE)
  async openApi(): Promise<object> {
    const { openApiDocument } = await import('./openapi.ts');
    this.#document ??= openApiDocument(routesOfApp(this.modules));
    return this.#document;
  }
}
