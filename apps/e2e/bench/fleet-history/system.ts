/** The processes of one checkout, with all their data in one folder. */
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { cpuSecondsOf } from '../../src/process-usage.ts';
import { required } from '../../src/prometheus/reference-programs.ts';
import { scrape } from '../../src/scrape.ts';
import { until } from '../../src/until.ts';

export const PARTITIONS = 16;
const APPEND_ONLY = ['--appendonly', 'yes'];
const BROKER_FLAGS = [`--partitions=${PARTITIONS}`, '--grpc-port=0'];
/** A broker begins a pass of its maintenance 10 s after the previous one. This time spans two passes. */
const QUIET_SECONDS = 22;
/** A broker without work uses about half of this. */
const QUIET_CORES = 0.07;
const SETTLE_TIMEOUT_MS = 2_400_000;

export interface SystemOptions {
  readonly checkout: string;
  readonly folder: string;
  readonly hasRedis: boolean;
  /** The variables that shift the clock. */
  readonly clockEnv: Readonly<Record<string, string>>;
}

export function blocksFolderOf(folder: string): string {
  return join(folder, 'broker/store/blocks');
}

/** Returns the bytes of all block files of a system. */
export function sumBlockBytes(folder: string): number {
  const blocks = blocksFolderOf(folder);
  const names = existsSync(blocks) ? readdirSync(blocks, { recursive: true, encoding: 'utf8' }) : [];
  // A running broker may have deleted a listed file.
  const sizeOf = (name: string): number => statSync(join(blocks, name), { throwIfNoEntry: false })?.size ?? 0;
  return names.filter((name) => name.endsWith('.block')).reduce((sum, name) => sum + sizeOf(name), 0);
}

export class System {
  readonly redis: Server | undefined;
  readonly #options: SystemOptions;
  readonly #apps: ChildApp[] = [];

  private constructor(options: SystemOptions, redis: Server | undefined) {
    this.#options = options;
    this.redis = redis;
  }

  /** Starts only Redis, if the system has one. */
  static async open(options: SystemOptions): Promise<System> {
    mkdirSync(options.folder, { recursive: true });
    const folder = join(options.folder, 'redis');
    return new System(
      options,
      options.hasRedis ? await required(startRedis({ folder, args: APPEND_ONLY })) : undefined,
    );
  }

  async startApp(name: string, flags: readonly string[], instance = name): Promise<ChildApp> {
    const { checkout, folder, clockEnv } = this.#options;
    const app = await ChildApp.start({
      main: join(checkout, 'apps', name, 'bundle/main.js'),
      args: ['--http-port=0', `--data-dir=${join(folder, instance)}`, ...flags],
      under: ['env', ...Object.entries(clockEnv).map((pair) => pair.join('='))],
      log: join(folder, `${instance}.log`),
    });
    this.#apps.push(app);
    await until(`a ready ${name}`, async () => (await fetch(`${app.http}/readyz`)).ok);
    return app;
  }

  startBroker(flags: readonly string[], instance?: string): Promise<ChildApp> {
    const store = this.redis === undefined ? [] : [`--redis-url=${this.redis.url}`];
    return this.startApp('broker', [...BROKER_FLAGS, ...store, ...flags], instance);
  }

  /** Waits until the broker has been idle, with the same blocks, for longer than a maintenance pass. */
  async settle(broker: ChildApp): Promise<void> {
    const { folder } = this.#options;
    const isQuiet = async (): Promise<boolean> => {
      const cpuSeconds = cpuSecondsOf(broker.pid);
      const blockBytes = sumBlockBytes(folder);
      await delay(QUIET_SECONDS * 1_000);
      const cores = (cpuSecondsOf(broker.pid) - cpuSeconds) / QUIET_SECONDS;
      const names = [
        'ringwatch_sealing_failing',
        'ringwatch_sealing_backlog_seconds',
        'ringwatch_bucket_backlog_seconds',
      ];
      const [failing, ...backlogs] = await scrape(broker.http, ...names);
      if (failing !== 0) throw new Error(`the maintenance fails:\n${broker.lines.slice(-5).join('\n')}`);
      return (
        cores < QUIET_CORES &&
        backlogs.every((seconds) => seconds === 0) &&
        sumBlockBytes(folder) === blockBytes
      );
    };
    await until("the end of the broker's background work", isQuiet, { timeoutMs: SETTLE_TIMEOUT_MS });
  }

  /** Leaves a folder from which a system can start again. */
  async stop(): Promise<void> {
    for (const app of this.#apps.toReversed()) await app.stop();
    await this.redis?.stop();
  }
}
