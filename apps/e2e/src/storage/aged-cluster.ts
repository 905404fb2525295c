/** Brokers that hold the history of a model fleet, for the specs of history blocks. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ChildApp } from '@ringwatch/testing';
import { onTestFinished, vi } from 'vitest';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { FleetFeed } from '../ageing/fleet-feed.ts';
import { FleetModel, type FleetOptions, type RangeMs } from '../ageing/fleet-model.ts';
import { ready } from '../chaos/clusters.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { untilIdle } from '../process-usage.ts';
import { scrape } from '../scrape.ts';
import { until } from '../until.ts';
import { shiftedClockEnv } from '../upgrade/fixture.ts';

/** The time at which each test starts. The history before 21:00 has settled. */
export const NOW_MS = Date.UTC(2026, 0, 15, 23, 5);
/** Flushed data leaves the log within seconds. */
export const SHORT_LOG = ['--retained-ms=1000', '--trim-delay-ms=1000'];
/** A log without data still has its latest control entries. */
const CONTROL_BYTES_MAX = 16 * 1_024;
/** The default of `--drain-ms`. */
const DRAIN_MS = 5_000;
const IDLE_WITHIN_MS = 120_000;

export interface AgedClusterOptions extends Pick<FleetOptions, 'hosts' | 'gauges'> {
  readonly brokers: number;
  readonly history: RangeMs;
  /** Default: {@link NOW_MS}. S3 refuses the requests of a shifted clock. */
  readonly nowMs?: number;
  readonly flags?: readonly string[];
}

export class AgedCluster {
  readonly cluster: BrokerCluster;
  readonly model: FleetModel;
  readonly feed: FleetFeed;

  private constructor(cluster: BrokerCluster, model: FleetModel) {
    this.cluster = cluster;
    this.model = model;
    this.feed = new FleetFeed(model);
  }

  static async start(options: AgedClusterOptions): Promise<AgedCluster> {
    const { brokers, history, nowMs = NOW_MS, flags = [] } = options;
    setClock(nowMs);
    const cluster = await BrokerCluster.start(brokers, undefined, ['--partitions=2', ...flags]);
    const aged = new AgedCluster(cluster, new FleetModel({ ...options, startMs: history.startMs }));
    await Promise.all(cluster.brokers.map(ready));
    await aged.feed.sendUntil(aged.first, history.endMs);
    return aged;
  }

  get first(): ChildApp {
    return this.cluster.brokers[0] as ChildApp;
  }

  async stop(how: 'stop' | 'kill' = 'stop'): Promise<void> {
    await Promise.all(this.cluster.brokers.map((broker) => broker[how]()));
  }

  /** Moves the stopped brokers' clock, so that they expire data from their start on, without a hold. */
  setConfirmedClock(nowMs: number): void {
    setClock(nowMs);
    for (const i of this.cluster.brokers.keys())
      writeFileSync(
        join(this.cluster.folderOf(i), 'clock.json'),
        JSON.stringify({ version: 1, wallMs: nowMs }),
      );
  }

  /** Starts the stopped brokers, and does not wait until they are ready. */
  async resume(): Promise<void> {
    await Promise.all(this.cluster.brokers.map((_, i) => this.cluster.restart(i)));
  }

  /** Leaves the history only in the stores. The brokers need {@link SHORT_LOG}. */
  async emptyLogs(): Promise<void> {
    // A stop flushes the log, but only for a limited time, so the large writes must finish first.
    await until('a stop that flushes the whole log', async () => {
      const pids = this.cluster.brokers.map(({ pid }) => pid);
      await untilIdle(pids, IDLE_WITHIN_MS);
      const startMs = performance.now();
      await this.stop();
      const isDrained = performance.now() - startMs < DRAIN_MS;
      await this.resume();
      return isDrained;
    });
    for (const broker of this.cluster.brokers) {
      await ready(broker);
      await until('a trimmed log', async () => {
        const [bytes = Infinity] = await scrape(broker.http, 'ringwatch_log_retained_bytes');
        return bytes < CONTROL_BYTES_MAX;
      });
    }
  }

  onEach<T>(use: (reader: BrokerReader) => Promise<T>): Promise<T[]> {
    return Promise.all(this.cluster.brokers.map((broker) => BrokerReader.with(broker, use)));
  }
}

/** Applies to the processes that the current test starts from now on. */
export function setClock(nowMs: number): void {
  for (const [name, value] of Object.entries(shiftedClockEnv(nowMs))) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}
