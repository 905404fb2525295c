/** One broker with a gateway, a config-sync and optionally a Redis. All their data is in one folder. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { askRedis, freePort, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { configure } from '../chaos/configuration.ts';
import { required } from '../prometheus/reference-programs.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';

/** Flushed data leaves the log within seconds, so queries must read the store. */
const BROKER_FLAGS = [
  '--no-evaluate-rules',
  '--retained-ms=1000',
  '--trim-delay-ms=1000',
  '--drain-ms=14000',
];
const PORT_FLAGS = ['--cluster-port=0', '--raft-port=0'];
const PARTITIONS = 16;
/** A log without data still has its latest control entries. */
const CONTROL_BYTES_MAX = PARTITIONS * 8 * 1_024;
const CONTROL_ENTRIES_MAX = 2;
/** More than the interval of sealing, and than the delay before a failed rollup is retried. */
const STABLE_MS = 32_000;
const FAILING_POLLS_MAX = 45;
const FLUSH_MS = 5_000;
const SETTLE = { timeoutMs: 1_800_000, intervalMs: 1_000 };

export class BucketSystem {
  readonly #folder: string;
  readonly #grpcPort: number;
  readonly #redis: Server | undefined;
  readonly #apps = new Map<string, ChildApp>();

  private constructor(folder: string, grpcPort: number, redis: Server | undefined) {
    this.#folder = folder;
    this.#grpcPort = grpcPort;
    this.#redis = redis;
  }

  static async start(folder: string, store: 'embedded' | 'redis'): Promise<BucketSystem> {
    mkdirSync(folder, { recursive: true });
    const redis =
      store === 'redis' ? await required(startRedis({ folder: join(folder, 'redis') })) : undefined;
    const system = new BucketSystem(folder, await freePort(), redis);
    const brokers = `--brokers=127.0.0.1:${system.#grpcPort}`;
    await system.#start('config-sync', ['--grpc-port=0', brokers]);
    await system.#start('visualization-gateway', [brokers]);
    await system.restartBroker();
    return system;
  }

  get writeUrl(): string {
    return this.#app('broker').http;
  }

  /** The base URL of the Prometheus API. */
  get url(): string {
    return `${this.#app('visualization-gateway').http}/prometheus`;
  }

  /** The processes that serve a query. */
  get pids(): number[] {
    return [this.#app('broker'), this.#app('visualization-gateway'), this.#redis].flatMap(
      (one) => one?.pid ?? [],
    );
  }

  /** Empties the broker's caches. */
  async restartBroker(): Promise<void> {
    await this.#apps.get('broker')?.stop();
    await this.#start('broker', [
      ...BROKER_FLAGS,
      ...PORT_FLAGS,
      `--partitions=${PARTITIONS}`,
      `--grpc-port=${this.#grpcPort}`,
      `--consul-url=${this.#app('config-sync').http}`,
      ...(this.#redis === undefined ? [] : [`--redis-url=${this.#redis.url}`]),
    ]);
    await until('the broker', async () => (await fetch(`${this.writeUrl}/readyz`)).ok);
    await until('the gateway', async () => (await fetch(`${this.url}/api/v1/query?query=none`)).ok);
  }

  /** A broker trusts a jump of its clock only from the start at which its log already has the later time. */
  async flushOverdueLog(): Promise<void> {
    await until('a flushed log', async () => {
      await this.restartBroker();
      await delay(FLUSH_MS);
      const bytes = await this.#sum('ringwatch_log_unflushed_bytes');
      return bytes === 0 && (await this.#sum('ringwatch_log_unflushed_entries')) <= CONTROL_ENTRIES_MAX;
    });
  }

  async acceptFuture(futureMaxMs: number): Promise<void> {
    await configure(this.#app('config-sync'), 'brokers/settings', { limits: { futureMaxMs } });
    await until('the settings', () =>
      this.#app('broker').lines.some((line) => line.includes('brokers/settings')),
    );
  }

  /** Routes the sealed history of all hosts to a bucket. */
  async useBucket(document: object): Promise<void> {
    const sync = this.#app('config-sync');
    const write = (): Promise<void> => configure(sync, 'buckets/history', document);
    // A broker that has just started may report its cluster version too late.
    await write().catch(write).catch(write);
    await configure(sync, 'routes/all', { hosts: '*', storageCluster: 'main', bucket: 'history' });
  }

  async blockBytes(): Promise<number> {
    return this.#sum('ringwatch_history_block_bytes', 'ringwatch_bucket_bytes');
  }

  /** Returns a number of Redis' INFO, such as `used_memory` or `keys`. */
  async redisInfo(name: string): Promise<number> {
    const info = this.#redis && (await askRedis(this.#redis.port, 'info'));
    return Number(new RegExp(`\\b${name}[:=](\\d+)`).exec(info ?? '')?.[1] ?? 0);
  }

  /** Waits until the log is empty, no history waits for a block, and neither blocks nor keys change. */
  async settle({ hasBlocks }: { readonly hasBlocks: boolean }): Promise<void> {
    await until(
      'an empty log',
      async () => (await this.#sum('ringwatch_log_retained_bytes')) < CONTROL_BYTES_MAX,
      SETTLE,
    );
    let failures = 0;
    let previous = '';
    let changedAtMs = 0;
    const isSettled = async (): Promise<boolean> => {
      if ((await this.#sum('ringwatch_buckets_failing', 'ringwatch_sealing_failing')) > 0) failures++;
      if (failures > FAILING_POLLS_MAX)
        throw new Error(`sealing fails:\n${this.#app('broker').lines.slice(-5).join('\n')}`);
      const bytes = await this.blockBytes();
      const backlog = await this.#sum(
        'ringwatch_sealing_backlog_seconds',
        'ringwatch_bucket_backlog_seconds',
      );
      const state = `${bytes} ${await this.redisInfo('keys')}`;
      if (state !== previous) changedAtMs = performance.now();
      previous = state;
      return backlog === 0 && (bytes > 0 || !hasBlocks) && performance.now() - changedAtMs >= STABLE_MS;
    };
    await until('the end of sealing', isSettled, SETTLE);
  }

  /** Leaves a folder from which the system, or a copy of it, can start again. */
  async stop(): Promise<void> {
    for (const app of [...this.#apps.values()].reverse()) await app.stop();
    if (this.#redis === undefined) return;
    await askRedis(this.#redis.port, 'save');
    await this.#redis.stop();
  }

  async #sum(...metrics: string[]): Promise<number> {
    const values = await scrape(this.writeUrl, ...metrics);
    return values.reduce((sum, value) => sum + value, 0);
  }

  async #start(app: string, flags: readonly string[]): Promise<void> {
    const args = ['--http-port=0', `--data-dir=${join(this.#folder, app)}`, ...flags];
    this.#apps.set(
      app,
      await ChildApp.start({ main: appMain(app), args, log: join(this.#folder, `${app}.log`) }),
    );
  }

  #app(name: string): ChildApp {
    return this.#apps.get(name) as ChildApp;
  }
}
