/**
 * Runs several apps in one process. Each has its own configuration, log, metrics and lifecycle.
 *
 * 1. Every configuration is validated before any app starts.
 * 2. Apps start in the order of {@link SharedProcess.add}, and stop in reverse order, one at a time. So an
 *    app can use the earlier apps from its start until it has drained.
 * 3. When an app stops by itself, all apps stop. The process exits with the first code other than 0.
 * 4. An uncaught error is logged by every app, and ends the process at once.
 */
import { EventEmitter } from 'node:events';
import type { z } from 'zod';
import type { ConfigSchema } from './config/config-field.ts';
import { endByForce } from './end-by-force.ts';
import type { HostedApp } from './hosted-apps.ts';
import { runService, startProcess, type ServiceProcess, type StartProcessOptions } from './start-process.ts';

/** The apps together get this long to stop. */
const SHUTDOWN_MS_MAX = 45_000;

export interface SharedProcessOptions {
  readonly exit: (code: number) => void;
}

interface Member {
  readonly service: ServiceProcess;
  readonly start: () => Promise<unknown>;
  /** Resolves with the app's exit code. */
  readonly exited: Promise<number>;
}

export class SharedProcess {
  readonly #members: Member[] = [];
  #stopping: Promise<void> | undefined;

  constructor(
    private readonly hosted: readonly HostedApp[],
    private readonly options: SharedProcessOptions,
  ) {}

  /** Loads an app's configuration. An app that the launcher has not listed is left out. */
  add<S extends ConfigSchema>(
    options: Pick<StartProcessOptions<S>, 'name' | 'schema' | 'metrics'>,
    start: (service: ServiceProcess<z.output<S>>) => Promise<unknown>,
  ): void {
    const hosted = this.hosted.find(({ app }) => app === options.name);
    if (hosted === undefined) return;
    let exit = (_code: number): void => undefined;
    const exited = new Promise<number>((resolve) => {
      exit = resolve;
    });
    const service = startProcess({
      ...options,
      argv: hosted.args,
      env: { ...process.env, ...hosted.variables },
      logFd: hosted.logFd,
      // The events of the process go to this class instead.
      events: new EventEmitter(),
      exit,
    });
    this.#members.push({ service, start: () => start(service), exited });
    void exited.then(() => this.stop(`${options.name} has stopped`));
  }

  /** Installs the handlers of SIGTERM, SIGINT and uncaught errors. */
  install(target: NodeJS.EventEmitter = process): void {
    for (const signal of ['SIGTERM', 'SIGINT']) {
      target.on(signal, () => {
        if (this.#stopping === undefined) endByForce(SHUTDOWN_MS_MAX);
        void this.stop(signal);
      });
    }
    for (const event of ['uncaughtException', 'unhandledRejection'])
      target.on(event, (error: unknown) => this.#crash(error));
  }

  /** Resolves when all apps have started, or when one of them has stopped. */
  async start(): Promise<void> {
    for (const { service, start } of this.#members) {
      if (this.#members.some((member) => member.service.lifecycle.signal.aborted)) return;
      await runService(service, start);
    }
  }

  /** It is idempotent. */
  stop(reason: string): Promise<void> {
    this.#stopping ??= this.#stopMembers(reason);
    return this.#stopping;
  }

  async #stopMembers(reason: string): Promise<void> {
    let firstFailure = 0;
    for (const { service, exited } of this.#members.toReversed()) {
      // A shutdown that passes its deadline never resolves, but it reports its exit code.
      void service.lifecycle.shutdown(reason);
      const code = await exited;
      firstFailure ||= code;
    }
    this.options.exit(firstFailure);
  }

  #crash(error: unknown): void {
    for (const { service } of this.#members) {
      service.logger.flushSync();
      service.logger.error({ error }, 'uncaught: this is a bug');
    }
    this.options.exit(1);
  }
}
