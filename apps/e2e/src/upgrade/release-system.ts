/** config-sync and the brokers of a release, driven over HTTP while a fixture is written. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PlainReport } from '@ringwatch/metrics';
import { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';
import { planBrokers } from './broker-group.ts';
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
  readonly data: string;
  readonly redisUrl: string | undefined;
}

interface Status {
  readonly partitions: readonly { readonly firstIndex: number; readonly appliedIndex: number }[];
}

const WAIT_MS_MAX = 180_000;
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

  async start(codec: 'json' | 'columns'): Promise<void> {
    const { isSingleBroker, data, redisUrl } = this.#options;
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
    this.#brokers = await Promise.all(this.#starters.map((start) => start(...flags, ...redis)));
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
    const url = `${this.#brokers[0]?.http}/api/v1/reports`;
    const reply = (await (await fetch(url, requestOf('POST', reports))).json()) as { accepted?: number };
    if (accepted !== undefined && (reply.accepted ?? 0) !== accepted)
      throw new Error(`expected ${accepted} accepted reports, got ${JSON.stringify(reply)}`);
  }

  async deleteHost(hostId: string): Promise<void> {
    await request(`${this.#brokers[0]?.http}/api/v1/hosts/${hostId}`, 'DELETE');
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
    const partitions = async (): Promise<Status['partitions']> =>
      ((await request(`${this.#brokers[0]?.http}/api/v1/status`)) as Status).partitions;
    const before = await partitions();
    await until('log truncation', async () => {
      await this.post(copies);
      return (await partitions()).every(({ firstIndex }, i) => firstIndex > (before[i]?.appliedIndex ?? 0));
    });
  }

  /** Waits until every broker answers from hourly rollups, which are made of the window summaries. */
  async waitForSummaries(): Promise<void> {
    for (const { grpc } of this.#brokers) {
      const args = ['--http-port', String(await freePort()), '--brokers', grpc];
      args.push('--data-dir', join(this.#options.data, '..', 'gateway'));
      const gateway = await ChildApp.start({ main: this.#mainOf('visualization-gateway'), args });
      for (const host of HISTORY_HOSTS)
        for (const start of [HISTORY_START, HISTORY_START + HOUR]) {
          const query = `host=${encodeURIComponent(host)}&start=${start}&end=${start + HOUR}&step=${HOUR}`;
          const url = `${gateway.http}/api/v1/metrics?${query}`;
          await until('summaries', async () => ((await request(url)) as { tier?: string }).tier === 'hours');
        }
      await gateway.stop();
    }
  }

  #mainOf(app: string): string {
    return join(this.#options.checkout, 'apps', app, 'bundle', 'main.js');
  }
}

function requestOf(method: string, body: unknown): RequestInit {
  if (body === undefined) return { method };
  return { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
}

export async function request(url: string, method = 'GET', body?: unknown): Promise<unknown> {
  const response = await fetch(url, requestOf(method, body));
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url} failed with ${response.status}: ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}

export async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS_MAX;
  while (!(await holds())) {
    if (performance.now() > deadlineMs)
      throw new Error(`timed out after ${WAIT_MS_MAX} ms waiting for ${what}`);
    await sleep(200);
  }
}
