/**
 * Opens the listeners of a Nest app and registers its shutdown with the lifecycle.
 *
 * Startup: module init → gRPC → HTTP → the `listening` log line. Shutdown: readiness 503 → listeners close →
 * HTTP and gRPC calls finish → Nest closes (`onModuleDestroy`, then `onApplicationShutdown` for stores) → the
 * main program's tasks.
 */
import 'reflect-metadata';
import type { Server as TlsServer } from 'node:tls';
import type { DynamicModule, Type } from '@nestjs/common';
import { ModulesContainer, NestFactory } from '@nestjs/core';
import type { NestFastifyApplication } from '@nestjs/platform-fastify';
import type { ServerCredentials } from '@grpc/grpc-js';
import { formatHostPort, type Clock } from '@ringwatch/kernel';
import type { FastifyInstance } from 'fastify';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { TrustedProxies } from '../client-address.ts';
import { FramedServer, type FramedServerOptions } from '../framed/framed-server.ts';
import type { Https } from '../https.ts';
import { routesOfApp } from '../routes/declared-routes.ts';
import { logListening, type ServiceProcess } from '../start-process.ts';
import { refuseForms, useJsonParser } from './body-parsers.ts';
import { callCounter } from './count-calls.ts';
import type { PackageDefinition } from './decode-strictly.ts';
import { FaultFilter } from './fault-filter.ts';
import { DRAIN_GRACE_MS, GrpcListener } from './grpc-listener.ts';
import { HttpListener } from './http-listener.ts';
import { NestLogger } from './nest-logger.ts';
import type { QueryParameters } from './query-parameters.ts';
import type { GuardedRoute, RouteRights } from './route-rights.ts';

export interface BootstrapOptions extends Pick<
  ServiceProcess,
  'logger' | 'lifecycle' | 'readiness' | 'metrics' | 'access'
> {
  readonly module: Type | DynamicModule;
  /** The configuration fields that the listeners need. `grpcPort` applies only with `grpc`. */
  readonly config: {
    readonly listen: string;
    readonly httpPort: number;
    readonly grpcPort?: number;
    readonly trustedProxies?: readonly string[];
    readonly allowedHosts?: readonly string[];
  };
  /** The right that each route requires, unless its handler declares a right. */
  readonly rights: RouteRights;
  /** Default: HTTP is not encrypted. */
  readonly https?: Https | undefined;
  readonly http?: {
    /** Largest request body as received; default 1 MiB. */
    readonly bodyBytesMax?: number;
    /** Maximum concurrent connections; default 512. */
    readonly connectionsMax?: number;
    /** Maximum connections per address, except loopback and trusted proxies; default 128. */
    readonly connectionsPerAddressMax?: number;
    /** How long requests and WebSockets may take to finish while draining; default 10 s. */
    readonly drainGraceMs?: number;
    /** The query parameters of mutating routes. Administrative routes refuse all others. */
    readonly queryParameters?: QueryParameters;
    /** Origins besides the listener's own that may write with a session cookie, such as a proxy's. */
    readonly allowedOrigins?: readonly string[];
    /** The routes below this path accept URL-encoded forms. All other routes refuse them. */
    readonly formPrefix?: string;
    /** Registers parsers, plugins and hooks before Nest adds its routes. */
    readonly configure?: (fastify: FastifyInstance) => void | Promise<void>;
  };
  readonly grpc?: {
    readonly package: string;
    readonly packageDefinition: PackageDefinition;
    /** Default: plaintext. */
    readonly credentials?: ServerCredentials | undefined;
    /** Returns whether plaintext calls of 0.5.0, which have no credential, are accepted. Default: no. */
    readonly admitsFormerRelease?: () => boolean;
    /** Called with each underlying TLS server. */
    readonly onSecureServer?: (server: TlsServer) => void;
    /** Enables the framed transport, which is for ringwatch's own apps, and authorizes its connections. */
    readonly authorizeFramed?: FramedServerOptions['authorizeSocket'];
    /** The paths of the rpcs that are also served as streams of the framed transport. */
    readonly framedStreams?: readonly string[];
    /** Maximum size of a sent or received message; default 4 MiB. */
    readonly messageBytesMax?: number;
    /** How long running calls may take to finish while draining; default 10 s. */
    readonly drainGraceMs?: number;
  };
  /** Runs before the app initialises, for example to add a WebSocket adapter or pipes. */
  readonly configure?: (app: NestFastifyApplication) => void | Promise<void>;
  readonly clock?: Clock;
}

/** A started app. */
export interface RunningApp {
  readonly app: NestFastifyApplication;
  /** `http://127.0.0.1:7101`, with the actual port. */
  readonly http: string;
  /** `127.0.0.1:7102`, with the actual port; absent without `grpc`. */
  readonly grpc?: string;
  /** The registered routes, with the right that each requires. */
  readonly routes: readonly GuardedRoute[];
}

/** @throws the module's initialisation error, or the bind error. */
export async function bootstrap(options: BootstrapOptions): Promise<RunningApp> {
  const { logger, lifecycle, readiness, metrics, config, clock = systemClock } = options;
  const { configure: configureHttp, formPrefix, ...httpOptions } = options.http ?? {};
  const http = new HttpListener({
    listen: config.listen,
    allowedHosts: config.allowedHosts,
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
  http.declare(routesOfApp(app.get(ModulesContainer)));
  app.useGlobalFilters(new FaultFilter(logger));
  refuseForms(app, formPrefix);
  await options.configure?.(app);
  useJsonParser(app);
  const grpc = connectGrpc(app, options);
  const framed = grpc && connectFramed(app, grpc, options);
  await app.init();
  lifecycle.on('drain', 'grpc', async () => {
    await Promise.all([framed?.close(), grpc?.drain()]);
  });
  // One after another, because the framed transport needs the bound gRPC listener.
  for (const microservice of app.getMicroservices()) await microservice.listen();
  // For `localhost`, Fastify would open a second server on ::1 without our guards.
  await app.listen(config.httpPort, config.listen === 'localhost' ? '127.0.0.1' : config.listen);
  lifecycle.on('stop-accepting', 'http', () => http.stopListening());
  lifecycle.on('drain', 'http', () => http.drain());
  const addresses = {
    http: `${options.https === undefined ? 'http' : 'https'}://${formatHostPort(config.listen, http.port)}`,
    ...(grpc === undefined ? {} : { grpc: formatHostPort(config.listen, grpc.port) }),
  };
  const routes = [...http.routes, ...(grpc?.routes ?? [])];
  logger.debug({ routes }, 'routes');
  logListening(logger, addresses);
  return { app, routes, ...addresses };
}

/** Must run after the global filter is installed, because the microservice inherits it. */
function connectGrpc(app: NestFastifyApplication, options: BootstrapOptions): GrpcListener | undefined {
  const { grpc, config, rights, metrics, access } = options;
  if (grpc === undefined) return undefined;
  const listener = new GrpcListener({
    ...grpc,
    rights,
    access,
    countCall: callCounter(metrics),
    host: config.listen,
    port: config.grpcPort ?? 0,
  });
  app.connectMicroservice({ strategy: listener }, { inheritAppConfig: true });
  return listener;
}

function connectFramed(
  app: NestFastifyApplication,
  listener: GrpcListener,
  { grpc, metrics, clock = systemClock }: BootstrapOptions,
): FramedServer | undefined {
  if (grpc?.authorizeFramed === undefined) return undefined;
  const server = new FramedServer({
    packageDefinition: grpc.packageDefinition,
    http2Servers: () => listener.http2Servers,
    authorizeSocket: grpc.authorizeFramed,
    findStreamMethod: (path) =>
      grpc.framedStreams?.includes(path) ? listener.findFramedMethod(path) : undefined,
    onCallEnded: callCounter(metrics),
    drainGraceMs: grpc.drainGraceMs ?? DRAIN_GRACE_MS,
    clock,
    random: systemRandom,
  });
  metrics.gauge(
    'ringwatch_framed_connections',
    'Open connections of the framed transport for queries',
    [],
    () => server.countConnections('calls'),
  );
  metrics.gauge('ringwatch_framed_senders', 'Open connections of the framed transport for reports', [], () =>
    server.countConnections('streams'),
  );
  app.connectMicroservice({ strategy: server }, { inheritAppConfig: true });
  return server;
}
