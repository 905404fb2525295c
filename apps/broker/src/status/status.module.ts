import { Module, type DynamicModule } from '@nestjs/common';
import { BrokerStatus } from './broker-status.ts';
import { StatusController } from './status.controller.ts';
import { StatusPageController } from './status-page.controller.ts';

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
