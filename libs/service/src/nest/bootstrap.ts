/**
 * Opens the listeners of a Nest app and hands its end to the lifecycle.
 *
 * Up: module init → gRPC → HTTP → the `listening` line. Down: readiness 503 → listeners closed → HTTP and
 * gRPC calls finish → Nest closes (`onModuleDestroy`, `onApplicationShutdown`: stores last) → what the main
 * program registered.
 */
import 'reflect-metadata';
import type { Server as TlsServer } from 'node:tls';
import type { DynamicModule, Type } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { NestFastifyApplication } from '@nestjs/platform-fastify';
import type { ServerCredentials } from '@grpc/grpc-js';
import type { FastifyInstance } from 'fastify';
import type { Clock } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { TrustedProxies } from '../client-address.ts';
import type { Https } from '../https.ts';
import { authorityOf, logListening, type ServiceProcess } from '../start-process.ts';
import { refuseForms, useJsonParser } from './body-parsers.ts';
import type { PackageDefinition } from './decode-strictly.ts';
import { FaultFilter } from './fault-filter.ts';
import { GrpcListener } from './grpc-listener.ts';
import { HttpListener } from './http-listener.ts';
import { NestLogger } from './nest-logger.ts';
import type { QueryParameters } from './query-parameters.ts';
import type { GuardedRoute, RouteRights } from './route-rights.ts';

export interface BootstrapOptions extends Pick<
  ServiceProcess,
  'logger' | 'lifecycle' | 'readiness' | 'metrics' | 'access'
> {
  readonly module: Type | DynamicModule;
  /**
   * The fields of the process's configuration that its listeners need. `grpcPort` only where `grpc` is given.
   */
  readonly config: {
    readonly listen: string;
    readonly httpPort: number;
    readonly grpcPort?: number;
    readonly trustedProxies?: readonly string[];
  };
  /** What each route needs. */
  readonly rights: RouteRights;
  /** Default: HTTP is not encrypted. */
  readonly https?: Https | undefined;
  readonly http?: {
    /** Largest request body as received; default 1 MiB. */
    readonly bodyBytesMax?: number;
    /** Connections at a time; default 512. */
    readonly connectionsMax?: number;
    /** Of one address, but for this machine and trusted proxies; default 128. */
    readonly connectionsPerAddressMax?: number;
    /** How long requests and WebSockets may take to finish while draining; default 10 s. */
    readonly drainGraceMs?: number;
    /** The query parameters of mutating routes. Administrative routes refuse all others. */
    readonly queryParameters?: QueryParameters;
    /** The routes below this path accept URL-encoded forms. All other routes refuse them. */
    readonly formPrefix?: string;
    /** Registers parsers, plugins and hooks before Nest adds its routes. */
    readonly configure?: (fastify: FastifyInstance) => void | Promise<void>;
  };
  readonly grpc?: {
    readonly package: string;
    readonly packageDefinition: PackageDefinition;
    /** Who may connect; default: any process, unencrypted. */
    readonly credentials?: ServerCredentials | undefined;
    /** Called with a server that speaks TLS. */
    readonly onSecureServer?: (server: TlsServer) => void;
    /** Largest message either way; default 4 MiB. */
    readonly messageBytesMax?: number;
    /** How long running calls may take to finish while draining; default 10 s. */
    readonly drainGraceMs?: number;
  };
  /** Last touches before the app initialises: a WebSocket adapter, pipes. */
  readonly configure?: (app: NestFastifyApplication) => void | Promise<void>;
  readonly clock?: Clock;
}

/** An app that listens. */
export interface RunningApp {
  readonly app: NestFastifyApplication;
  /** `http://127.0.0.1:7101`, with the actual port. */
  readonly http: string;
  /** `127.0.0.1:7102`, with the actual port; absent without `grpc`. */
  readonly grpc?: string;
  /** And what each needs. */
  readonly routes: readonly GuardedRoute[];
}

/** @throws what the module's own start throws, or the bind's error. */
export async function bootstrap(options: BootstrapOptions): Promise<RunningApp> {
  const { logger, lifecycle, readiness, metrics, config, clock = systemClock } = options;
  const { configure: configureHttp, formPrefix, ...httpOptions } = options.http ?? {};
  const http = new HttpListener({
    listen: config.listen,
    trustedProxies: new TrustedProxies(config.trustedProxies),
    readiness,
    metrics,
    access: options.access,
    rights: options.rights,
    https: options.https,
    clock,
    ...httpOptions,
  });
  await configureHttp?.(http.fastify);
  const app = await NestFactory.create<NestFastifyApplication>(options.module, http.adapter, {
    logger: new NestLogger(logger),
    abortOnError: false,
    forceCloseConnections: false,
  });
  lifecycle.on('close', 'nest', () => app.close());
  app.useGlobalFilters(new FaultFilter(logger));
  refuseForms(app, formPrefix);
  await options.configure?.(app);
  useJsonParser(app);
  const grpc = connectGrpc(app, options);
  await app.init();
  lifecycle.on('drain', 'grpc', () => grpc?.drain());
  await app.startAllMicroservices();
  // For `localhost` Fastify opens a second server, on ::1, that has none of our guards.
  await app.listen(config.httpPort, config.listen === 'localhost' ? '127.0.0.1' : config.listen);
  lifecycle.on('stop-accepting', 'http', () => http.stopListening());
  lifecycle.on('drain', 'http', () => http.drain());
  const addresses = {
    http: `${options.https === undefined ? 'http' : 'https'}://${authorityOf(config.listen, http.port)}`,
    ...(grpc === undefined ? {} : { grpc: authorityOf(config.listen, grpc.port) }),
  };
  const routes = [...http.routes, ...(grpc?.routes ?? [])];
  logger.debug({ routes }, 'routes');
  logListening(logger, addresses);
  return { app, routes, ...addresses };
}

/** After the global filter, which the microservice inherits. */
function connectGrpc(app: NestFastifyApplication, options: BootstrapOptions): GrpcListener | undefined {
  const { grpc, config, rights } = options;
  if (grpc === undefined) return undefined;
  const listener = new GrpcListener({ ...grpc, rights, host: config.listen, port: config.grpcPort ?? 0 });
  app.connectMicroservice({ strategy: listener }, { inheritAppConfig: true });
  return listener;
}
