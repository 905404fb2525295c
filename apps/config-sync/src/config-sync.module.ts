import { Module, type DynamicModule } from '@nestjs/common';
import { ConfigStore } from '@ringwatch/config-store';
import { ConsulModule, type ConsulModuleOptions } from '@ringwatch/consul-client/nest';
import { Clients } from '@ringwatch/service';
import { ConfigController } from './config.controller.ts';
import { ConfigStatus } from './config-status.ts';
import { StoredAnswers, type AuthorityName } from './document-answer.ts';
import { DocumentsController } from './documents.controller.ts';
import { StatusController } from './status.controller.ts';

/** Wires the handlers of config-sync. The embedded store's routes are in `kv-routes.ts`, outside Nest. */
@Module({})
export class ConfigSyncModule {
  /** @param consul the Consul in which to register the service, if any. */
  static of(
    store: ConfigStore,
    status: ConfigStatus,
    authority: AuthorityName,
    clients: Clients,
    consul?: ConsulModuleOptions,
  ): DynamicModule {
    return {
      module: ConfigSyncModule,
      imports: consul === undefined ? [] : [ConsulModule.register(consul)],
      controllers: [DocumentsController, StatusController, ConfigController],
      providers: [
        { provide: ConfigStore, useValue: store },
        { provide: Clients, useValue: clients },
        { provide: ConfigStatus, useValue: status },
        { provide: StoredAnswers, useValue: new StoredAnswers(authority) },
      ],
    };
  }
}
