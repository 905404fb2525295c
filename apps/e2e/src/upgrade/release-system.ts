/** config-sync and the brokers of a release, driven over HTTP while a fixture is written. */
import { execFile } from 'node:child_process';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { PlainReport } from '@ringwatch/metrics';
import { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';
import { partitionsAt, type PartitionStatus } from '../cluster/partition-status.ts';
import { request, requestOf } from '../json-request.ts';
import { scrape } from '../scrape.ts';
import { until } from '../until.ts';
import { brokerNameOf, planBrokers } from './broker-group.ts';
import {
  DOCUMENTS,
  filler,
  HISTORY_HOSTS,
  HISTORY_START,
  HOUR,
  singles,
  type Sample,
} from './fixture-reports.ts';

export interface ReleaseOptions {
  /** A built checkout of the release. */
  readonly checkout: string;
  readonly isSingleBroker: boolean;
  /** True if the cluster stores the names of its brokers. */
  readonly hasBrokerNames: boolean;
  readonly data: string;
  readonly redisUrl: string | undefined;
  readonly receiversFile: string | undefined;
}

const FILLER_COPIES = 25;
/** The size at which release 529322a starts a new log segment. */
const SEGMENT_BYTES = 64 * 1024 * 1024;

export class ReleaseSystem {
  /** How the reports that were acknowledged so far must read back. */
  readonly acknowledged: PlainReport[] = [];
  #sync!: ChildApp;
  #brokers: ChildApp[] = [];
  #starters: Awaited<ReturnType<typeof planBrokers>> | undefined;
  readonly #options: ReleaseOptions;

  constructor(options: ReleaseOptions) {
    this.#options = options;
  }

  /** The URL of the first broker. */
  get broker(): string {
    return (this.#brokers[0] as ChildApp).http;
  }

  /** The URLs of all brokers. */
  get brokers(): string[] {
    return this.#brokers.map(({ http }) => http);
  }

  get grpcAddresses(): string[] {
    return this.#brokers.map(({ grpc }) => grpc);
  }

  get configSync(): string {
    return this.#sync.http;
  }

  async start(codec: 'json' | 'columns'): Promise<void> {
    const { isSingleBroker, hasBrokerNames, data, redisUrl, receiversFile } = this.#options;
    const redis = redisUrl === undefined ? [] : ['--redis-url', redisUrl];
    const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(data, 'config-sync'), ...redis];
    this.#sync = await ChildApp.start({ main: this.#mainOf('config-sync'), args });
    if (this.#starters === undefined)
      for (const [name, value] of Object.entries(DOCUMENTS))
        await request(`${this.#sync.http}/api/v1/config/${name}`, 'PUT', value);
    this.#starters ??= await planBrokers({
      main: this.#mainOf('broker'),
      data,
      count: isSingleBroker ? 1 : 3,
    });
    // The smallest log, so that little filler causes snapshots and truncation.
    const flags = [
      '--consul-url',
      this.#sync.http,
      '--log-bytes-max',
      String(2 ** 24),
      '--redis-codec',
      codec,
    ];
    if (!isSingleBroker) flags.push('--partitions', '2');
    if (receiversFile !== undefined) flags.push('--receivers', receiversFile);
    const nameOf = (i: number): string[] => (hasBrokerNames ? ['--process-name', brokerNameOf(i)] : []);
    this.#brokers = await Promise.all(
      this.#starters.map((start, i) => start(...flags, ...redis, ...nameOf(i))),
    );
    for (const { http } of this.#brokers)
      await until('readiness', async () => (await fetch(`${http}/readyz`)).ok);
    await sleep(2_000); // The partitions log their settings once a second.
  }

  async stop(how: 'clean' | 'killed'): Promise<void> {
    const apps = [this.#sync, ...this.#brokers];
    if (how === 'killed') await Promise.all(apps.map((app) => app.kill()));
    else for (const app of apps.toReversed()) await app.stop();
  }

  async documents(): Promise<Record<string, unknown>> {
    const documents: Record<string, unknown> = {};
    for (const name of Object.keys(DOCUMENTS))
      documents[name] = await request(`${this.#sync.http}/api/v1/config/${name}`);
    return documents;
  }

  /** Sends reports that must all be accepted. */
  async send(samples: readonly Sample[]): Promise<void> {
    if (samples.length > 0)
      await this.post(
        samples.map(({ sent }) => sent),
        samples.length,
      );
    this.acknowledged.push(...samples.map(({ expected }) => expected));
  }

  /** @param accepted how many of the reports the broker must accept. */
  async post(reports: readonly PlainReport[], accepted?: number): Promise<void> {
    const url = `${this.broker}/api/v1/reports`;
    const reply = (await (await fetch(url, requestOf('POST', reports))).json()) as { accepted?: number };
    if (accepted !== undefined && (reply.accepted ?? 0) !== accepted)
      throw new Error(`expected ${accepted} accepted reports, got ${JSON.stringify(reply)}`);
  }

  async deleteHost(hostId: string): Promise<void> {
    await request(`${this.broker}/api/v1/hosts/${hostId}`, 'DELETE');
  }

  /** Waits until the stores have applied the deletion. @param parameters the query string of the request. */
  async deleteSeries(parameters: string): Promise<void> {
    const path = `prometheus/api/v1/admin/tsdb/delete_series?${parameters}`;
    await this.withGateway((url) => request(`${url}/${path}`, 'POST'));
    await until('the deletion', async () => {
      const pending = await this.scrapeAll('ringwatch_series_deletion_pending_partitions');
      return pending.every((count) => count === 0);
    });
  }

  /** Returns the values of a metric of all brokers. */
  async scrapeAll(metric: string): Promise<number[]> {
    const values = await Promise.all(this.brokers.map((broker) => scrape(broker, metric)));
    return values.flat();
  }

  /** Writes a file for the CLI, outside the data folder. Returns its path. */
  writeInput(name: string, text: string): string {
    const path = join(this.#options.data, '..', name);
    writeFileSync(path, text);
    return path;
  }

  /** Runs the release's CLI. @throws if it fails. */
  async runCli(...words: readonly string[]): Promise<void> {
    const args = [this.#mainOf('cli'), '--broker', this.broker, ...words];
    await promisify(execFile)(process.execPath, args, { cwd: join(this.#options.data, '..') });
  }

  /** Fills the log until it has dropped every report so far, which leaves them only in the store. */
  async truncateLog(): Promise<void> {
    await this.send(filler());
    const copies = Array.from({ length: FILLER_COPIES }, filler).flatMap((copy) =>
      copy.map(({ sent }) => sent),
    );
    if (this.#options.isSingleBroker) {
      const first = join(this.#options.data, 'broker', 'log', `${'1'.padStart(20, '0')}.log`);
      while (statSync(first).size < SEGMENT_BYTES) await this.post(copies);
      // The log is truncated by whole segments, a minute after the flush, and keeps its newest entries. These
      // are distinct reports, because the release cannot restart on a segment that begins with duplicates.
      for (const sample of singles()) await this.send([sample]);
      await until('log truncation', async () => !existsSync(first));
      return;
    }
    const before = await this.#replicas();
    await until('log truncation', async () => {
      await this.post(copies);
      return (await this.#replicas()).every(
        ({ firstIndex }, i) => firstIndex > (before[i]?.appliedIndex ?? 0),
      );
    });
  }

  /** Waits until every broker answers from hourly rollups, which are made of the window summaries. */
  async waitForSummaries(): Promise<void> {
    for (const broker of this.#brokers) await this.withGateway(waitForHours, broker);
  }

  /** Runs `write`. @throws if a replica has flushed any of its entries to packed history. */
  async writeUnflushed(write: () => Promise<void>): Promise<void> {
    const before = await this.#replicas();
    await write();
    for (const [i, { partition, flushedIndex, packedIndex = flushedIndex }] of (
      await this.#replicas()
    ).entries())
      if (packedIndex > (before[i]?.appliedIndex ?? 0))
        throw new Error(`partition ${partition} flushed the last samples; write the fixtures again`);
  }

  /** Runs `work` with the URL of a temporary gateway, which queries only one broker. */
  async withGateway<T>(
    work: (url: string) => Promise<T>,
    { grpc } = this.#brokers[0] as ChildApp,
  ): Promise<T> {
    const folder = join(this.#options.data, '..', 'gateway');
    const args = ['--http-port', String(await freePort()), '--brokers', grpc, '--data-dir', folder];
    const gateway = await ChildApp.start({ main: this.#mainOf('visualization-gateway'), args });
    try {
      return await work(gateway.http);
    } finally {
      await gateway.stop();
    }
  }

  async #replicas(): Promise<PartitionStatus[]> {
    return (await Promise.all(this.#brokers.map(({ http }) => partitionsAt(http)))).flat();
  }

  #mainOf(app: string): string {
    return join(this.#options.checkout, 'apps', app, 'bundle', 'main.js');
  }
}

async function waitForHours(gateway: string): Promise<void> {
  for (const host of HISTORY_HOSTS)
    for (const start of [HISTORY_START, HISTORY_START + HOUR]) {
      const query = `host=${encodeURIComponent(host)}&start=${start}&end=${start + HOUR}&step=${HOUR}`;
      const url = `${gateway}/api/v1/metrics?${query}`;
      await until('summaries', async () => ((await request(url)) as { tier?: string }).tier === 'hours');
    }
}
