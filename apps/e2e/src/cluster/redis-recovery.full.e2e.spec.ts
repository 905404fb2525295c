// @module-tag redis
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import { xxh32 } from '@ringwatch/hash-ring';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { askRedis, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';
import { BrokerCluster } from './broker-cluster.ts';
import { clusterAt, memberAt } from './cluster-state.ts';

const PARTITIONS = 4;
const PATIENCE = { timeout: 90_000, interval: 500 };
const HOSTS = Array.from({ length: 12 }, (_, i) => `host-${i}`);
const TIME = Math.floor(Date.now() / 1_000) - 60;

afterEach(stopAll);

async function ringwatch({ http }: ChildApp, ...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [appMain('cli'), '--broker', http, ...words])).stdout;
}

test('a partition that restarts empty on Redis finds its hosts, and reports a gap', async () => {
  const redis = (await startRedis()) as Server;
  onTestFinished(() => redis.stop());
  const flags = [`--partitions=${PARTITIONS}`, '--offline-after-ms=4000', `--redis-url=${redis.url}`];
  const { brokers } = await BrokerCluster.start(4, undefined, flags);
  const view = await clusterAt(brokers[0] as ChildApp);
  const holds = (broker: ChildApp, partition: number): boolean =>
    view.partitions[partition]?.replicas.includes(memberAt(view, broker).id) === true;
  const survivor = brokers.find((broker) => !holds(broker, 0)) as ChildApp;
  const lost = [...view.partitions.keys()].filter((partition) => !holds(survivor, partition));
  const ingest = new IngestStream({ brokers: [survivor.grpc], key: 'test' });
  await ingest.send(HOSTS.map((hostId) => reportOf({ hostId, timestamp: TIME, metrics: { load1: 1 } })));
  ingest.close();
  await expect.poll(() => askRedis(redis.port, 'zcard', 'monitor:hosts'), PATIENCE).toContain('12');

  await Promise.all(brokers.filter((broker) => broker !== survivor).map((broker) => broker.kill()));
  await expect.poll(() => ringwatch(survivor, 'recover'), PATIENCE).toContain('--restart-empty');
  await ringwatch(survivor, 'recover', '--unsafe', '--restart-empty', lost.join());

  const queries = new BrokerQueries({ brokers: [survivor.grpc], deadlineMs: 30_000 });
  onTestFinished(() => queries.close());
  const when = { $case: 'range', value: { start: TIME, end: TIME + 10 } } as const;
  const read = async (hostId: string) => {
    const { reports, completeness } = await queries.getMetrics({ hostId, when, metrics: [], limit: 0 });
    return { reports: reports.length, causes: completeness?.missing.map(({ cause }) => cause) ?? [] };
  };
  const expected = HOSTS.map((hostId) => {
    return { reports: 1, causes: lost.includes(xxh32(hostId) % PARTITIONS) ? ['lost'] : [] };
  });
  await expect.poll(() => Promise.all(HOSTS.map(read)), PATIENCE).toEqual(expected);
  const { warnings } = await queries.query({ expression: 'count_over_time(load1[1h])' });
  expect(warnings.join()).toContain('lost before it reached this store');
});
