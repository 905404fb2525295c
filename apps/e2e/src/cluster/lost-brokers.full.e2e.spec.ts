/** Clients that know only one broker, while brokers fail one after another. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerQueries, IngestStream, subscribe } from '@ringwatch/broker-client';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { appMain } from '../system.ts';
import { BrokerCluster } from './broker-cluster.ts';

const PATIENCE = { timeout: 40_000, interval: 250 };
let first: ChildApp;
let second: ChildApp;
let third: ChildApp;

beforeAll(async () => {
  const { brokers } = await BrokerCluster.start(3);
  [first, second, third] = brokers as [ChildApp, ChildApp, ChildApp];
});

afterAll(stopAll);

function startAgent(hostId: string, ...flags: string[]): Promise<ChildApp> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-agent-'));
  const args = ['--brokers', first.grpc, '--host-id', hostId, '--data-dir', folder, '--http-port', '0'];
  return ChildApp.start({ main: appMain('agent'), args: [...args, ...flags] });
}

test('an agent continues after its only broker fails, unless direct writes are off', async () => {
  const queries = new BrokerQueries({ brokers: [third.grpc] });
  onTestFinished(() => queries.close());
  const count = async (expression: string): Promise<number> => {
    const response = await queries.query({ expression });
    return (response.json() as { result: unknown[] }).result.length;
  };
  await Promise.all([
    startAgent('learning', '--scrape', `${third.http}/metrics`),
    startAgent('restricted', '--no-direct-writes'),
  ]);
  await expect.poll(() => count('count_over_time(load1[1m]) > 5'), PATIENCE).toBe(2);
  await first.kill();
  const killedAt = Date.now() / 1_000;
  const countLater = (selector: string): Promise<number> => count(`timestamp(${selector}) > ${killedAt + 3}`);
  await expect.poll(() => countLater('load1{instance="learning"}'), PATIENCE).toBe(1);
  await expect.poll(() => countLater('scrape_duration_seconds'), PATIENCE).toBe(1);
  expect(await countLater('load1{instance="restricted"}')).toBe(0);
});

test('a subscription at a broker without a quorum names an unreachable partition', async () => {
  await Promise.all([first.kill(), second.kill()]);
  let unreachable: number | undefined;
  for await (const event of subscribe({ brokers: [third.grpc], signal: AbortSignal.timeout(20_000) })) {
    if (event.kind === 'idle') ({ unreachable } = event);
    if (unreachable !== undefined) break;
  }
  expect(unreachable).toBeDefined();
});

test('a stream of many hosts keeps writing to the partitions that have a quorum', async () => {
  await third.kill();
  const { brokers } = await BrokerCluster.start(5);
  const link = { brokers: [brokers[4]?.grpc ?? ''] };
  const stream = new IngestStream({ ...link, key: 'many' });
  onTestFinished(() => stream.close());
  const hostIds = Array.from({ length: 64 }, (_, at) => `host-${at}`);
  const fields = {
    intervalMs: 0,
    labels: undefined,
    schema: schemaOf(['x']),
    values: packValues([1]),
    late: false,
  };
  const send = (ids: readonly string[], timestamp: number) =>
    stream.send(ids.map((hostId) => ({ ...fields, hostId, timestamp })));
  const start = Math.floor(Date.now() / 1_000) - 30;
  await send(hostIds, start);
  await Promise.all(brokers.slice(0, 2).map((broker) => broker.kill()));
  const stored: string[] = [];
  const record = (sent: Promise<unknown>, name: string): void =>
    void sent.then(
      () => stored.push(name),
      () => undefined,
    );
  for (let second = 1; second <= 16; second++) record(send(hostIds, start + second), 'all');
  for (const hostId of hostIds.slice(0, 32)) record(send([hostId], start + 20), hostId);
  await expect.poll(() => stored.length, PATIENCE).toBeGreaterThan(8);
  expect(stored).not.toContain('all');
});
