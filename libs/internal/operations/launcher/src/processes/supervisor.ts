/**
 * Starts the apps of a system and stops them together.
 *
 * 1. Apps stop in reverse start order, each by its process id. The brokers stop together, because the last
 *    broker would otherwise accept writes without a quorum, and wait for their timeout.
 * 2. When an app exits by itself, the whole system stops, unless it is a broker and a quorum remains.
 * 3. When the launcher is killed, the apps stop by themselves (`launcher-watch.ts`).
 * 4. The servers of `--with-services` stop last, so that the brokers can flush to Redis.
 */
import { existsSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT } from '@ringwatch/operator-client';
import type { AppLog } from './app-log.ts';
import { startApp, type AppProcess } from './app-process.ts';
import { describeLockedFolder } from '../folder/data-folder.ts';
import { readLastStart } from '../folder/last-start.ts';
import type { LocalServices } from '../services/local-services.ts';
import { StartDeadline } from './start-deadline.ts';
import type { PlannedApp } from './system-plan.ts';

const START_MS = 60_000;
const FULL_DISK_BYTES = 16 * 1024 * 1024;
/** For each app of a process. An app's own deadline of 20 s comes first, so that it can log the cause. */
const STOP_MS = 25_000;

export class Supervisor {
  readonly #data: string;
  readonly #apps: readonly AppProcess[];
  readonly #services: LocalServices | undefined;
  #brokers: readonly AppProcess[];
  readonly #deadline = new StartDeadline(START_MS);
  #stopping: Promise<never> | undefined;
  #hasReportedReading = false;

  /** @param commandOf gives the program and the arguments that run an app. */
  constructor(
    plan: readonly PlannedApp[],
    data: string,
    commandOf: (app: PlannedApp) => [string, ...string[]],
    inherited: NodeJS.ProcessEnv,
    services?: LocalServices,
  ) {
    this.#services = services;
    this.#data = data;
    const onLocked = (detail: string): void => this.#refuse(describeLockedFolder(data, detail));
    const onRedisRequired = (detail: string): void => this.#refuse(describeMissingRedis(data, detail));
    const onReading = (): void => this.#onReading();
    this.#apps = plan.map((app) =>
      startApp({
        name: app.name,
        data,
        command: commandOf(app),
        env: { ...inherited, ...app.variables },
        hostedNames: app.hosted?.map(({ name }) => name),
        onLocked,
        onRedisRequired,
        onRedisOwned: (detail) => this.#refuse(detail),
        onReading,
      }),
    );
    this.#brokers = this.#apps.filter((_, i) => plan[i]?.app === 'broker');
    for (const app of this.#apps) void app.ended.then((how) => this.#onExit(app, how));
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  get #logs(): AppLog[] {
    return this.#apps.flatMap(({ logs }) => [...logs.values()]);
  }

  pidOf(name: string): number | undefined {
    return this.#apps.find((app) => app.logs.has(name))?.child.pid;
  }

  /** Resolves with true when every app listens, and with false if an app exits first. */
  async started(): Promise<boolean> {
    const listening = Promise.all(this.#apps.map((app) => app.listening));
    const outcome = await Promise.race([listening, this.#deadline.expired]);
    if (outcome === 'late') {
      for (const log of this.#logs) log.flush();
      console.error(
        `ringwatch: the apps did not start within ${START_MS / 1_000} s; see ${this.#data}/*.log`,
      );
      return this.stop(EXIT.failed);
    }
    if (!outcome.every(Boolean)) return false;
    for (const log of this.#logs) log.begin();
    return true;
  }

  /** Stops every app, then exits this process with `code`. */
  stop(code: number): Promise<never> {
    this.#stopping ??= this.#stopApps().then(() => process.exit(code));
    return this.#stopping;
  }

  async #stopApps(): Promise<void> {
    for (const app of this.#apps.toReversed()) {
      const group = this.#brokers.includes(app) ? this.#brokers : [app];
      await Promise.all(group.map(stopApp));
    }
    for (const log of this.#logs) log.flush();
    await this.#services?.stop();
  }

  #onExit(app: AppProcess, how: number | string | null): void {
    if (this.#stopping !== undefined) return;
    for (const log of app.logs.values()) log.flush();
    if (how === 0 && app.isRemoved()) {
      console.error(`ringwatch: ${app.name} has left the cluster and stopped`);
      this.#brokers = this.#brokers.filter((broker) => broker !== app);
      return;
    }
    console.error(
      `ringwatch: ${app.name} exited unexpectedly (${how}); see ${join(this.#data, app.name)}.log`,
    );
    if (isDiskFull(this.#data))
      console.error(`ringwatch: the disk of ${this.#data} is full; free some space, and start again`);
    const alive = this.#brokers.filter(({ child }) => child.exitCode === null && child.signalCode === null);
    if (this.#brokers.includes(app) && alive.length > this.#brokers.length / 2) return;
    void this.stop(EXIT.failed);
  }

  #onReading(): void {
    if (!this.#hasReportedReading) console.error('ringwatch: the brokers are still starting …');
    this.#hasReportedReading = true;
    this.#deadline.renew();
  }

  /** Several apps refuse for the same reason; only the first is reported. */
  #refuse(message: string): void {
    if (this.#stopping !== undefined) return;
    console.error(`ringwatch: ${message}`);
    void this.stop(EXIT.unavailable);
  }
}

function describeMissingRedis(data: string, detail: string): string {
  const { redis } = readLastStart(data) ?? {};
  return redis === undefined ? detail : `${detail}\nThe last start of ${data} had --redis ${redis}`;
}

/** Resolves at once if the app has already exited. */
async function stopApp({ name, child, logs, ended }: AppProcess): Promise<void> {
  const stopMs = STOP_MS * logs.size;
  child.kill('SIGTERM');
  const killer = setTimeout(() => {
    console.error(`ringwatch: ${name} did not stop within ${stopMs / 1_000} s; killing it`);
    child.kill('SIGKILL');
  }, stopMs);
  await ended;
  clearTimeout(killer);
}

function isDiskFull(folder: string): boolean {
  if (!existsSync(folder)) return false;
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize < FULL_DISK_BYTES;
}
