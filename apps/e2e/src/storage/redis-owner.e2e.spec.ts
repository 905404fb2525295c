/** Brokers without the launcher, whose clusters meet in one Redis database. */
// @module-tag redis
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries, IngestStream, reportOf } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { askRedis, freePort, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { request } from '../json-request.ts';
import { appMain } from '../system.ts';

const SOON = { timeout: 30_000, interval: 200 };
const HOSTS = Array.from({ length: 20 }, (_, i) => `web-${i}`);

afterEach(stopAll);

async function openRedis(port?: number): Promise<Server> {
  const redis = (await startRedis(port === undefined ? {} : { port })) as Server;
  onTestFinished(() => redis.stop());
  return redis;
}

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-owner-'));

function startBroker(folder: string, url: string, ...flags: readonly string[]): Promise<ChildApp> {
  const args = ['--http-port=0', '--grpc-port=0', `--data-dir=${folder}`, `--redis-url=${url}`, ...flags];
  return ChildApp.start({ main: appMain('broker'), args });
}

async function send({ grpc }: ChildApp): Promise<void> {
  const ingest = new IngestStream({ brokers: [grpc], key: 'test' });
  const timestamp = Math.floor(Date.now() / 1_000) - 1;
  await ingest.send(HOSTS.map((hostId) => reportOf({ hostId, timestamp, metrics: { load1: 1 } })));
  ingest.close();
}

async function countHosts({ grpc }: ChildApp): Promise<number | 'partial'> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  const response = await queries.query({ expression: 'load1' }).finally(() => queries.close());
  return response.warnings.length > 0 ? 'partial' : (response.json() as { result: unknown[] }).result.length;
}

const readStatus = ({ http }: ChildApp) =>
  request(`${http}/api/v1/status`) as Promise<{ log: { id: string }; keySpaceWarning?: string }>;

test('a second cluster is refused until it takes over, and the former owner stops', async () => {
  const redis = await openRedis();
  const [first, second] = [newFolder(), newFolder()];
  const production = await startBroker(first, redis.url);
  await send(production);
  await expect.poll(() => askRedis(redis.port, 'zcard', 'monitor:hosts'), SOON).toContain('20');
  const { id } = (await readStatus(production)).log;
  const refusal = new RegExp(`\\(69\\).*${first}.*--take-over-redis ${id}`, 's');
  await expect(startBroker(second, redis.url)).rejects.toThrow(refusal);

  const successor = await startBroker(second, redis.url, `--take-over-redis=${id}`);
  expect([HOSTS.length, 'partial']).toContain(await countHosts(successor));
  await expect.poll(() => countHosts(successor), SOON).toBe(HOSTS.length);
  await expect.poll(async () => (await readStatus(production)).keySpaceWarning, SOON).toContain(second);
  await production.kill();
  await expect(startBroker(first, redis.url)).rejects.toThrow(second);
});

test('a new cluster on the Redis of a killed one is complete or partial at once', async () => {
  const redis = await openRedis();
  const former = await startBroker(newFolder(), redis.url);
  await send(former);
  await expect.poll(() => askRedis(redis.port, 'zcard', 'monitor:hosts'), SOON).toContain('20');
  await former.kill();
  const { brokers } = await BrokerCluster.start(3, undefined, [`--redis-url=${redis.url}`]);
  for (const count of await Promise.all(brokers.map(countHosts)))
    expect([HOSTS.length, 'partial']).toContain(count);
  for (const broker of brokers) await expect.poll(() => countHosts(broker), SOON).toBe(HOSTS.length);
});

test('a broker that starts during an outage does not write the database that returns', async () => {
  const port = await freePort();
  const staging = await startBroker(newFolder(), `redis://127.0.0.1:${port}`);
  await send(staging);
  staging.signal('SIGSTOP');
  const redis = await openRedis(port);
  const production = await startBroker(newFolder(), redis.url);
  staging.signal('SIGCONT');
  const { id } = (await readStatus(production)).log;
  await expect.poll(async () => (await readStatus(staging)).keySpaceWarning, SOON).toContain(id);
  expect(await askRedis(port, 'keys', 'monitor:*web*')).not.toContain('web');
});
