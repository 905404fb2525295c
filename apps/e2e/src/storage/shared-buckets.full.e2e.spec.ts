/** Three brokers move their history into S3 while brokers, a Redis primary and the S3 server are killed. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import {
  askRedis,
  startRedisCluster,
  startSeaweedFs,
  type ServerGroup,
} from '../../../../tools/services/index.mjs';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkPods, checkReports, checkSamples, waitForBlocks } from '../ageing/fleet-checks.ts';
import { floorTo, HOUR_MS } from '../ageing/fleet-model.ts';
import { LeapingClock } from '../ageing/leaping-clock.ts';
import { ready } from '../chaos/clusters.ts';
import { configure } from '../chaos/configuration.ts';
import { request } from '../json-request.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';
import { AgedCluster } from './aged-cluster.ts';

const OPTIONS = { timeout: 1_500_000, tags: ['seaweedfs'] };
const WAIT = { timeout: 240_000, interval: 1_000 };
const START_MS = floorTo(Date.now(), HOUR_MS) - 14 * HOUR_MS;
/** The brokers flush after the end of a window, and spread their writes over 12% of the next window. */
const FLUSH_DUE_MS = 1.12 * 600_000;
const LEAP_EVERY_MS = 30_000;
/** The logs of three brokers without data still have their latest control entries. */
const CONTROL_BYTES_MAX = 3 * 16 * 1_024;

let clock: LeapingClock;

afterEach(stopAll);

async function startSystem(storeFlags: readonly string[]) {
  const s3 = await startSeaweedFs();
  if (s3.reason !== undefined) throw new Error(s3.reason);
  onTestFinished(() => s3.stop());
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-buckets-'));
  clock = new LeapingClock(mkdtempSync(join(tmpdir(), 'ringwatch-clock-')), Date.now());
  for (const [name, value] of Object.entries(clock.env)) vi.stubEnv(name, value);
  const sync = await ChildApp.start({
    main: appMain('config-sync'),
    args: ['--http-port=0', '--grpc-port=0', `--data-dir=${dataDir}`],
  });
  const flags = [
    ...storeFlags,
    `--consul-url=${sync.http}`,
    `--credentials-dir=${dirname(s3.credentialsFile)}`,
  ];
  const history = { startMs: START_MS, endMs: START_MS };
  const aged = await AgedCluster.start({
    brokers: 3,
    hosts: 4,
    gauges: 3,
    history,
    flags,
    nowMs: clock.nowMs(),
  });
  await configure(sync, 'buckets/history', {
    kind: 's3',
    endpoint: s3.url,
    bucket: s3.bucket,
    credentials: basename(s3.credentialsFile),
  });
  await configure(sync, 'routes/all', { hosts: '*', storageCluster: 'main', bucket: 'history' });
  return { s3, aged };
}

function readGauge({ cluster }: AgedCluster, name: string) {
  return Promise.all(cluster.brokers.map(async ({ http }) => (await scrape(http, name))[0] as number));
}

async function sumGauge(aged: AgedCluster, name: string) {
  return (await readGauge(aged, name)).reduce((sum, value) => sum + value);
}

/** Polls, and skips the waits for flushes. A new leader waits for the end of the next window again. */
function pollAcrossWindows<T>(read: () => Promise<T>, interval = WAIT.interval) {
  let leapAtMs = performance.now() + 2_000;
  const leapAndRead = async () => {
    if (performance.now() >= leapAtMs) {
      await clock.leapTo(clock.nowMs() + FLUSH_DUE_MS);
      leapAtMs = performance.now() + LEAP_EVERY_MS;
    }
    return read();
  };
  return expect.poll(leapAndRead, { ...WAIT, interval });
}

async function sendHours({ feed, first }: AgedCluster, hours: number) {
  const untilMs = feed.sent.endMs + hours * HOUR_MS;
  await expect.poll(() => feed.sendUntil(first, untilMs), WAIT).toBeUndefined();
}

/** Sends more history, and returns the first broker that lists a block of it. Its pass is still running. */
async function sendUntilUpload(aged: AgedCluster) {
  const before = await readGauge(aged, 'ringwatch_bucket_bytes');
  await sendHours(aged, 2);
  let writer = -1;
  const findWriter = async () => {
    writer = (await readGauge(aged, 'ringwatch_bucket_bytes')).findIndex(
      (bytes, i) => bytes > (before[i] as number),
    );
    return writer;
  };
  await pollAcrossWindows(findWriter, 100).not.toBe(-1);
  return writer;
}

async function checkAll(aged: AgedCluster) {
  const { model, feed } = aged;
  await aged.onEach(async (reader) => {
    expect(await checkSamples(reader, model, feed.sent)).toBeGreaterThan(0);
    await checkReports(reader, model, feed.sent);
    await checkHours(reader, model, feed.sent);
    await checkPods(reader, model, feed.sent);
  });
}

async function killBroker({ cluster }: AgedCluster, index: number) {
  await cluster.brokers[index]?.kill();
  await ready(await cluster.restart(index));
}

/** A broker starts while the bucket is down, accepts data, and says what it cannot read. */
async function checkOutage(aged: AgedCluster) {
  await killBroker(aged, 0);
  await sendHours(aged, 2);
  await pollAcrossWindows(() => readGauge(aged, 'ringwatch_buckets_failing')).toEqual([1, 1, 1]);
  const timestamp = Math.floor(clock.nowMs() / 1_000);
  await request(`${aged.first.http}/api/v1/reports`, 'POST', [
    { hostId: 'live', timestamp, metrics: { fresh: 7 } },
  ]);
  const reader = new BrokerQueries({ brokers: [aged.first.grpc] });
  onTestFinished(() => reader.close());
  const recent = await reader.query({ expression: 'sum(fresh)', endMs: clock.nowMs() });
  expect(recent.warnings).toEqual([]);
  expect(JSON.stringify(recent.json())).toContain('"7"');
  const old = await reader.query({ expression: 'sum(served_total)', endMs: START_MS + HOUR_MS });
  expect(old.warnings.join()).toContain('history');
}

async function checkEnd(aged: AgedCluster) {
  for (const name of [
    'ringwatch_buckets_failing',
    'ringwatch_bucket_backlog_seconds',
    'ringwatch_bucket_unadopted_folders',
  ])
    await pollAcrossWindows(() => sumGauge(aged, name)).toBe(0);
  // Trimmed logs leave the bucket the only copy.
  const readLogBytes = () => sumGauge(aged, 'ringwatch_log_retained_bytes');
  await pollAcrossWindows(readLogBytes).toBeLessThan(CONTROL_BYTES_MAX);
  await aged.onEach((reader) => waitForBlocks(reader, aged.feed.sent));
  await checkAll(aged);
  expect(await request(`${aged.first.http}/api/v1/cluster/losses`)).toMatchObject({ losses: [] });
}

async function listWindows({ servers }: ServerGroup) {
  const replies = await Promise.all(servers.map(({ port }) => askRedis(port, 'keys', 'monitor:*')));
  return replies.map((keys) =>
    keys.split('\n').filter((key) => /:(chunks|pages|page-schema):\{(?!live)/.test(key)),
  );
}

test('three brokers on Redis Cluster and S3 lose nothing', OPTIONS, async () => {
  const redis = await startRedisCluster();
  if (redis.reason !== undefined) throw new Error(redis.reason);
  onTestFinished(() => redis.stop());
  const { s3, aged } = await startSystem([`--redis-url=${redis.url}`]);
  await killBroker(aged, await sendUntilUpload(aged));
  await checkAll(aged);

  const roles = await Promise.all(redis.servers.map(({ port }) => askRedis(port, 'role')));
  const primary = roles.findIndex((role) => role.startsWith('master'));
  const writer = await sendUntilUpload(aged);
  await Promise.all([redis.servers[primary]?.kill(), killBroker(aged, writer), delay(10_000)]);
  await redis.restart(primary);
  await checkAll(aged);

  await sendUntilUpload(aged);
  await s3.kill();
  await checkOutage(aged);
  await s3.restart();
  await checkEnd(aged);
  await expect.poll(async () => (await listWindows(redis)).flat(), WAIT).toEqual([]);
});

test('embedded stores keep no sealed history, so a new broker copies none', OPTIONS, async () => {
  const { s3, aged } = await startSystem([]);
  await killBroker(aged, await sendUntilUpload(aged));
  await sendUntilUpload(aged);
  await s3.kill();
  await checkOutage(aged);
  await s3.restart();
  await checkEnd(aged);
  await expect.poll(() => sumGauge(aged, 'ringwatch_history_block_bytes'), WAIT).toBe(0);

  const joined = await aged.cluster.join();
  await expect.poll(() => scrape(joined.http, 'ringwatch_log_retained_bytes'), WAIT).not.toEqual([0]);
  await BrokerReader.with(joined, (reader) => checkSamples(reader, aged.model, aged.feed.sent));
  expect(await sumGauge(aged, 'ringwatch_history_block_bytes')).toBe(0);
});
