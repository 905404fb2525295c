/** All brokers of a cluster boot with their clocks ahead. */
import { spawnSync } from 'node:child_process';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { checkHours, checkReports, checkSamples } from '../ageing/fleet-checks.ts';
import { DAY_MS, floorTo, HOUR_MS } from '../ageing/fleet-model.ts';
import { measureStore } from '../ageing/store-usage.ts';
import { ready } from '../chaos/clusters.ts';
import { confirmClock } from '../confirm-clock.ts';
import { request } from '../json-request.ts';
import { appMain } from '../system.ts';
import { AgedCluster, NOW_MS, setClock } from './aged-cluster.ts';

const WAIT = { timeout: 120_000, interval: 1_000 };
const END_MS = floorTo(NOW_MS, HOUR_MS);
const HISTORY = { startMs: END_MS - 4 * HOUR_MS, endMs: END_MS };
const AHEAD_MS = NOW_MS + 365 * DAY_MS;

afterEach(stopAll);

test('history survives a wrong date, and expires after one confirmation', { timeout: 600_000 }, async () => {
  const flags = ['--evaluate-rules', '--self-report-interval-ms=5000'];
  const aged = await AgedCluster.start({ brokers: 3, hosts: 2, gauges: 2, history: HISTORY, flags });
  const run = (...command: string[]) =>
    spawnSync(process.execPath, [appMain('cli'), '--broker', aged.first.http, ...command], {
      encoding: 'utf8',
    });
  const rebootAt = async (nowMs: number): Promise<void> => {
    await aged.stop('kill');
    setClock(nowMs);
    await aged.resume();
    await Promise.all(aged.cluster.brokers.map(ready));
    // The senders share the brokers' clock.
    const reports = aged.model.hostIds.map((hostId) => ({ hostId, metrics: { load: 1 } }));
    await request(`${aged.first.http}/api/v1/reports`, 'POST', reports);
  };

  await rebootAt(AHEAD_MS);
  await aged.onEach((reader) => checkHours(reader, aged.model, HISTORY));
  await expect.poll(() => run('status').stdout, WAIT).toMatch(/RingwatchDeletionHeld.* in 23h/);
  const refused = run('clock', 'confirm', new Date(NOW_MS).toISOString().slice(0, 10));
  expect(refused).toMatchObject({ status: 1, stdout: expect.stringContaining('cannot confirm the date') });
  expect(run('status').stdout.match(/deletion is held for 23h/g)).toHaveLength(3);

  await rebootAt(NOW_MS + 300_000);
  await aged.onEach((reader) => checkSamples(reader, aged.model, HISTORY));
  await aged.onEach((reader) => checkReports(reader, aged.model, HISTORY));
  expect(run('clock').stdout).not.toContain('deletion is held');

  await rebootAt(AHEAD_MS + 600_000);
  const listBlocks = () =>
    aged.cluster.brokers.flatMap((_, i) => measureStore(aged.cluster.folderOf(i)).rawBlocks);
  // A leader that doubts its clock extends the retention of the self-reports that follow the history.
  const listHistory = () => listBlocks().filter((path) => Number(/raw_(\d+)/.exec(path)?.[1]) < END_MS);
  expect(listHistory()).not.toEqual([]);
  await confirmClock(aged.first.http);
  await expect.poll(listHistory, WAIT).toEqual([]);
  expect(run('clock', 'confirm', new Date(AHEAD_MS).toISOString().slice(0, 10)).status).toBe(0);
});
