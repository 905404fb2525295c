/** The entry point of every main program: wires up configuration, logs, metrics, readiness and lifecycle. */
import { isLoopback, toFault, type Clock, type Fault } from '@ringwatch/kernel';
import type { z } from 'zod';
import { NON_OWNER_PERMISSIONS, systemClock } from '@ringwatch/kernel/system';
import { Access, type AccessOptions } from './access.ts';
import { BUILD } from './build.ts';
import { describeConfig, type ConfigSchema } from './config/config-field.ts';
import { EXIT_CONFIG, loadConfig, redactConfig, type LoadConfigOptions } from './config/load-config.ts';
import { unknownVariableWarnings } from './config/unknown-variables.ts';
import { prepareDataFolder } from './data-folder.ts';
import { createLogger, type ProcessLogger } from './create-logger.ts';
import { Lifecycle } from './lifecycle.ts';
import { isDnsName, waitUntilResolvable } from './listen-address.ts';
import { Metrics, type MetricsOptions } from './metrics.ts';
import { Readiness } from './readiness.ts';
import { publishReadiness } from './readiness-metrics.ts';
import { releaseStartMemory } from './v8-memory.ts';

/** The shared infrastructure of a process. */
export interface ServiceProcess<C = unknown> {
  readonly name: string;
  readonly config: Readonly<C>;
  readonly logger: ProcessLogger;
  readonly metrics: Metrics;
  readonly readiness: Readiness;
  readonly lifecycle: Lifecycle;
  /** Undefined if authentication is off. */
  readonly access?: Access | undefined;
}

export interface StartProcessOptions<S extends ConfigSchema> extends LoadConfigOptions<S> {
  /** The time from the signal to a forced exit; default 20 s. */
  readonly shutdownDeadlineMs?: number;
  readonly clock?: Clock;
  /** Default: `process.exit`. */
  readonly exit?: (code: number) => void;
  readonly metrics?: MetricsOptions;
  /** The file descriptor of the log. Default: standard output. */
  readonly logFd?: number;
  /** The source of signals and uncaught errors. Default: the process. */
  readonly events?: NodeJS.EventEmitter;
}

/** Loads the configuration (exits 78 where it is invalid), prints it redacted, and listens for signals. */
export function startProcess<S extends ConfigSchema>(
  options: StartProcessOptions<S>,
): ServiceProcess<z.output<S>> {
  const { name, schema, shutdownDeadlineMs, clock, exit, logFd, events } = options;
  const config = loadConfig(options);
  const network = config as NetworkConfig;
  const { logLevel, access: rules, accessStaleMaxMs: staleMaxMs, localAccess: isLocal } = network;
  const logger = createLogger({ name, level: logLevel, fd: logFd });
  logger.info({ build: BUILD, config: redactConfig(schema, config) }, 'configuration');
  const variables = describeConfig(schema).map(({ env }) => env);
  for (const warning of unknownVariableWarnings(options.env ?? process.env, variables))
    logger.warn({}, warning);
  checkListener(network, logger);
  const readiness = new Readiness();
  const lifecycle = new Lifecycle({
    logger,
    readiness,
    ...(clock === undefined ? {} : { clock }),
    ...(exit === undefined ? {} : { exit }),
    ...(shutdownDeadlineMs === undefined ? {} : { deadlineMs: shutdownDeadlineMs }),
  });
  lifecycle.install(events);
  const metrics = new Metrics(name, options.metrics);
  metrics.gauges('ringwatch_build_info', 'Always 1; the labels name the build', ['version', 'commit'], () => [
    [BUILD, 1],
  ]);
  publishReadiness(metrics, readiness);
  const parts = { logger, metrics, readiness, lifecycle };
  const access =
    rules === undefined
      ? undefined
      : openAccess(rules, { ...parts, staleMaxMs, isLocal, clock: clock ?? systemClock });
  return { name, config, ...parts, access };
}

interface NetworkConfig {
  readonly logLevel?: string;
  readonly listen?: string;
  readonly peerListen?: string;
  readonly access?: string;
  readonly accessStaleMaxMs?: number;
  readonly localAccess?: boolean;
  readonly certificates?: string;
  readonly https?: boolean;
  readonly insecure?: boolean;
}

/** Exits if a non-loopback listener lacks a security flag, unless the operator passed `--insecure`. */
function checkListener(config: NetworkConfig, logger: ProcessLogger): void {
  const { insecure = false } = config;
  const listen = [config.listen, config.peerListen].find((host) => host !== undefined && !isLoopback(host));
  if (config.localAccess && (config.access === undefined || listen !== undefined))
    exitMisconfigured(
      logger,
      '--local-access (RINGWATCH_LOCAL_ACCESS) needs --access and a loopback address',
    );
  if (listen === undefined) return;
  const missing = (['access', 'certificates', 'https'] as const).filter((guard) => !config[guard]);
  if (missing.length === 0) return;
  const flags = missing.map((name) => `--${name}`).join(', ');
  const flag = listen === config.listen ? '--listen' : '--peer-listen';
  const detail = `${flag} ${listen} is open to the network without ${flags}`;
  if (insecure) {
    logger.warn({ listen, missing }, `${detail}, as --insecure allows`);
    return;
  }
  exitMisconfigured(
    logger,
    `${detail}: see docs/security/setup.md, or pass --insecure (RINGWATCH_INSECURE=true)`,
  );
}

function exitMisconfigured(logger: ProcessLogger, detail: string): never {
  logger.error({ detail }, 'cannot start');
  logger.flushSync();
  return process.exit(EXIT_CONFIG);
}

/** Opens the access rules. Unusable rules are a configuration error. */
function openAccess(path: string, options: AccessOptions & Pick<ServiceProcess, 'logger'>): Access {
  try {
    return new Access(path, options);
  } catch (error) {
    return exitMisconfigured(options.logger, toFault(error).detail);
  }
}

/** sysexits.h EX_UNAVAILABLE: for example, a port is in use, or the data folder is locked or corrupt. */
export const EXIT_UNAVAILABLE = 69;

/**
 * Prepares the configuration's `dataDir`, if any, and runs `start`. On failure it logs one line, releases the
 * opened resources, and exits with 69, or with 78 for a configuration error.
 */
export async function runService(
  service: Pick<ServiceProcess, 'logger' | 'lifecycle'> & Partial<Pick<ServiceProcess, 'name' | 'config'>>,
  start: () => Promise<unknown>,
): Promise<void> {
  const { logger, lifecycle } = service;
  const { dataDir, listen } = (service.config ?? {}) as NetworkConfig & { readonly dataDir?: string };
  try {
    if (dataDir !== undefined) {
      process.umask(NON_OWNER_PERMISSIONS);
      prepareDataFolder(dataDir, service.name);
    }
    if (listen !== undefined && isDnsName(listen)) {
      await waitUntilResolvable(listen, { clock: systemClock, logger, signal: lifecycle.signal });
      if (lifecycle.signal.aborted) return;
    }
    await start();
  } catch (error) {
    const { code, reason, detail } = toFault(error, 'unavailable');
    logger.error({ code, reason, detail, error }, 'cannot start');
    // A configuration error has its own exit code, because a restart cannot fix it.
    await lifecycle.shutdown('cannot start', code === 'invalid_argument' ? EXIT_CONFIG : EXIT_UNAVAILABLE);
  }
}

/**
 * Refuses a start for a cause that shows only after the process has begun its work. It logs and exits as
 * {@link runService} does, but runs no shutdown task, because a drain would continue that work.
 */
export function refuseToRun(logger: ProcessLogger, fault: Fault): never {
  const { code, reason, detail } = fault;
  logger.flushSync();
  logger.error({ code, reason, detail, error: fault }, 'cannot start');
  logger.flushSync();
  return process.exit(EXIT_UNAVAILABLE);
}

let hasReleasedStartMemory = false;

/**
 * Completes startup: releases startup memory, and logs the line from which launchers and tests read the
 * ports.
 */
export function logListening(
  logger: ProcessLogger,
  addresses: { readonly http?: string; readonly grpc?: string },
): void {
  // A further app in this process loads no modules, and the collection would discard the compiled code.
  if (!hasReleasedStartMemory) releaseStartMemory();
  hasReleasedStartMemory = true;
  logger.info(addresses, 'listening');
}
