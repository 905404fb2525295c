/** Sealed history survives a corrupt file, a kill, a move, a snapshot and the loss of the log. */
import { readdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { request } from '../json-request.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';

const WAIT = { timeout: 120_000, interval: 1_000 };
const HOSTS = Array.from({ length: 12 }, (_, i) => `web-${i}`);
const TIMES = Array.from({ length: 100 }, (_, i) => Math.floor(Date.now() / 1_000) - 20 * 3_600 + i * 300);
const TOTAL = String(HOSTS.length * TIMES.length * (1 + 2));
/** A short log, so that only the blocks have the history. */
const FLAGS = ['--partitions', '8', '--retained-ms', '5000', '--trim-delay-ms', '1000'];

afterEach(stopAll);

async function write({ http }: ChildApp) {
  const timesMs = TIMES.map((time) => time * 1_000);
  for (const hostId of HOSTS) {
    await request(
      `${http}/api/v1/reports`,
      'POST',
      TIMES.map((timestamp) => ({ hostId, timestamp, metrics: { queued: 1 } })),
    );
    const labels = { __name__: 'queued', job: 'app', instance: `other-${hostId}` };
    await remoteWrite(http, encodeWriteRequest([{ labels, timesMs, values: TIMES.map(() => 2) }]));
  }
}

/** Waits until the broker returns all data without a warning, and reads blocks for it. */
async function expectWhole(cluster: BrokerCluster, index: number) {
  const args = [
    '--http-port',
    '0',
    '--data-dir',
    `${cluster.folderOf(index)}-gateway`,
    '--brokers',
    (cluster.brokers[index] as ChildApp).grpc,
  ];
  const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
  const parameters = new URLSearchParams({
    query: 'sum(sum_over_time(queued[1d]))',
    nocache: '1',
    explain: '1',
  });
  const query = async () => {
    const text = await (await fetch(`${gateway.http}/prometheus/api/v1/query?${parameters}`)).text();
    const { data, warnings = [] } = JSON.parse(text);
    return { total: data?.result[0]?.value[1], warnings, readsBlocks: /"blockBytes":[1-9]/.test(text) };
  };
  await expect.poll(query, WAIT).toEqual({ total: TOTAL, warnings: [], readsBlocks: true });
  await gateway.stop();
}

test('sealed history stays whole', { timeout: 900_000 }, async () => {
  const cluster = await BrokerCluster.start(3, undefined, FLAGS);
  const brokerAt = (index: number) => cluster.brokers[index] as ChildApp;
  await expect.poll(async () => (await fetch(`${brokerAt(0).http}/readyz`)).ok, WAIT).toBe(true);
  await write(brokerAt(0));
  // A stop flushes the log.
  for (const index of [0, 1, 2]) {
    await brokerAt(index).stop();
    await cluster.restart(index);
  }
  for (const { http } of cluster.brokers) {
    const isSealed = async () => {
      const [bytes = 0, backlog, logBytes = 0] = await scrape(
        http,
        'ringwatch_history_block_bytes',
        'ringwatch_sealing_backlog_seconds',
        'ringwatch_log_retained_bytes',
      );
      return { hasBlocks: bytes > 0, backlog, isTrimmed: logBytes < 5_000 };
    };
    await expect.poll(isSealed, WAIT).toEqual({ hasBlocks: true, backlog: 0, isTrimmed: true });
  }
  await expectWhole(cluster, 0);

  await brokerAt(0).kill();
  const blocks = join(cluster.folderOf(0), 'store/blocks');
  for (const name of readdirSync(blocks, { recursive: true, encoding: 'utf8' }))
    if (name.includes('raw_')) truncateSync(join(blocks, name), 10);
  await cluster.restart(0);
  await expectWhole(cluster, 0);
  expect(await request(`${brokerAt(0).http}/api/v1/cluster/losses`)).toMatchObject({
    losses: expect.arrayContaining([expect.objectContaining({ cause: 'corrupt' })]),
  });

  await cluster.join();
  await expectWhole(cluster, 3);

  // The new broker lacks some partitions, so its snapshot has several parts.
  const { folder } = (await request(`${brokerAt(3).http}/api/v1/snapshots`, 'POST')) as { folder: string };
  await stopAll();
  const restored = await BrokerCluster.start(1, undefined, [...FLAGS, '--restore', folder]);
  await expectWhole(restored, 0);

  await stopAll();
  for (const name of readdirSync(restored.folderOf(0)))
    if (name !== 'store') rmSync(join(restored.folderOf(0), name), { recursive: true });
  restored.flags = FLAGS;
  await restored.restart(0);
  await expectWhole(restored, 0);
});
