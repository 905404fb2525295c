/** Brokers and a gateway as processes, with control over which tier holds the reports. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { IngestStream } from '@ringwatch/broker-client';
import type { Report } from '@ringwatch/metrics';
import { ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';

const SHORT_RETENTION = ['--retained-ms', '1000', '--trim-delay-ms', '1000'];
/** Below the time after which {@link ChildApp.stop} kills a process. */
const DRAIN_MS = 14_000;
const REPORTS_PER_SEND = 500;
const SENDS_IN_FLIGHT = 8;
/** A log without reports still has the trim and watermark entries of the last minute. */
const CONTROL_BYTES_PER_PARTITION = 8 * 1_024;
const POLL_MS = 500;
/** Covers a default window and its flush. */
const WAIT_MS = 900_000;

export class QuerySystem {
  readonly #controlBytesMax: number;
  readonly #cluster: BrokerCluster;
  readonly #folder: string;
  readonly #flags: readonly string[];
  #gateway: ChildApp | undefined;

  private constructor(cluster: BrokerCluster, folder: string, partitions: number) {
    this.#controlBytesMax = CONTROL_BYTES_PER_PARTITION * partitions * cluster.brokers.length;
    this.#cluster = cluster;
    this.#folder = folder;
    this.#flags = cluster.flags;
  }

  /** Starts the brokers. */
  static async start(partitions: number, flags: readonly string[] = [], brokers = 1): Promise<QuerySystem> {
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-query-'));
    const all = ['--partitions', String(partitions), '--drain-ms', String(DRAIN_MS), ...flags];
    return new QuerySystem(await BrokerCluster.start(brokers, folder, all), folder, partitions);
  }

  /** The broker that receives the reports and the queries. */
  get broker(): ChildApp {
    return this.#cluster.brokers[0] as ChildApp;
  }

  /** The data folder of {@link broker}. */
  get dataDir(): string {
    return this.#cluster.folderOf(0);
  }

  get brokers(): readonly ChildApp[] {
    return this.#cluster.brokers;
  }

  /** The brokers, and the gateway if it is running. */
  get pids(): number[] {
    return [...this.brokers, ...(this.#gateway ? [this.#gateway] : [])].map(({ pid }) => pid);
  }

  /** A stopping broker flushes its log. */
  async restart(): Promise<void> {
    await this.#stopGateway();
    await this.#stopBrokers();
    await this.#startBrokers(this.#flags);
  }

  /** Starts the gateway if it is not running. @returns the base URL of its Prometheus API. */
  async api(): Promise<string> {
    const args = [
      '--http-port',
      '0',
      '--brokers',
      this.broker.grpc,
      '--data-dir',
      join(this.#folder, 'gateway'),
    ];
    this.#gateway ??= await ChildApp.start({ main: appMain('visualization-gateway'), args });
    return `${this.#gateway.http}/prometheus`;
  }

  /**
   * Each host's last report follows in a small entry, because a log whose last entry holds nearly all of its
   * bytes is never trimmed.
   * @throws unless every report is acknowledged.
   */
  async send(reports: Iterable<Report>): Promise<void> {
    const last = new Map<string, Report>();
    const allButLast = function* (): Generator<Report> {
      for (const report of reports) {
        const previous = last.get(report.hostId);
        last.set(report.hostId, report);
        if (previous !== undefined) yield previous;
      }
    };
    await this.#sendBatches(allButLast());
    await this.#sendBatches(last.values());
  }

  async #sendBatches(reports: Iterable<Report>): Promise<void> {
    const stream = new IngestStream({ brokers: [this.broker.grpc], key: 'query-system' });
    const batches = batchesOf(reports);
    const drain = async (): Promise<void> => {
      for (const batch of batches) {
        const [refusal] = (await stream.send(batch)).refusals;
        if (refusal !== undefined) throw refusal.fault;
      }
    };
    await Promise.all(Array.from({ length: SENDS_IN_FLIGHT }, drain)).finally(() => stream.close());
  }

  /**
   * Moves every report to the store and removes it from the log. A stopping broker flushes, and a broker with
   * a short `--retained-ms` then trims its log. Afterwards the brokers run with their original flags.
   * With Redis this waits for the current window to end: the log does not record a stopping broker's flush.
   */
  async moveLogToStore(): Promise<void> {
    await this.#stopGateway();
    for (let isDrained = false; !isDrained;) {
      const startMs = performance.now();
      await this.#stopBrokers();
      isDrained = performance.now() - startMs < DRAIN_MS;
      await this.#startBrokers([...this.#flags, ...SHORT_RETENTION]);
    }
    await until(
      'the log to be trimmed',
      async () => (await this.logBytes()).retained < this.#controlBytesMax,
    );
    await this.#stopBrokers();
    await this.#startBrokers(this.#flags);
  }

  /** The bytes of the retained logs of all brokers, and the part of them that no store has. */
  async logBytes(): Promise<{ readonly retained: number; readonly unflushed: number }> {
    const pages = await Promise.all(
      this.brokers.map(async ({ http }) => (await fetch(`${http}/metrics`)).text()),
    );
    const sum = (name: string): number =>
      pages.reduce(
        (total, page) => total + Number(new RegExp(`^${name}\\S* (\\S+)`, 'm').exec(page)?.[1]),
        0,
      );
    return { retained: sum('ringwatch_log_retained_bytes'), unflushed: sum('ringwatch_log_unflushed_bytes') };
  }

  async stop(): Promise<void> {
    await Promise.all([this.#stopGateway(), ...this.brokers.map((broker) => broker.kill())]);
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #stopGateway(): Promise<void> {
    await this.#gateway?.kill();
    this.#gateway = undefined;
  }

  async #stopBrokers(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()));
  }

  async #startBrokers(flags: readonly string[]): Promise<void> {
    this.#cluster.flags = flags;
    await Promise.all(this.brokers.map((_, i) => this.#cluster.restart(i)));
    for (const { http } of this.brokers)
      await until('the broker to be ready', async () => (await fetch(`${http}/readyz`)).ok);
  }
}

function* batchesOf(reports: Iterable<Report>): Generator<Report[]> {
  let batch: Report[] = [];
  for (const report of reports) {
    if (batch.push(report) < REPORTS_PER_SEND) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

async function until(subject: string, isDone: () => Promise<boolean>): Promise<void> {
  for (const deadlineMs = Date.now() + WAIT_MS; !(await isDone()); await delay(POLL_MS))
    if (Date.now() > deadlineMs) throw new Error(`timed out after ${WAIT_MS} ms waiting for ${subject}`);
}
