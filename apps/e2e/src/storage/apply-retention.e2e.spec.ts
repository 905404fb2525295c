/** A retention is applied to a running system. In the full suite, one of three brokers is down meanwhile. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { IS_FULL } from '../../../../tools/services/seeds.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { encodeWriteRequest } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';

const PATIENCE = { timeout: 120_000, interval: 250 };
const DAY_MS = 86_400_000;
const NOW_MS = Date.now();
const BROKERS = IS_FULL ? 3 : 1;
const LAST = BROKERS - 1;

const DELETED = expect.objectContaining({ outcome: 'deleted' });

afterAll(stopAll);

async function cli(...words: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [appMain('cli'), ...words])).stdout;
}

test('a longer retention applies by itself, and the command applies a shorter one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-apply-retention-'));
  const own = (name: string) => ['--http-port', '0', '--data-dir', join(folder, name)];
  const sync = await ChildApp.start({
    main: appMain('config-sync'),
    args: [...own('sync'), '--grpc-port', '0'],
  });
  const cluster = await BrokerCluster.start(BROKERS, folder, [
    '--partitions',
    '3',
    '--consul-url',
    sync.http,
  ]);
  const broker = cluster.brokers[0] as ChildApp;
  const last = cluster.brokers[LAST] as ChildApp;
  const gateway = await ChildApp.start({
    main: appMain('visualization-gateway'),
    args: [...own('gateway'), '--brokers', last.grpc],
  });
  const get = async (url: string) => (await fetch(url)).json();
  const preview = () => get(`${broker.http}/api/v1/retention/preview`);
  const setDays = async (days: number, more = {}) => {
    const limits = { pastMaxMs: 40 * DAY_MS };
    const value = JSON.stringify({ historyRetentionMs: days * DAY_MS, limits, ...more });
    await cli('config', 'put', 'brokers/settings', '--config-sync', sync.http, '--value', value);
    await expect.poll(preview, PATIENCE).toMatchObject({ rules: [{ historyMs: days * DAY_MS }] });
  };
  const queryOld = () =>
    get(
      `${gateway.http}/prometheus/api/v1/query?query=queue[1h]&time=${(NOW_MS - 30 * DAY_MS) / 1_000 + 60}`,
    );
  const command = ['retention', 'apply', '--broker', broker.http];

  await expect.poll(preview, PATIENCE).toMatchObject({ reason: 'settings_unconfirmed' });
  await setDays(60);
  const timesMs = [NOW_MS - 30 * DAY_MS, NOW_MS];
  const body = encodeWriteRequest([
    { labels: { __name__: 'queue', instance: 'web:80' }, timesMs, values: [1, 2] },
  ]);
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const write = async () =>
    (await fetch(`${broker.http}/api/v1/write`, { method: 'POST', headers, body })).status;
  await expect.poll(write, PATIENCE).toBe(204);
  await expect
    .poll(queryOld, PATIENCE)
    .toMatchObject({ data: { result: [{ values: [[expect.anything(), '1']] }] } });
  await setDays(1);
  await expect.poll(preview, PATIENCE).toMatchObject({ effects: expect.arrayContaining([DELETED]) });
  await setDays(90);
  await expect.poll(preview, PATIENCE).toMatchObject({ effects: [] });
  if (IS_FULL) await last.stop();
  await expect.poll(preview, PATIENCE).toHaveProperty('digest');
  const { digest } = await preview();

  await setDays(1);
  const outdated = await fetch(`${broker.http}/api/v1/retention/apply?digest=${digest}`, { method: 'POST' });
  expect(await outdated.json()).toMatchObject({ reason: 'retention_changed' });
  await expect(cli(...command)).rejects.toThrow('check the preview with --dry-run, then pass --yes');
  const out = await cli(...command, '--yes');
  expect(out).toMatch(/^All hosts: 1 day\n {2}Deleted now: about .* of 1 host, /);
  expect(out.includes('still gets this whole retention')).toBe(out.includes('Expires earlier'));
  await expect.poll(preview, PATIENCE).toMatchObject({ effects: [] });
  expect(await get(`${broker.http}/api/v1/cluster/changes`)).toContainEqual(
    expect.objectContaining({ kind: 'apply-retention' }),
  );

  if (IS_FULL) await cluster.restart(LAST);
  const rawBlocks = () =>
    readdirSync(cluster.folderOf(LAST), { recursive: true }).filter((name) =>
      /raw_.*\.block$/.test(String(name)),
    );
  const hourly = () =>
    readdirSync(cluster.folderOf(LAST), { recursive: true }).filter((name) =>
      /hourly_.*\.block$/.test(String(name)),
    );
  await expect.poll(() => hourly().length > 0 && rawBlocks(), PATIENCE).toEqual([]);
  await expect
    .poll(queryOld, PATIENCE)
    .toMatchObject({ data: { result: [] }, warnings: [expect.stringContaining('kept for 1 day')] });

  const rollups = hourly();
  await setDays(1, { rollupRetentionMs: 10 * DAY_MS });
  expect(await cli(...command, '--dry-run')).toMatch(/Deleted now: about .* of hourly rollups/);
  expect(hourly()).toEqual(expect.arrayContaining(rollups));
  await cli(...command, '--yes');
  await expect.poll(hourly, PATIENCE).toEqual([]);
}, 600_000);
