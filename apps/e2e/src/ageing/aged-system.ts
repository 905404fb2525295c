/** Three brokers, config-sync and a gateway, which share a clock and a live feed. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { ready } from '../chaos/clusters.ts';
import { within } from '../chaos/scenario.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt, leave, memberAt, settled } from '../cluster/cluster-state.ts';
import { partitionsAt, type PartitionStatus } from '../cluster/partition-status.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { BrokerReader } from './broker-reader.ts';
import type { FleetFeed } from './fleet-feed.ts';
import type { LeapingClock } from './leaping-clock.ts';

const BROKERS = 3;
/** The brokers and the gateway. */
const REPORTERS = BROKERS + 1;
const FEED_EVERY_MS = 500;
/**
 * The only setting that is not a default. The delay gives followers real time for their flush, and a leap of
 * half a day would skip it.
 */
const TRIM_DELAY_MS = 13 * 3_600_000;
/** The shortest leap passes the deadline of a flush. */
export const FLUSH_LEAP_MS = 12 * 60_000;
const FLUSH_LEAPS_MAX = 6;
const FLUSHES = { intervalMs: 500, timeoutMs: 20_000 };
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
    const cluster = await BrokerCluster.start(BROKERS, folder, [consul, `--trim-delay-ms=${TRIM_DELAY_MS}`]);
    const brokers = cluster.brokers.map(({ grpc }) => `--brokers=${grpc}`);
    const gateway = await startApp('visualization-gateway', consul, ...brokers);
    const system = new AgedSystem(options, cluster, [configSync, gateway]);
    await system.#recover();
    return system;
  }

  get brokers(): readonly ChildApp[] {
    return this.cluster.brokers;
  }

  /** Advances all clocks, and waits until the fleet's data of the skipped time is acknowledged. */
  async leapTo(timeMs: number): Promise<void> {
    const before = await this.#listReplicas();
    const isBehind = (replica: PartitionStatus): boolean =>
      before.some((old) => old.partition === replica.partition && old.appliedIndex > replica.flushedIndex);
    const haveFlushed = async (): Promise<boolean> => !(await this.#listReplicas()).some(isBehind);
    await this.#leapAndFill(timeMs);
    // A flusher that is busy during a leap sets its next deadline afterwards, and needs another leap.
    for (let leaps = 1; ; leaps++) {
      try {
        return await until('the flushes of the entries before a leap', haveFlushed, FLUSHES);
      } catch (error) {
        if (leaps === FLUSH_LEAPS_MAX) throw error;
      }
      await this.#leapAndFill(0);
    }
  }

  /** A query would compete with the flushes and seals of several days, and raise a true alert. */
  async awaitSealing(): Promise<void> {
    for (const { http } of this.brokers) {
      const isSealed = async (): Promise<boolean> =>
        (await scrape(http, 'ringwatch_sealing_backlog_seconds'))[0] === 0;
      await until(`the sealing of ${http}`, isSealed, { intervalMs: FEED_EVERY_MS });
    }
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
    await within(RECOVERED_WITHIN_MS, 'the placement', settled(other, BROKERS));
    await this.#recover();
  }

  stopFeeding(): void {
    this.#isStopped = true;
  }

  async #leapAndFill(wantedMs: number): Promise<void> {
    const timeMs = Math.max(wantedMs, this.clock.nowMs() + FLUSH_LEAP_MS);
    await this.clock.leapTo(timeMs);
    await until('the feed', () => this.feed.sent.endMs >= timeMs).catch((error: Error) => {
      throw new Error(`${error.message}: ${String(this.#feedError)}`);
    });
  }

  async #listReplicas(): Promise<PartitionStatus[]> {
    const running = this.brokers.filter((broker) => !this.#down.has(broker));
    return (await Promise.all(running.map(({ http }) => partitionsAt(http)))).flat();
  }

  async #recover(): Promise<void> {
    await within(RECOVERED_WITHIN_MS, 'the readiness', Promise.all(this.brokers.map(ready)));
    // A process resends a self-report after 15 s. By then, the next leaps would have made it too old.
    const expression = `timestamp(ringwatch_self_reports_dropped_total) >= ${this.clock.nowMs() / 1_000}`;
    await BrokerReader.with(this.brokers[0] as ChildApp, (reader) => {
      const haveReported = async (): Promise<boolean> =>
        (await reader.query<{ result: unknown[] }>({ expression })).data.result.length === REPORTERS;
      const options = { intervalMs: 1_000 };
      return until('the self-reports after a restart', () => haveReported().catch(() => false), options);
    });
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
