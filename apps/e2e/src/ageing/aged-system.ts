/** Three brokers with default settings, config-sync and a gateway, which share a clock and a live feed. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { ready } from '../chaos/clusters.ts';
import { within } from '../chaos/scenario.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt, leave, memberAt, settled } from '../cluster/cluster-state.ts';
import { partitionsAt, type PartitionStatus } from '../cluster/partition-status.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import type { FleetFeed } from './fleet-feed.ts';
import type { LeapingClock } from './leaping-clock.ts';

const BROKERS = 3;
const FEED_EVERY_MS = 500;
/** It passes the deadline of a flush, and is shorter than the retention of the log. */
const FLUSH_LEAP_MS = 12 * 60_000;
const FLUSHES = { intervalMs: 500, timeoutMs: 60_000 };
const RECOVERED_WITHIN_MS = 300_000;

export interface AgedSystemOptions {
  readonly folder: string;
  readonly clock: LeapingClock;
  readonly feed: FleetFeed;
}

export class AgedSystem {
  readonly cluster: BrokerCluster;
  readonly configSync: ChildApp;
  readonly gateway: ChildApp;
  readonly clock: LeapingClock;
  readonly feed: FleetFeed;
  readonly #down = new WeakSet<ChildApp>();
  #feedError: unknown;
  #isStopped = false;

  private constructor(options: AgedSystemOptions, cluster: BrokerCluster, apps: [ChildApp, ChildApp]) {
    this.cluster = cluster;
    [this.configSync, this.gateway] = apps;
    this.clock = options.clock;
    this.feed = options.feed;
    void this.#keepFeeding();
  }

  static async start(options: AgedSystemOptions): Promise<AgedSystem> {
    const { folder } = options;
    const startApp = (app: string, ...flags: string[]): Promise<ChildApp> => {
      const args = ['--http-port=0', `--data-dir=${join(folder, app)}`, ...flags];
      return ChildApp.start({ main: appMain(app), args, log: join(folder, `${app}.log`) });
    };
    const configSync = await startApp('config-sync', '--grpc-port=0');
    const consul = `--consul-url=${configSync.http}`;
    const cluster = await BrokerCluster.start(BROKERS, folder, [consul]);
    const brokers = cluster.brokers.map(({ grpc }) => `--brokers=${grpc}`);
    const gateway = await startApp('visualization-gateway', consul, ...brokers);
    const system = new AgedSystem(options, cluster, [configSync, gateway]);
    await system.#recover();
    return system;
  }

  get brokers(): readonly ChildApp[] {
    return this.cluster.brokers;
  }

  /** Advances all clocks, and waits until the fleet's data of the skipped time is in the stores. */
  async leapTo(timeMs: number): Promise<void> {
    await this.#leap(timeMs - FLUSH_LEAP_MS);
    await this.#leap(timeMs);
  }

  /** @param meanwhile runs while the brokers are down. */
  async restart(
    indexes: readonly number[],
    how: 'stop' | 'kill',
    meanwhile?: () => Promise<void>,
  ): Promise<void> {
    await Promise.all(indexes.map((index) => (this.brokers[index] as ChildApp)[how]()));
    for (const index of indexes) this.#down.add(this.brokers[index] as ChildApp);
    await meanwhile?.();
    await Promise.all(indexes.map((index) => this.cluster.restart(index)));
    await this.#recover();
  }

  /** Follows docs/operations/cluster.md: starts the broker on an empty folder, and removes its old member. */
  async replace(index: number): Promise<void> {
    const broker = this.brokers[index] as ChildApp;
    const other = this.brokers[(index + 1) % BROKERS] as ChildApp;
    const member = memberAt(await clusterAt(other), broker);
    await broker.kill();
    rmSync(this.cluster.folderOf(index), { recursive: true });
    await this.cluster.restart(index);
    await within(RECOVERED_WITHIN_MS, 'the removal of the member', leave(other, member));
    await this.#recover();
  }

  stopFeeding(): void {
    this.#isStopped = true;
  }

  async #listReplicas(): Promise<PartitionStatus[]> {
    const running = this.brokers.filter((broker) => !this.#down.has(broker));
    return (await Promise.all(running.map(({ http }) => partitionsAt(http)))).flat();
  }

  /** The next leap skips the trim delay, so this also waits for the flushes that the delay allows for. */
  async #leap(timeMs: number): Promise<void> {
    const before = await this.#listReplicas();
    await this.clock.leapTo(timeMs);
    await until('the feed', () => this.feed.sent.endMs >= timeMs).catch((error: Error) => {
      throw new Error(`${error.message}: ${String(this.#feedError)}`);
    });
    const isBehind = (replica: PartitionStatus): boolean =>
      before.some((old) => old.partition === replica.partition && old.appliedIndex > replica.flushedIndex);
    let behind: PartitionStatus[] = [];
    const haveFlushed = async (): Promise<boolean> => {
      behind = (await this.#listReplicas()).filter(isBehind);
      return behind.length === 0;
    };
    await until('the flushes', haveFlushed, FLUSHES).catch((error: Error) => {
      throw new Error(`${error.message}: ${JSON.stringify(behind)}`);
    });
  }

  async #recover(): Promise<void> {
    await within(RECOVERED_WITHIN_MS, 'the placement', settled(this.brokers[0] as ChildApp, BROKERS));
    await within(RECOVERED_WITHIN_MS, 'the readiness', Promise.all(this.brokers.map(ready)));
  }

  /** Like any sender, it retries a failed request at the next broker. */
  async #keepFeeding(): Promise<void> {
    for (let turn = 0; !this.#isStopped; turn++) {
      try {
        await this.feed.sendUntil(this.brokers[turn % BROKERS] as ChildApp, this.clock.nowMs());
      } catch (error) {
        this.#feedError = error;
      }
      await delay(FEED_EVERY_MS);
    }
  }
}
