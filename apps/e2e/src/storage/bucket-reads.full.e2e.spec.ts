/**
 * Queries of history in S3, through a proxy that makes the server distant or silent.
 * @module-tag seaweedfs
 * @module-tag redis
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { startSeaweedFs, type SeaweedFs } from '../../../../tools/services/index.mjs';
import { send, type ApiResponse } from '../prometheus/api-client.ts';
import { required } from '../prometheus/reference-programs.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { shiftedClockEnv } from '../upgrade/fixture.ts';
import { NOW_MS } from './aged-cluster.ts';
import { BucketSystem } from './bucket-system.ts';
import { DelayingProxy } from './delaying-proxy.ts';

const HOSTS = 24;
const HOUR_MS = 3_600_000;
const OLD_MS = NOW_MS - 20 * HOUR_MS;
/** A broker that was down for this long flushes its log at once. */
const DOWN_MS = 1.5 * HOUR_MS;
const RECENT_MS = NOW_MS - DOWN_MS;
const PATIENT = { timeout: 60_000, interval: 500 };

let s3: SeaweedFs;
let proxy: DelayingProxy;
let system: BucketSystem;

function shiftClock(nowMs: number): void {
  for (const [name, value] of Object.entries(shiftedClockEnv(nowMs))) vi.stubEnv(name, value);
}

async function write(name: string, timesMs: number[]): Promise<void> {
  const series = Array.from({ length: HOSTS }, (_, host) => {
    return { labels: { __name__: name, instance: `host-${host}` }, timesMs, values: timesMs.map(() => 1) };
  });
  await remoteWrite(system.writeUrl, encodeWriteRequest(series));
}

async function querySum(name: string, startMs: number): Promise<ApiResponse['body']> {
  const params = { query: `sum(${name})`, start: startMs / 1_000, end: NOW_MS / 1_000, step: 1_800 };
  return (await send(system.url, { path: 'query_range', params })).body;
}

function sumsAt(...timesMs: number[]): ApiResponse['body'] {
  const values = timesMs.map((timeMs) => [timeMs / 1_000, String(HOSTS)]);
  return { status: 'success', data: { resultType: 'matrix', result: [{ metric: {}, values }] } };
}

beforeAll(async () => {
  s3 = await required(startSeaweedFs());
  proxy = await DelayingProxy.start(s3.port);
  vi.stubEnv('AWS_ACCESS_KEY_ID', s3.accessKeyId);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', s3.secretAccessKey);
  shiftClock(RECENT_MS);
  system = await BucketSystem.start(mkdtempSync(join(tmpdir(), 'ringwatch-bucket-reads-')), 'redis');
  await system.useBucket({ kind: 's3', endpoint: proxy.url, bucket: s3.bucket });
  await write('load', [OLD_MS, RECENT_MS]);
  shiftClock(NOW_MS);
  await system.flushOverdueLog();
  await system.settle({ hasBlocks: true });
}, 400_000);

beforeEach(async () => {
  await system.restartBroker();
  await proxy.untilQuiet();
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await system.stop();
  await Promise.all([stopAll(), proxy.stop(), s3.stop()]);
});

test('a query reads the blocks of all partitions concurrently, and caches them', async () => {
  proxy.reset(900);
  expect(await querySum('load', OLD_MS)).toEqual(sumsAt(OLD_MS, RECENT_MS));
  expect(proxy.requests).toBeGreaterThan(8);
  expect(proxy.roundTrips).toBeLessThanOrEqual(4);
  await proxy.untilQuiet();
  expect(await querySum('load * 1', OLD_MS)).toEqual(sumsAt(OLD_MS, RECENT_MS));
  expect(proxy.requests).toBe(0);
});

test('a silent bucket gives a gap that is not cached, while ingest and recent queries continue', async () => {
  proxy.reset(HOUR_MS);
  const startMs = performance.now();
  expect(await querySum('load', OLD_MS)).toEqual({
    ...sumsAt(RECENT_MS),
    warnings: [expect.stringContaining('bucket "history" did not complete a read')],
  });
  expect(performance.now() - startMs).toBeLessThan(15_000);
  await write('late', [OLD_MS, RECENT_MS]);
  expect(await querySum('late', RECENT_MS)).toEqual(sumsAt(RECENT_MS));
  shiftClock(NOW_MS + DOWN_MS);
  await system.flushOverdueLog();
  proxy.reset(0);
  for (const name of ['load', 'late'])
    await expect.poll(() => querySum(name, OLD_MS), PATIENT).toEqual(sumsAt(OLD_MS, RECENT_MS));
});
