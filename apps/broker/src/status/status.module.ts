import { resolve } from 'node:path';
import { Module, type DynamicModule } from '@nestjs/common';
import { ConfigReader } from '@ringwatch/config-store';
import { BrokerStatus } from './broker-status.ts';
import { SavedConfigurationController } from './saved-configuration.controller.ts';
import { DATA_DIR, StatusController } from './status.controller.ts';
import { StatusPageController } from './status-page.controller.ts';

export interface StatusParts {
  readonly status: BrokerStatus;
  readonly reader: ConfigReader;
  readonly dataDir: string;
}

/** Serves the status document, the status page, the saved configuration and the OpenAPI document. */
@Module({})
export class StatusModule {
  static of({ status, reader, dataDir }: StatusParts): DynamicModule {
    return {
      module: StatusModule,
      controllers: [StatusController, StatusPageController, SavedConfigurationController],
      providers: [
        { provide: BrokerStatus, useValue: status },
        { provide: ConfigReader, useValue: reader },
        { provide: DATA_DIR, useValue: resolve(dataDir) },
      ],
    };
  }
}
