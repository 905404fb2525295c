/** Brokers on Redis with a config-sync and settled history, for the specs of default blocks. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { ChildApp } from '@ringwatch/testing';
import { expect, onTestFinished } from 'vitest';
import { startRedis, type Server } from '../../../../tools/services/index.mjs';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkPods, checkReports, checkSamples, waitForBlocks } from '../ageing/fleet-checks.ts';
import { HOUR_MS } from '../ageing/fleet-model.ts';
import type { LeapingClock } from '../ageing/leaping-clock.ts';
import { runCli } from '../alerts/watched-broker.ts';
import { ready } from '../chaos/clusters.ts';
import { configure, startConfigSync } from '../chaos/configuration.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { required } from '../prometheus/reference-programs.ts';
import { AgedCluster, SHORT_LOG } from './aged-cluster.ts';
import { awaitEmptyLog, createClock } from './ages/history-system.ts';

export const WAIT = { timeout: 180_000, interval: 500 };
/** It crosses midnight, so one day has rollups. */
const START_MS = Date.UTC(2026, 0, 15, 22);
const NOW_MS = START_MS + 8.1 * HOUR_MS;
const HISTORY = { startMs: START_MS, endMs: START_MS + 4 * HOUR_MS };

export async function openRedis(
  options: Parameters<typeof startRedis>[0] = { durable: true },
): Promise<Server> {
  const redis = await required(startRedis(options));
  onTestFinished(() => redis.stop());
  return redis;
}

export class SealingSystem {
  private constructor(
    readonly aged: AgedCluster,
    private readonly sync: ChildApp,
    private readonly clock: LeapingClock,
  ) {}

  static async start(redisUrl: string, brokers = 1): Promise<SealingSystem> {
    const clock = createClock(NOW_MS);
    const sync = await startConfigSync({ folder: mkdtempSync(join(tmpdir(), 'ringwatch-sealing-')) });
    const flags = [
      ...SHORT_LOG,
      '--no-evaluate-rules',
      `--consul-url=${sync.http}`,
      `--redis-url=${redisUrl}`,
    ];
    const aged = await AgedCluster.start({
      brokers,
      hosts: 6,
      gauges: 1,
      history: HISTORY,
      nowMs: clock.nowMs(),
      flags,
    });
    const system = new SealingSystem(aged, sync, clock);
    await system.flush();
    return system;
  }

  async flush(): Promise<void> {
    for (const { http } of this.aged.cluster.brokers) await awaitEmptyLog(http, this.clock);
  }

  configure(path: string, document?: object): Promise<void> {
    return configure(this.sync, path, document);
  }

  run(...words: string[]): ReturnType<typeof runCli> {
    return runCli(this.aged.first.http, ...words);
  }

  /** Repeats a command until it succeeds, because it may precede the brokers' new routes. */
  async succeed(...words: string[]): Promise<void> {
    const readFailure = async (): Promise<string | undefined> => {
      const { code, output } = await this.run(...words);
      return code === 0 ? undefined : output;
    };
    await expect.poll(readFailure, WAIT).toBeUndefined();
  }

  async restartOn(redisUrl: string): Promise<void> {
    const { aged } = this;
    await aged.stop();
    aged.cluster.flags = [...aged.cluster.flags.slice(0, -1), `--redis-url=${redisUrl}`];
    await aged.resume();
    await Promise.all(aged.cluster.brokers.map(ready));
  }

  /** Stops the brokers, and starts a new cluster with their flags. */
  async replace(brokers: number, partitions = 2): Promise<ChildApp[]> {
    await this.aged.stop();
    const flags = this.aged.cluster.flags.with(0, `--partitions=${partitions}`);
    return (await BrokerCluster.start(brokers, undefined, flags)).brokers;
  }

  async awaitBlocks(): Promise<void> {
    await this.aged.onEach((reader) => waitForBlocks(reader, HISTORY));
  }

  /** The first response without a gap must have the whole history. */
  async check(brokers: readonly ChildApp[] = this.aged.cluster.brokers): Promise<void> {
    const { model } = this.aged;
    for (const broker of brokers) {
      await expect.poll(() => readWarnings(broker), WAIT).toBe('');
      await BrokerReader.with(broker, async (reader) => {
        expect(await checkSamples(reader, model, HISTORY)).toBeGreaterThan(0);
        await checkReports(reader, model, HISTORY);
        await checkHours(reader, model, HISTORY);
        await checkPods(reader, model, HISTORY);
      });
    }
  }
}

export async function readWarnings({ grpc }: ChildApp): Promise<string> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  const query = { expression: 'count_over_time(served_total[4h])', endMs: HISTORY.endMs, noCache: true };
  const { warnings } = await queries.query(query).finally(() => queries.close());
  return warnings.join();
}
