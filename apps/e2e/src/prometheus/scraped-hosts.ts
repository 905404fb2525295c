/** An exporter for hosts with a seeded, live history, and the target file that gives them their labels. */
import { once } from 'node:events';
import { mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { randomBelow, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { COMPLETE_KEY, programKey, type HostReport } from '../storage/ages/history.ts';
import { pick } from '../storage/ages/seeded-hosts.ts';
import { until } from '../until.ts';
import { send } from './api-client.ts';
import { resultOf } from './compare-responses.ts';

export const INTERVAL_MS = 1_000;
export const DOWN_HOST = 'db-1';
const HISTORY_SECONDS = 125;
const OUTAGE = { fromSecond: 25, untilSecond: 100 };
/** Prometheus applies a changed target file within ten seconds. The down host changes after its return. */
const RELABELLED_AT: Readonly<Record<string, readonly number[]>> = {
  'web-1': [5, 60],
  'web-2': [40, 85],
  'web-3': [],
  [DOWN_HOST]: [105],
};
const ENVIRONMENTS = ['staging', 'production', 'test'];
const PROGRAMS = ['backup', 'java', 'nginx'];
/** The chance per second that a program of a host starts or exits. */
const PROGRAM_CHANGE = 0.1;

interface Host {
  env: string;
  isDown: boolean;
  requests: number;
  readonly programs: Set<string>;
}

export class ScrapedHosts {
  readonly hostIds = Object.keys(RELABELLED_AT);
  readonly #random: Random;
  readonly #hosts = new Map<string, Host>();
  /** The metrics of each response. Its metric `response` is its position. */
  readonly #responses: Record<string, number>[] = [];
  readonly #scraped = new Set<string>();
  readonly #folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-targets-'));
  readonly #targetFile = join(this.#folder.path, 'targets.json');
  readonly #server = createServer(({ url = '' }, response) => {
    const text = this.#expose(url.slice(1));
    response.writeHead(text === undefined ? 503 : 200, { 'content-type': 'text/plain' }).end(text);
  });

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    for (const hostId of this.hostIds) {
      const env = pick(this.#random, ENVIRONMENTS);
      this.#hosts.set(hostId, { env, isDown: false, requests: 0, programs: new Set(PROGRAMS) });
    }
  }

  /** @returns the configuration of a Prometheus that scrapes the hosts. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.#writeTargets();
    return JSON.stringify({
      global: { scrape_interval: `${INTERVAL_MS}ms` },
      scrape_configs: [{ job_name: 'ringwatch', file_sd_configs: [{ files: [this.#targetFile] }] }],
    });
  }

  /** Plays the history in real time, from the first scrapes on. */
  async play(): Promise<void> {
    await until('the first scrapes', () => this.#scraped.size === this.hostIds.length);
    for (let second = 0; second < HISTORY_SECONDS; second++) {
      for (const [hostId, host] of this.#hosts) this.#change(hostId, host, second);
      await delay(1_000);
    }
  }

  /** Returns a report for each stored scrape, with its time and labels. */
  async readReports(prometheusUrl: string): Promise<HostReport[]> {
    const scrapes = resultOf(await send(prometheusUrl, { path: 'query', params: { query: 'response[1h]' } }));
    const reports = scrapes.flatMap(({ metric, values = [] }) =>
      values.map(([seconds, position]): HostReport => ({
        kind: 'report',
        arrival: 'in time',
        hostId: metric['instance'] as string,
        timeMs: Math.round(seconds * 1_000),
        intervalMs: INTERVAL_MS,
        labels: { env: metric['env'] as string },
        metrics: this.#responses[Number(position)] as Record<string, number>,
      })),
    );
    return reports.sort((a, b) => a.timeMs - b.timeMs);
  }

  close(): void {
    this.#server.close().closeAllConnections();
    this.#folder.remove();
  }

  #change(hostId: string, host: Host, second: number): void {
    const random = this.#random;
    host.isDown = hostId === DOWN_HOST && OUTAGE.fromSecond <= second && second < OUTAGE.untilSecond;
    host.requests = host.isDown ? 0 : host.requests + randomBelow(random, 20);
    const program = pick(random, PROGRAMS);
    if (random.next() < PROGRAM_CHANGE && !host.programs.delete(program)) host.programs.add(program);
    if (!RELABELLED_AT[hostId]?.includes(second)) return;
    const others = ENVIRONMENTS.filter((env) => env !== host.env);
    host.env = pick(random, others);
    this.#writeTargets();
  }

  #expose(hostId: string): string | undefined {
    const host = this.#hosts.get(hostId);
    if (host === undefined || host.isDown) return undefined;
    const metrics: Record<string, number> = {
      response: this.#responses.length,
      load1: host.requests % 7,
      requests_total: host.requests,
      [COMPLETE_KEY]: 1,
    };
    for (const program of host.programs)
      metrics[programKey(program)] = 1_000 * program.length + host.requests;
    this.#responses.push(metrics);
    this.#scraped.add(hostId);
    return Object.entries(metrics)
      .map(([key, value]) => `${key} ${value}\n`)
      .join('');
  }

  #writeTargets(): void {
    const targets = [`127.0.0.1:${(this.#server.address() as AddressInfo).port}`];
    const groups = Array.from(this.#hosts, ([instance, { env }]) => ({
      targets,
      labels: { instance, env, __metrics_path__: `/${instance}` },
    }));
    writeFileSync(`${this.#targetFile}.new`, JSON.stringify(groups));
    renameSync(`${this.#targetFile}.new`, this.#targetFile);
  }
}
