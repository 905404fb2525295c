import { createHash, randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test, vi } from 'vitest';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours } from '../ageing/fleet-checks.ts';
import { toReports } from '../ageing/fleet-feed.ts';
import { DAY_MS, HOUR_MS } from '../ageing/fleet-model.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { exchange, request } from '../json-request.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { scrape } from '../scrape.ts';
import { setClock } from './aged-cluster.ts';
import { HISTORY, MODEL, TAKEN_MS, unpackFixture } from './backup-fixture.ts';
import { BackupSystem, type BackupResult } from './backup-system.ts';

const NOW_MS = TAKEN_MS + 600_000;
const WAIT = { timeout: 120_000, interval: 500 };
const FULL = { tags: ['full'], timeout: 600_000 };
const WITH_REDIS = { ...FULL, tags: ['full', 'redis', 'consul'] };

interface Restored {
  readonly blocks: Readonly<Record<'copied' | 'rewritten' | 'replayed' | 'present', number>>;
}

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

const createFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-backups-'));

async function expectFixture(system: BackupSystem): Promise<void> {
  expect(await system.check(MODEL, HISTORY)).toBeGreaterThan(10_000);
  expect(await system.evaluate('sum(sum_over_time(kept{rack="r7"}[1d]))', NOW_MS)).toBe(1);
  expect(await system.evaluate('sum(sum_over_time(secret[1d]))', NOW_MS)).toBeUndefined();
  expect((await exchange(`${system.first.http}/api/v1/hosts/gone`)).status).toBe(404);
  expect(await system.readSetup()).toMatchObject({
    rules: { length: 2 },
    dashboards: [{ key: 'orders' }],
    silences: [{ author: 'drill', comment: 'rack move' }],
  });
}

async function expectRefusalWithoutTemporaryFolder(system: BackupSystem, backup: string): Promise<void> {
  const writable = tmpdir();
  vi.stubEnv('TMPDIR', join(backup, 'absent'));
  await expect(system.run('store', 'restore', backup)).rejects.toThrow('set TMPDIR to a writable folder');
  vi.stubEnv('TMPDIR', writable);
  expect(await system.readSetup()).toEqual({ rules: [], dashboards: [], silences: [] });
}

test('a backup of version 1 is restored, and the next backup reuses its blocks', async () => {
  setClock(NOW_MS);
  const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  const folder = unpackFixture();
  await expectRefusalWithoutTemporaryFolder(system, folder);
  // An old report in the log must not hide the blocks that follow it.
  const oldest = toReports(MODEL.select({ ...HISTORY, endMs: HISTORY.startMs + 60_000 }));
  await request(`${system.first.http}/api/v1/reports`, 'POST', oldest);
  expect(await system.run('store', 'restore', folder)).toMatchObject({ blocks: { copied: 4, rewritten: 2 } });
  await expectFixture(system);
  const backup = await system.run<BackupResult>('store', 'backup', '--incremental', folder);
  expect(backup).toMatchObject({ documents: 3, silences: 1 });
  expect(backup.bytes - backup.copiedBytes).toBeGreaterThan(20_000);
});

test('a backup has late data and pending deletions, and fits another partition count', FULL, async () => {
  setClock(NOW_MS);
  const [source, target] = await Promise.all([
    BackupSystem.start({ store: 'embedded', partitions: 2 }),
    BackupSystem.start({ store: 'embedded', partitions: 3 }),
  ]);
  await source.run('store', 'restore', unpackFixture());
  // The log has a late sample and a late report of a sealed hour, and a deletion that no block records yet.
  const lateMs = HISTORY.startMs + 3.5 * HOUR_MS;
  const labels = { __name__: 'late', job: 'app', instance: 'app:80' };
  await remoteWrite(source.first.http, encodeWriteRequest([{ labels, timesMs: [lateMs], values: [3] }]));
  await request(`${source.first.http}/api/v1/reports`, 'POST', [
    { hostId: 'laptop', timestamp: lateMs / 1_000, metrics: { late: 4 } },
    { hostId: 'laptop', timestamp: NOW_MS / 1_000 - 1, metrics: { late: 10 } },
  ]);
  await request(`${source.first.http}/api/v1/hosts/idle`, 'DELETE');
  const folder = createFolder();
  const backup = await source.run<BackupResult>('store', 'backup', '--incremental', folder);
  expect(backup.reports).toBe(MODEL.hostIds.length * 120 + 2);
  expect(statSync(join(folder, 'parts')).mode & 0o777).toBe(0o700);

  expect(await target.run('store', 'restore', folder)).toMatchObject({ id: backup.id, silences: 1 });
  await target.check(MODEL, HISTORY);
  expect(await target.evaluate('sum(sum_over_time(late[1d]))', NOW_MS)).toBe(17);
  expect(await target.evaluate('sum(sum_over_time(kept[1d]))', NOW_MS)).toBeUndefined();
  expect(await target.readSetup()).toEqual(await source.readSetup());
});

test('a restore reaches every replica and a broker that joins later, and can be repeated', FULL, async () => {
  setClock(NOW_MS);
  const system = await BackupSystem.start({ store: 'embedded', partitions: 8, brokers: 2 });
  const folder = unpackFixture();
  await system.run('store', 'restore', folder);
  const again = await system.run<Restored>('store', 'restore', folder);
  expect(again.blocks.present).toBeGreaterThan(0);
  // A follower passes silences and schedules on to the leader.
  for (const [i, { http }] of system.cluster.brokers.entries()) {
    const api = `${http}/api/v1/backup`;
    const { silences } = (await request(`${api}/silences`)) as { silences: [object] };
    await request(`${api}/silences`, 'POST', { ...silences[0], id: `copy-${i}` });
    await system.run('silence', 'expire', `copy-${i}`);
    await request(`${api}/schedules`, 'POST', { destination: '/backups', everyMs: DAY_MS, isComplete: true });
  }
  const joined = await system.cluster.join();
  const blockBytes = async ({ http }: ChildApp) =>
    (await scrape(http, 'ringwatch_history_block_bytes'))[0] ?? 0;
  const copiedPart = async () => (await blockBytes(joined)) / (await blockBytes(system.first));
  await expect.poll(copiedPart, WAIT).toBeGreaterThan(0.95);
  await expectFixture(system);

  // The new replica serves the blocks that are corrupt on the others.
  const backups = createFolder();
  const first = await system.run<BackupResult>('store', 'backup', '--incremental', createFolder());
  for (const index of [0, 1]) {
    const blocks = join(system.cluster.folderOf(index), 'store/blocks');
    for (const name of readdirSync(blocks, { recursive: true, encoding: 'utf8' }))
      if (name.includes('raw_')) truncateSync(join(blocks, name), 10);
  }
  const second = await system.run<BackupResult>('store', 'backup', '--incremental', backups);
  expect(second.bytes).toBeGreaterThan(0.8 * first.bytes);
  await system.destroy();
  const target = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  await target.run('store', 'restore', backups);
  await expectFixture(target);
});

test('a restore undoes deletions, although caches and summaries have recorded them', FULL, async () => {
  setClock(NOW_MS);
  const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  const folder = unpackFixture();
  await system.run('store', 'restore', folder);
  const range = [
    `--start=${(HISTORY.startMs + HOUR_MS) / 1_000}`,
    `--end=${(HISTORY.startMs + 6 * HOUR_MS) / 1_000}`,
  ];
  await system.run('series', 'delete', '{instance=~"aged-1.*"}', ...range, '--yes');
  await system.restartBrokers();
  await expect(
    BrokerReader.with(system.first, (reader) => checkHours(reader, MODEL, HISTORY)),
  ).rejects.toThrow('aged-1');
  await system.run('store', 'restore', folder);
  await expectFixture(system);
});

test('a restore replaces the blocks that a single broker has lost', FULL, async () => {
  setClock(NOW_MS);
  const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  const folder = unpackFixture();
  await system.run('store', 'restore', folder);
  const blocks = join(system.cluster.folderOf(0), 'store/blocks/0');
  for (const name of readdirSync(blocks)) if (name.endsWith('.block')) truncateSync(join(blocks, name), 10);
  const incomplete = await system.attempt('store', 'backup', '--incremental', createFolder());
  expect(incomplete).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('lacks history of partition 0'),
  });
  await system.run('store', 'restore', folder);
  await expectFixture(system);
});

test('a corrupt block is found by a verification, and leaves a gap in the restore', FULL, async () => {
  setClock(NOW_MS);
  const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
  const folder = unpackFixture();
  await system.run('store', 'backups', 'verify', folder);
  const [name = ''] = readdirSync(join(folder, 'blocks'));
  const api = `${system.first.http}/api/v1/backup`;
  const intact = readFileSync(join(folder, 'blocks', name));
  const uploads = [
    { partition: 0, body: Buffer.from(intact).fill(7, 10, 20) },
    { partition: 0, body: Buffer.from('no block') },
    { partition: 1, body: intact },
  ];
  for (const { partition, body } of uploads) {
    const upload = randomUUID();
    await fetch(`${api}/uploads/${upload}?offset=0`, { method: 'PUT', body });
    const response = await exchange(`${api}/partitions/${partition}/blocks`, 'POST', {
      upload,
      isRolledUp: false,
    });
    expect(response).toMatchObject({ status: 400, body: { reason: 'block_invalid' } });
  }
  truncateSync(join(folder, 'blocks', name), 100);
  const problems = [expect.stringContaining(name)];
  expect(await system.attempt('store', 'backups', 'verify', folder)).toMatchObject({
    code: 1,
    result: { backups: [{ problems }] },
  });
  expect(await system.attempt('store', 'restore', folder)).toMatchObject({
    code: 1,
    result: { lacks: problems, silences: 1 },
  });
});

test(
  'Redis without a bucket gets the rows of the blocks, and its backups of both kinds have them',
  WITH_REDIS,
  async () => {
    setClock(NOW_MS);
    const redis = await BackupSystem.start({ store: 'redis', partitions: 3 });
    const { blocks } = await redis.run<Restored>('store', 'restore', unpackFixture());
    expect(blocks.replayed).toBeGreaterThan(0);
    await expectFixture(redis);
    for (const flags of [['--incremental'], []]) {
      const folder = createFolder();
      await redis.run('store', 'backup', ...flags, folder);
      const embedded = await BackupSystem.start({ store: 'embedded', partitions: 2 });
      await embedded.run('store', 'restore', folder);
      await expectFixture(embedded);
      await embedded.destroy();
    }
  },
);

test.for([
  { store: 'embedded', brokers: 2 },
  { store: 'redis', brokers: 1 },
] as const)(
  'expired blocks are restored as rollups: $store store',
  WITH_REDIS,
  async ({ store, brokers }) => {
    setClock(NOW_MS + 20 * DAY_MS);
    const system = await BackupSystem.start({ store, brokers, partitions: 2 });
    await system.run('store', 'restore', unpackFixture());
    const sealed = { ...HISTORY, endMs: HISTORY.endMs - 2 * HOUR_MS };
    for (const broker of system.cluster.brokers) {
      const compare = () => BrokerReader.with(broker, (reader) => checkHours(reader, MODEL, sealed));
      await expect.poll(compare, { ...WAIT, timeout: 20_000 }).toBeGreaterThan(0);
    }
  },
);

test('a token that reads only some hosts gets no blocks and no silences', async () => {
  const roles = { scoped: ['operate', 'read:web-*'], reader: ['read'], whole: ['operate', 'read'] };
  const secret = 's'.repeat(43);
  const hash = createHash('sha256').update(secret).digest('hex');
  const tokens = Object.fromEntries(
    Object.keys(roles).map((role, i) => [String(i).repeat(12), { name: role, role, hash }]),
  );
  const access = join(createFolder(), 'access.json');
  writeFileSync(access, JSON.stringify({ version: 1, roles, tokens }));
  const { brokers } = await BrokerCluster.start(1, undefined, ['--partitions=1', `--access=${access}`]);
  const statusesOf = (path: string) =>
    Promise.all(
      Object.keys(tokens).map(async (id) => {
        const headers = { authorization: `Bearer rw_${id}_${secret}` };
        return (await exchange(`${brokers[0]?.http}/api/v1/backup/${path}`, 'GET', undefined, headers))
          .status;
      }),
    );
  expect(await statusesOf('silences')).toEqual([403, 403, 200]);
  expect(await statusesOf('partitions/0/blocks')).toEqual([403, 403, 200]);
  expect(await statusesOf('partitions/0/bytes?name=0/catalogue&offset=0&size=1')).toEqual([403, 403, 404]);
});
