import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { DAY_MS, HOUR_MS } from '../ageing/fleet-model.ts';
import { request } from '../json-request.ts';
import { setClock } from './aged-cluster.ts';
import { HISTORY, MODEL, TAKEN_MS, unpackFixture } from './backup-fixture.ts';
import { BackupSystem, type BackupResult, type BackupSystemOptions } from './backup-system.ts';

const FULL = { tags: ['full', 'redis', 'consul'], timeout: 600_000 };
const RANGE = [
  `--start=${(HISTORY.startMs + 1.5 * HOUR_MS) / 1_000}`,
  `--end=${(HISTORY.endMs - 0.5 * HOUR_MS) / 1_000}`,
];

interface Scenario extends Pick<BackupSystemOptions, 'store' | 'brokers'> {
  readonly kind: 'plain' | 'incremental';
  readonly hasBucket?: boolean;
  readonly cleans?: boolean;
}

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

async function expectUndone({
  kind,
  hasBucket = false,
  cleans = false,
  ...options
}: Scenario): Promise<void> {
  setClock(TAKEN_MS + 600_000);
  const system = await BackupSystem.start({ ...options, partitions: 2 });
  if (hasBucket) await system.useRedisBucket();
  await system.run('store', 'restore', unpackFixture());
  const readLatest = async () => {
    const { reports } = (await request(`${system.gateway.http}/api/v1/latest?host=aged-0`)) as {
      reports: { metrics: object }[];
    };
    return reports[0]?.metrics ?? {};
  };
  const latest = await readLatest();
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-undo-'));
  const backUp = () =>
    system.run<BackupResult>('store', 'backup', folder, ...(kind === 'plain' ? [] : ['--incremental']));
  const { id } = await backUp();

  await system.run('series', 'delete', `${Object.keys(latest)[0]}`, '--yes');
  await system.run('series', 'delete', '{instance=~"aged-1.*"}', ...RANGE, '--yes');
  await request(`${system.first.http}/api/v1/hosts/aged-2`, 'DELETE');
  const clean = () =>
    fetch(`${system.gateway.http}/prometheus/api/v1/admin/tsdb/clean_tombstones`, { method: 'POST' });
  if (cleans) await expect.poll(clean, { timeout: 120_000 }).toHaveProperty('status', 204);
  expect(await readLatest()).not.toEqual(latest);
  await expect(system.check(MODEL, HISTORY)).rejects.toThrow('aged-');
  if (kind === 'incremental') {
    await backUp();
    expect(await system.run('store', 'restore', folder)).toMatchObject({
      warnings: [expect.stringContaining(`--id ${id}`)],
    });
  }

  const restore = () => system.run('store', 'restore', folder, ...(kind === 'plain' ? [] : ['--id', id]));
  expect(await restore()).toHaveProperty('refilled');
  await system.check(MODEL, HISTORY);
  expect(await restore()).not.toHaveProperty('refilled');
  await system.restartBrokers();
  await system.check(MODEL, HISTORY);
  await expect.poll(readLatest, { timeout: 60_000 }).toEqual(latest);
}

test.for<Scenario>([{ store: 'embedded', kind: 'plain' }])(
  'a restore undoes the deletion of a metric, a range and a host',
  { timeout: 300_000 },
  expectUndone,
);

test.for<Scenario>([
  { store: 'embedded', kind: 'incremental' },
  { store: 'embedded', kind: 'plain', brokers: 3, cleans: true },
  { store: 'redis', kind: 'plain', cleans: true },
  { store: 'redis', kind: 'incremental' },
  { store: 'redis', kind: 'plain', hasBucket: true },
  { store: 'redis', kind: 'incremental', hasBucket: true, cleans: true },
])('a restore undoes deletions: %j', FULL, expectUndone);

test(
  'a second restore under a longer retention leaves no warning',
  { tags: ['full'], timeout: 300_000 },
  async () => {
    setClock(TAKEN_MS + 30 * DAY_MS);
    const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
    const folder = unpackFixture();
    const query = () => request(`${system.gateway.http}/prometheus/api/v1/query?query=kept[40d]`);
    await system.run('store', 'restore', folder);
    await system.keepHistory(60 * DAY_MS);
    expect(await query()).toHaveProperty('warnings');
    await system.run('store', 'restore', folder);
    expect(await query()).toEqual({
      status: 'success',
      data: { resultType: 'matrix', result: [expect.anything()] },
    });
    await system.restartBrokers();
    await expect.poll(query, { timeout: 60_000 }).not.toHaveProperty('warnings');
  },
);

async function expectRetentionUndone({ kind, ...options }: Scenario): Promise<void> {
  const patience = { timeout: 120_000, interval: 250 };
  setClock(TAKEN_MS + 600_000);
  const system = await BackupSystem.start({ ...options, partitions: 2 });
  await system.run('store', 'restore', unpackFixture());
  await system.restartBrokers();
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-undo-'));
  await system.run('store', 'backup', folder, ...(kind === 'plain' ? [] : ['--incremental']));
  const preview = async () => (await fetch(`${system.first.http}/api/v1/retention/preview`)).json();
  for (const retentionMs of [2_592, 15 * DAY_MS]) {
    await system.keepHistory(retentionMs);
    await expect
      .poll(() => system.attempt('retention', 'apply', '--yes'), patience)
      .toMatchObject({ code: 0 });
    await expect.poll(preview, patience).toMatchObject({ effects: [] });
  }
  const restored = await system.run('store', 'restore', folder);
  expect(restored).toMatchObject(kind === 'plain' ? { refilled: expect.any(Number) } : { lacks: [] });
  await system.restartBrokers();
  await system.check(MODEL, HISTORY);
  const query = `query={instance="aged-0"}[10m]&time=${HISTORY.endMs / 1_000 - 600}`;
  const read = () => request(`${system.gateway.http}/prometheus/api/v1/query?${query}`);
  await expect.poll(read, patience).not.toHaveProperty('warnings');
}

test.for<Scenario>([
  { store: 'embedded', kind: 'plain' },
  { store: 'embedded', kind: 'incremental', brokers: 3 },
  { store: 'redis', kind: 'plain' },
])('a restore undoes a short retention, also for the reports in the log: %j', FULL, expectRetentionUndone);
