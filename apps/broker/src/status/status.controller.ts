import { Controller, Inject } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { OPENAPI_ROUTE, Route, routesOfApp } from '@ringwatch/service/nest';
import { BrokerStatus } from './broker-status.ts';
import { statusAnswer, type StatusAnswer } from '../rest-schemas.ts';

export const DATA_DIR = Symbol('DATA_DIR');

/** Serves the broker's status and its OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  #document: object | undefined;

  constructor(
    private readonly status: BrokerStatus,
    private readonly modules: ModulesContainer,
    @Inject(DATA_DIR) private readonly dataDir: string,
  ) {}

  @Route({
    get: 'status',
    // The response counts all hosts.
    right: 'read:*',
    id: 'getStatus',
    summary: 'Returns log, store and settings status',
    response: statusAnswer,
  })
  async read(): Promise<StatusAnswer> {
    return { ...(await this.status.readCurrent()), dataDir: this.dataDir };
  }

  /** The module is loaded on demand, to save memory in an idle broker. */
  @Route(OPENAPI_ROUTE)
  async openApi(): Promise<object> {
    const { openApiDocument } = await import('./openapi.ts');
    this.#document ??= openApiDocument(routesOfApp(this.modules));
    return this.#document;
  }
}
