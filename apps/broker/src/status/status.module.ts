import { Module, type DynamicModule } from '@nestjs/common';
import type { RouteRights } from '@ringwatch/service/nest';
import { BrokerStatus } from './broker-status.ts';
import { StatusController } from './status.controller.ts';
import { StatusPageController } from './status-page.controller.ts';

/** The right that each route of this module requires. */
export const STATUS_RIGHTS: RouteRights = {
  // These two responses count all hosts.
  'GET /': 'read:*',
  'GET /api/v1/status': 'read:*',
  'GET /api/v1/openapi.json': 'read',
};

export interface StatusParts {
  readonly status: BrokerStatus;
}

/** Serves the status document, the status page and the OpenAPI document. */
@Module({})
export class StatusModule {
  static of({ status }: StatusParts): DynamicModule {
    return {
      module: StatusModule,
      controllers: [StatusController, StatusPageController],
      providers: [{ provide: BrokerStatus, useValue: status }],
    };
  }
}
