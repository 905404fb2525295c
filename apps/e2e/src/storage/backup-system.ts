/** A whole system with its CLI, for the specs of incremental backups. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ChildApp } from '@ringwatch/testing';
import { freePort, startConsul, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkPods, checkReports, checkSamples } from '../ageing/fleet-checks.ts';
import type { FleetFeed } from '../ageing/fleet-feed.ts';
import type { FleetModel, RangeMs } from '../ageing/fleet-model.ts';
import { configure } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { request } from '../json-request.ts';
import { required } from '../prometheus/reference-programs.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';

/** On a busy machine, a write may time out, and restore mode may expire. */
const LOAD_ATTEMPTS_MAX = 10;
const RULES = `groups:
  - name: drill
    interval: 1s
    rules:
      - { alert: Muted, expr: vector(1) }
      - { alert: Audible, expr: vector(1), for: 3s }
`;

export interface BackupSystemOptions {
  /** With `redis`, the system also has Consul. */
  readonly store: 'embedded' | 'redis';
  readonly partitions: number;
  readonly brokers?: number;
  readonly flags?: readonly string[];
  /** The broker program. Default: this checkout's bundle. */
  readonly main?: string;
}

export interface CommandOutcome<T> {
  readonly code: number;
  readonly stderr: string;
  readonly result: T;
}

/** The fields of the output of `store backup --incremental` that specs compare. */
export type BackupResult = { readonly id: string } & Readonly<
  Record<'blocks' | 'bytes' | 'copiedBytes' | 'reports' | 'samples', number>
>;

interface Parts {
  readonly folder: string;
  readonly cluster: BrokerCluster;
  readonly sync: ChildApp;
  readonly gateway: ChildApp;
  readonly servers: readonly Server[];
}

const running = new Set<BackupSystem>();

export class BackupSystem {
  readonly cluster: BrokerCluster;
  readonly #parts: Parts;

  private constructor(parts: Parts) {
    this.cluster = parts.cluster;
    this.#parts = parts;
    running.add(this);
  }

  static async start({
    store,
    partitions,
    brokers = 1,
    flags = [],
    main = appMain('broker'),
  }: BackupSystemOptions): Promise<BackupSystem> {
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-backup-system-'));
    const servers =
      store === 'redis' ? await Promise.all([required(startConsul()), required(startRedis())]) : [];
    const [consul, redis] = servers;
    const startApp = async (
      app: 'config-sync' | 'visualization-gateway',
      args: readonly string[],
    ): Promise<ChildApp> => {
      const own = [`--http-port=${await freePort()}`, `--data-dir=${join(folder, app)}`];
      return ChildApp.start({ main: appMain(app), args: [...own, ...args] });
    };
    const sync = await startApp('config-sync', [
      '--grpc-port=0',
      ...(consul ? [`--consul-url=${consul.url}`] : []),
    ]);
    const consulFlag = `--consul-url=${consul?.url ?? sync.http}`;
    const storeFlags = redis ? [`--redis-url=${redis.url}`] : [];
    const brokerFlags = [`--partitions=${partitions}`, consulFlag, ...storeFlags, ...flags];
    const cluster = await BrokerCluster.start(brokers, folder, brokerFlags, { main });
    const gateway = await startApp('visualization-gateway', [
      `--config-sync-grpc=${sync.grpc}`,
      ...cluster.brokers.map(({ grpc }) => `--brokers=${grpc}`),
    ]);
    const system = new BackupSystem({ folder, cluster, sync, gateway, servers });
    await system.#ready();
    return system;
  }

  static async destroyAll(): Promise<void> {
    for (const system of running) await system.destroy();
  }

  get first(): ChildApp {
    return this.cluster.brokers[0] as ChildApp;
  }

  get gateway(): ChildApp {
    return this.#parts.gateway;
  }

  /** Runs a command of the CLI with `--json`. */
  async attempt<T>(...words: readonly string[]): Promise<CommandOutcome<T>> {
    const env = {
      ...process.env,
      RINGWATCH_BROKER: this.first.http,
      RINGWATCH_GATEWAY: this.#parts.gateway.http,
    };
    const run = promisify(execFile)(process.execPath, [appMain('cli'), '--json', ...words], {
      env,
      cwd: this.#parts.folder,
    });
    const { code, stdout, stderr } = await run.then(
      (output) => ({ ...output, code: 0 }),
      (error: { code: number; stdout: string; stderr: string }) => error,
    );
    return { code, stderr, result: JSON.parse(stdout || 'null') as T };
  }

  /** As {@link attempt}. @throws unless the command succeeds. */
  async run<T>(...words: readonly string[]): Promise<T> {
    const { code, stderr, result } = await this.attempt<T>(...words);
    if (code === 0) return result;
    throw new Error(`ringwatch ${words.join(' ')} exited with ${code}: ${stderr} ${JSON.stringify(result)}`);
  }

  /** Sends history of any age. */
  async load(feed: FleetFeed, untilMs: number): Promise<void> {
    const url = `${this.first.http}/api/v1/backup/restore-mode`;
    for (let attempt = 1; feed.sent.endMs < untilMs; attempt++) {
      await request(url, 'PUT');
      await feed.sendUntil(this.first, untilMs).catch((error: unknown) => {
        if (attempt === LOAD_ATTEMPTS_MAX) throw error;
      });
    }
    await request(url, 'DELETE');
  }

  /** Routes the sealed history of all hosts to a bucket in the system's Redis. */
  async useRedisBucket(): Promise<void> {
    const { sync } = this.#parts;
    await configure(sync, 'buckets/history', { kind: 'redis', storageCluster: 'main' });
    await configure(sync, 'routes/all', { hosts: '*', storageCluster: 'main', bucket: 'history' });
    await until('the bucket', async () => {
      const { buckets } = (await request(`${this.first.http}/api/v1/backup/partitions`)) as {
        buckets: string[];
      };
      return buckets.length > 0;
    });
  }

  async keepHistory(historyRetentionMs: number): Promise<void> {
    await configure(this.#parts.sync, 'brokers/settings', { historyRetentionMs });
    await until('the retention', async () => {
      const { retention } = (await request(`${this.first.http}/api/v1/backup`)) as {
        retention: { keptMs: number }[];
      };
      return retention[0]?.keptMs === historyRetentionMs;
    });
  }

  /** A stop flushes the logs. */
  async restartBrokers(): Promise<void> {
    await Promise.all(this.cluster.brokers.map((broker) => broker.stop()));
    await Promise.all(this.cluster.brokers.map((_, i) => this.cluster.restart(i)));
    await this.#ready();
  }

  /** Adds a dashboard and two firing rules. `Muted` has a silence, and fires before `Audible`. */
  async addSetup(): Promise<void> {
    const rules = join(this.#parts.folder, 'rules.yml');
    const dashboard = join(this.#parts.folder, 'dashboard.json');
    const panels = [{ type: 'timeseries', title: 'Größe', targets: [{ expr: 'orders_total' }] }];
    writeFileSync(rules, RULES);
    writeFileSync(dashboard, JSON.stringify({ title: 'Orders', panels }));
    await this.run('silence', 'add', 'alertname=Muted', '--for=30d', '--author=drill', '--comment=rack move');
    await this.run('rules', 'import', 'rules.yml');
    await this.run('dashboards', 'import', dashboard, '--key=orders');
  }

  async readSetup(): Promise<Record<'rules' | 'dashboards' | 'silences', readonly unknown[]>> {
    const read = async (family: string): Promise<unknown[]> => {
      const listing = await request(`${this.#parts.sync.http}/api/v1/config/${family}`);
      const { documents } = listing as { documents: { key: string; value: unknown }[] };
      return documents.map(({ key, value }) => ({ key, value }));
    };
    const { silences } = await this.run<{ silences: unknown[] }>('silence', 'list');
    return { rules: await read('alert-rules'), dashboards: await read('dashboards'), silences };
  }

  /** Compares each broker's responses with the model. @returns the number of compared samples. */
  async check(model: FleetModel, range: RangeMs): Promise<number> {
    let samples = 0;
    for (const broker of this.cluster.brokers) {
      await BrokerReader.with(broker, async (reader) => {
        samples += await checkSamples(reader, model, range);
        await checkHours(reader, model, range);
        await checkReports(reader, model, { ...range, endMs: range.startMs + 6 * 3_600_000 });
        await checkPods(reader, model, range);
      });
    }
    return samples;
  }

  /** Returns the first value of an instant query. */
  async evaluate(expression: string, endMs?: number): Promise<number | undefined> {
    type Vector = { readonly result: readonly { readonly value: readonly [number, string] }[] };
    const { data } = await BrokerReader.with(this.first, (reader) =>
      reader.query<Vector>({ expression, endMs }),
    );
    return data.result[0] && Number(data.result[0].value[1]);
  }

  /** Kills every process, and deletes its data. */
  async destroy(): Promise<void> {
    const { folder, sync, gateway, servers } = this.#parts;
    running.delete(this);
    await Promise.all([...this.cluster.brokers, sync, gateway].map((app) => app.kill()));
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(folder, { recursive: true, force: true });
  }

  async #ready(): Promise<void> {
    for (const { http } of this.cluster.brokers)
      await until('a ready broker', async () => (await fetch(`${http}/readyz`)).ok);
  }
}
