/** The disk space, the index and the rollups of history that ages while the brokers are down. */
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { checkHours, checkPods, checkSamples, waitForBlocks } from '../ageing/fleet-checks.ts';
import { DAY_MS, floorTo, HOUR_MS } from '../ageing/fleet-model.ts';
import { measureSteadyStore, measureStore } from '../ageing/store-usage.ts';
import { ready } from '../chaos/clusters.ts';
import { request } from '../json-request.ts';
import { AgedCluster, NOW_MS, SHORT_LOG } from './aged-cluster.ts';

const WAIT = { timeout: 180_000, interval: 500 };
const LAST_HOUR_MS = floorTo(NOW_MS, HOUR_MS);
const SETTLED = { startMs: LAST_HOUR_MS - 22 * HOUR_MS, endMs: LAST_HOUR_MS - 3 * HOUR_MS };

afterEach(stopAll);

async function startSealed(gauges: number) {
  const aged = await AgedCluster.start({ brokers: 1, hosts: 6, gauges, history: SETTLED, flags: SHORT_LOG });
  await aged.emptyLogs();
  await aged.onEach((reader) => waitForBlocks(reader, SETTLED));
  return aged;
}

/** Returns once the database has given up the space of its sealed windows. */
async function startLarge(gauges = 200) {
  const aged = await startSealed(gauges);
  const measure = () => measureStore(aged.cluster.folderOf(0));
  const { databaseBytes, rawBlockBytes } = await measureSteadyStore(aged.cluster.folderOf(0));
  // The windows were larger than their blocks. Their summaries stay, and each covers only ten reports here.
  expect(databaseBytes).toBeLessThan(0.6 * rawBlockBytes);
  await aged.stop();
  expect(measure().rawBlockBytes).toBeGreaterThan(8 * 2 ** 20);
  return { aged, measure };
}

/** The first reports after a stop advance the time of the logs. */
async function reportAgain({ cluster, first, model }: AgedCluster, nowMs: number) {
  await Promise.all(cluster.brokers.map(ready));
  const reports = model.hostIds.map((hostId) => ({ hostId, timestamp: nowMs / 1_000, metrics: { load: 1 } }));
  const response = await request(`${first.http}/api/v1/reports`, 'POST', reports);
  expect(response).toMatchObject({ accepted: reports.length });
}

test('a lower --store-bytes-max frees disk space, and keeps the newest samples and all rollups', async () => {
  const { aged, measure } = await startLarge(700);
  const before = measure();
  // The smallest value that the flag accepts.
  const limit = 16 * 2 ** 20;
  aged.cluster.flags = [...aged.cluster.flags, `--store-bytes-max=${limit}`];
  await aged.resume();
  await expect.poll(() => measure().rawBlockBytes, WAIT).toBeLessThan(limit);
  // The eviction may still be rewriting a block.
  const after = await measureSteadyStore(aged.cluster.folderOf(0));
  expect(before.totalBytes - after.totalBytes).toBeGreaterThan(0.4 * before.rawBlockBytes);
  const newest = { ...SETTLED, startMs: SETTLED.endMs - HOUR_MS };
  await aged.onEach((reader) => checkSamples(reader, aged.model, newest));
  await aged.onEach((reader) => {
    // An evicted range is always reported, also where rollups serve it.
    reader.allowedGap = 'because the store was full';
    return checkHours(reader, aged.model, SETTLED);
  });
});

test('expiry frees the disk space of the samples, and keeps their rollups', async () => {
  const { aged, measure } = await startLarge();
  const before = measure();
  aged.setConfirmedClock(NOW_MS + 16 * DAY_MS);
  await aged.resume();
  await expect.poll(() => measure().rawBlocks, WAIT).toEqual([]);
  // Expired window summaries go with the next summary, and their space with the next seal.
  await reportAgain(aged, NOW_MS + 16 * DAY_MS - 4 * HOUR_MS);
  await aged.stop();
  await aged.resume();
  await expect.poll(() => measure().totalBytes, WAIT).toBeLessThan(0.3 * before.totalBytes);
  await aged.onEach((reader) => checkHours(reader, aged.model, SETTLED));
});

test.each([
  ['within the retention', 7],
  ['beyond the retention', 20],
])('after a restart, the index serves listings and selectors without a match %s', async (_, days) => {
  const aged = await startSealed(50);
  const folder = aged.cluster.folderOf(0);
  await aged.stop();
  const nowMs = NOW_MS + days * DAY_MS;
  aged.setConfirmedClock(nowMs);
  await aged.resume();
  await expect.poll(() => measureStore(folder).hourlyBytes, WAIT).toBeGreaterThan(0);
  await aged.onEach((reader) => checkHours(reader, aged.model, SETTLED));
  // The rollups that the store has built itself are sealed by the next pass.
  await measureSteadyStore(folder);
  await aged.stop();
  await aged.resume();
  await ready(aged.first);
  const range = { startMs: SETTLED.startMs - DAY_MS, endMs: nowMs };
  const unmatched = { ...range, kind: 'query_range', stepMs: HOUR_MS };
  const requests = [
    [{ ...unmatched, expression: 'unknown_metric' }, 0],
    [{ ...unmatched, expression: 'rate(pod_bytes{pod="unknown"}[1h])' }, 0],
    [{ ...range, kind: 'series', selectors: ['unknown_metric'] }, 0],
    [{ ...range, kind: 'label_values', name: 'pod' }, aged.model.select(SETTLED, 'pod_bytes').length],
    [{ ...range, kind: 'label_values', name: 'volume', selectors: ['volume_bytes'] }, 2],
    [{ ...range, kind: 'series', selectors: ['orders_total'] }, aged.model.hostIds.length],
  ] as const;
  await aged.onEach(async (reader) => {
    for (const [request, length] of requests) {
      const { data, explanation } = await reader.query<unknown[] | { result: unknown[] }>(request);
      const { reads, samples, tiers } = explanation;
      const { length: found } = Array.isArray(data) ? data : data.result;
      expect({ request, found, reads: Object.keys(reads), samples, bytes: tiers.blockBytes }).toEqual({
        request,
        found: length,
        reads: expect.arrayContaining(['blocks']),
        samples: 0,
        bytes: 0,
      });
      expect(reads).not.toHaveProperty('scan');
    }
    await checkPods(reader, aged.model, SETTLED);
  });
});

test.each([
  ['recent', 'stop'],
  ['recent', 'kill'],
  ['settled', 'stop'],
  ['settled', 'kill'],
] as const)('a %s backfill before a %s has all its rollups 20 days later', async (age, how) => {
  const endMs = age === 'recent' ? LAST_HOUR_MS : SETTLED.endMs;
  const history = { startMs: endMs - 3 * HOUR_MS, endMs };
  const flushed = { ...history, endMs: endMs - HOUR_MS / 2 };
  const aged = await AgedCluster.start({ brokers: 3, hosts: 4, gauges: 2, history: flushed });
  // A kill then leaves one part of the last hour in the stores, and the other only in the logs.
  await aged.stop();
  await aged.resume();
  await Promise.all(aged.cluster.brokers.map(ready));
  await aged.feed.sendUntil(aged.first, endMs);
  await aged.stop(how);
  // The next regular flush is ten minutes away.
  aged.setConfirmedClock(LAST_HOUR_MS + 20 * DAY_MS);
  await aged.resume();
  // No response may be short without a warning, even before the rollups exist.
  const checked = aged.onEach((reader) => checkHours(reader, aged.model, history));
  await Promise.all([checked, reportAgain(aged, LAST_HOUR_MS + 20 * DAY_MS)]);
  for (const i of aged.cluster.brokers.keys()) {
    const measure = () => measureStore(aged.cluster.folderOf(i));
    await expect.poll(() => measure().hourlyBytes, WAIT).toBeGreaterThan(0);
    await expect.poll(() => measure().rawBlocks, WAIT).toEqual([]);
  }
  await aged.stop();
  await aged.resume();
  await aged.onEach((reader) => checkHours(reader, aged.model, history));
});
