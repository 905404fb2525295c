/**
 * A Nest module that opens a store with the application, and closes it at shutdown. Nest is an optional peer
 * dependency; the rest of this package works without it.
 */
import {
  Logger as NestLogger,
  Module,
  type DynamicModule,
  type FactoryProvider,
  type OnApplicationShutdown,
} from '@nestjs/common';
import type { Logger } from '@ringwatch/kernel';
import { ConfigStore } from '../config-store.ts';
import type { FamilySchemas } from '../family-schema.ts';
import { openConfigStore, type OpenConfigStoreOptions } from '../open-config.ts';

export interface ConfigStoreModuleAsyncOptions {
  /** The modules that export the providers of `inject`. */
  readonly imports?: DynamicModule['imports'];
  /** The providers that `useFactory` receives as arguments. */
  readonly inject?: FactoryProvider['inject'];
  readonly useFactory: FactoryProvider<OpenConfigStoreOptions>['useFactory'];
}

const OPTIONS = Symbol('ConfigStoreModuleOptions');

/** Closes the store in the last phase of a shutdown, after the requests in flight have ended. */
class StoreLifecycle implements OnApplicationShutdown {
  constructor(private readonly store: ConfigStore<FamilySchemas>) {}

  onApplicationShutdown(): Promise<void> {
    return this.store.close();
  }
}

@Module({})
export class ConfigStoreModule {
  /**
   * Import once, in the root module, to make {@link ConfigStore} injectable everywhere. The application
   * starts even if Consul and Redis are down.
   */
  static register(options: OpenConfigStoreOptions): DynamicModule {
    return ConfigStoreModule.registerAsync({ useFactory: () => options });
  }

  /** Like {@link register}, with options from other providers, such as a configuration service. */
  static registerAsync({
    imports = [],
    inject = [],
    useFactory,
  }: ConfigStoreModuleAsyncOptions): DynamicModule {
    return {
      module: ConfigStoreModule,
      global: true,
      imports,
      providers: [
        { provide: OPTIONS, inject, useFactory },
        {
          provide: ConfigStore,
          inject: [OPTIONS],
          useFactory: (options: OpenConfigStoreOptions) =>
            openConfigStore({ logger: createLogger(), ...options }),
        },
        {
          provide: StoreLifecycle,
          inject: [ConfigStore],
          useFactory: (store: ConfigStore<FamilySchemas>) => new StoreLifecycle(store),
        },
      ],
      exports: [ConfigStore],
    };
  }
}

/** Omits the debug lines, which repeat with each retry, because Nest prints that level by default. */
function createLogger(): Logger {
  const logger = new NestLogger('ConfigStore');
  const format = (fields: object, message: string): string => `${message} ${JSON.stringify(fields)}`;
  return {
    debug: () => undefined,
    info: (fields, message) => logger.log(format(fields, message)),
    warn: (fields, message) => logger.warn(format(fields, message)),
    error: (fields, message) => logger.error(format(fields, message)),
  };
}
