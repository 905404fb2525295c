/**
 * A Nest module that registers the application's service while it runs, and injects other services as groups
 * of instances. Nest is an optional peer dependency; the rest of this package works without it.
 */
import {
  Inject,
  Logger,
  Module,
  type BeforeApplicationShutdown,
  type DynamicModule,
  type FactoryProvider,
  type OnApplicationBootstrap,
} from '@nestjs/common';
import { systemClock } from '@ringwatch/kernel/system';
import { Consul } from '../consul.ts';
import type { ConsulOptions } from '../link/consul-options.ts';
import { registrationOf, type ServiceDefinition } from '../service/definition.ts';
import { registerUniquely } from '../service/register-uniquely.ts';
import { reportDenial, type ReadinessChecks } from '../service/report-denial.ts';
import type { ServiceGroup } from '../service/service-group.ts';

export interface ConsulModuleOptions extends ConsulOptions {
  /** The service to register for this application, if any. */
  readonly service?: ServiceDefinition;
  /** Gets the check `registration`, degraded, while Consul denies the registration. */
  readonly readiness?: ReadinessChecks;
}

export interface ConsulModuleAsyncOptions {
  /** The modules that export the providers of `inject`. */
  readonly imports?: DynamicModule['imports'];
  /** The providers that `useFactory` receives as arguments. */
  readonly inject?: FactoryProvider['inject'];
  readonly useFactory: FactoryProvider<ConsulModuleOptions>['useFactory'];
}

const OPTIONS = Symbol('ConsulModuleOptions');

type DiscoverOptions = Parameters<Consul['discovery']['follow']>[1];

/** Keeps the service registered. The application starts even if Consul is down or denies the token. */
class RegistrationLifecycle implements OnApplicationBootstrap, BeforeApplicationShutdown {
  readonly #end = new AbortController();

  constructor(
    private readonly consul: Consul,
    private readonly service: ServiceDefinition | undefined,
    private readonly readiness: ReadinessChecks | undefined,
  ) {}

  onApplicationBootstrap(): void {
    if (this.service === undefined) return;
    const { signal } = this.#end;
    const logger = new Logger('Consul');
    const options = reportDenial(this.readiness, (detail) =>
      logger.warn(`the service is not registered yet: ${detail}`),
    );
    const onNodeChange = (warning: string): void => logger.warn(warning);
    registerUniquely(this.consul, this.service, { ...options, onNodeChange, signal }, systemClock).catch(
      (error: unknown) => {
        if (!signal.aborted) logger.error(`the service is not registered: ${String(error)}`);
      },
    );
  }

  async beforeApplicationShutdown(): Promise<void> {
    this.#end.abort();
    await this.consul.close();
  }
}

@Module({})
export class ConsulModule {
  /**
   * Import once, in the root module, to make {@link Consul} injectable everywhere. The service is
   * deregistered at shutdown, which requires `enableShutdownHooks`.
   * @throws {Fault} `invalid_argument` for an invalid service definition.
   */
  static register(options: ConsulModuleOptions): DynamicModule {
    checkService(options);
    return ConsulModule.registerAsync({ useFactory: () => options });
  }

  /**
   * Like {@link register}, with options from other providers, such as a configuration service. Invalid
   * options fail the start of the application.
   */
  static registerAsync({ imports = [], inject = [], useFactory }: ConsulModuleAsyncOptions): DynamicModule {
    return {
      module: ConsulModule,
      global: true,
      imports,
      providers: [
        { provide: OPTIONS, inject, useFactory },
        { provide: Consul, inject: [OPTIONS], useFactory: createConsul },
        {
          provide: RegistrationLifecycle,
          inject: [Consul, OPTIONS],
          useFactory: (consul: Consul, { service, readiness }: ConsulModuleOptions) =>
            new RegistrationLifecycle(consul, service, readiness),
        },
      ],
      exports: [Consul],
    };
  }

  /** Import in a module that calls `service`, then inject its instances with {@link InjectService}. */
  static discover(service: string, options?: DiscoverOptions): DynamicModule {
    const provide = groupToken(service);
    return {
      module: ConsulModule,
      providers: [
        {
          provide,
          inject: [Consul],
          useFactory: (consul: Consul): Promise<ServiceGroup> => consul.discovery.follow(service, options),
        },
      ],
      exports: [provide],
    };
  }
}

/** Injects the {@link ServiceGroup} of a service that `ConsulModule.discover` names. */
export function InjectService(service: string): ParameterDecorator & PropertyDecorator {
  return Inject(groupToken(service));
}

function createConsul(options: ConsulModuleOptions): Consul {
  checkService(options);
  return new Consul(options);
}

function checkService({ service }: ConsulModuleOptions): void {
  if (service !== undefined) registrationOf(service);
}

function groupToken(service: string): string {
  return `consul service ${service}`;
}
