// @module-tag redis
// @module-tag consul
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { BrokerQueries, IngestStream, reportOf, toPlain, type PlainReport } from '@ringwatch/broker-client';
import { reportsOfResponse } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import {
  freePort,
  startConsul,
  startRedis,
  type Missing,
  type Server,
} from '../../../../tools/services/index.mjs';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';
import { DAY, HOUR, hourlySteps, OLD_HOUR, storeOldRollup } from './rollup-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-backup-'));
const NOW = Math.floor(Date.now() / 1_000);
const BACKFILL = Math.floor(NOW / HOUR) * HOUR - 9 * DAY;
const PATIENCE = { timeout: 60_000, interval: 250 };
const HOST = 'größe/..?&';
const FLAG = { enabled: true, percentage: 12.5 };

/** Two hours of backfill, with labels in the first report only and more schemas than the hourly quota. */
const sent = Array.from({ length: 120 }, (_, i): PlainReport => {
  const metrics = { load1: i, [`disk_${i}`]: 1 };
  return { hostId: HOST, timestamp: BACKFILL + i * 60, metrics, ...(i === 0 && { labels: { rack: 'r7' } }) };
});

const servers: Server[] = [];
afterEach(async () => {
  await stopAll();
  for (const server of servers.splice(0)) await server.stop();
});

async function urlOf(started: Promise<Server | Missing>): Promise<string> {
  const server = await started;
  if (server.reason !== undefined) throw new Error(server.reason);
  servers.push(server);
  return server.url;
}

/** config-sync and brokers, on Redis and Consul or on the embedded stores. */
async function startSystem(
  store: string,
  brokers: number,
): Promise<{ sync: ChildApp; cluster: BrokerCluster }> {
  const consul = store === 'redis' ? await urlOf(startConsul()) : undefined;
  // Use a short window, because after a restart Redis is next written at the end of a window.
  const redis =
    store === 'redis' ? ['--redis-url', await urlOf(startRedis()), '--history-window-seconds', '10'] : [];
  const own = [
    '--http-port',
    `${await freePort()}`,
    '--grpc-port',
    '0',
    '--data-dir',
    mkdtempSync(join(folder, 'sync-')),
  ];
  const args = [...own, ...(consul === undefined ? [] : ['--consul-url', consul])];
  const sync = await ChildApp.start({ main: appMain('config-sync'), args });
  const flags = ['--partitions', '2', '--consul-url', consul ?? sync.http, ...redis];
  return { sync, cluster: await BrokerCluster.start(brokers, undefined, flags) };
}

async function store({ http }: Pick<ChildApp, 'http'>, ...words: readonly string[]) {
  const args = [appMain('cli'), '--json', '--broker', http, 'store', ...words];
  const { code, stdout, stderr } = await promisify(execFile)(execPath, args).then(
    (output) => ({ ...output, code: 0 }),
    (error: { code: number; stdout: string; stderr: string }) => error,
  );
  return { code, stderr, result: stdout === '' ? undefined : (JSON.parse(stdout) as object) };
}

async function configure({ http }: ChildApp, path: string, value?: object): Promise<void> {
  const content = value && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) };
  const response = await fetch(`${http}/api/v1/config/${path}`, {
    method: value ? 'PUT' : 'DELETE',
    ...content,
  });
  expect(response.status).toBe(200);
}

async function valueOf({ http }: ChildApp, path: string): Promise<unknown> {
  return ((await (await fetch(`${http}/api/v1/config/${path}`)).json()) as { value?: unknown }).value;
}

async function pastMaxMsOf({ http }: ChildApp): Promise<number> {
  const status = await (await fetch(`${http}/api/v1/status`)).json();
  return (status as { settings: { limits: { pastMaxMs: number } } }).settings.limits.pastMaxMs;
}

async function answersOf(broker: ChildApp) {
  const queries = new BrokerQueries({ brokers: [broker.grpc], deadlineMs: 30_000 });
  const when = { $case: 'range', value: { start: 0, end: NOW + DAY } } as const;
  const reports = reportsOfResponse(await queries.getMetrics({ hostId: HOST, when, metrics: [], limit: 0 }));
  const { labels } = await queries.getHost({ hostId: HOST });
  queries.close();
  const { steps } = await hourlySteps(broker, HOST, OLD_HOUR, NOW);
  return { reports: reports.map(toPlain), labels, steps };
}

const STORES = [
  { kind: 'embedded', brokers: 1 },
  { kind: 'embedded', brokers: 3 },
  { kind: 'redis', brokers: 1 },
];

for (const { kind, brokers } of STORES)
  test(
    `a backfill is summarised after a restart, and its backup restores it: ${kind} store, ${brokers} brokers`,
    { tags: ['full'], timeout: 180_000 },
    async () => {
      const original = await startSystem(kind, 1);
      const [first] = original.cluster.brokers as [ChildApp];
      const limits = { pastMaxMs: 10 * DAY * 1_000, newSchemasPerHostHourMax: 200 };
      await configure(original.sync, 'brokers/settings', { limits });
      const ingest = new IngestStream({ brokers: [first.grpc], key: 'test' });
      await expect.poll(async () => (await ingest.send(sent.map(reportOf))).refusals, PATIENCE).toEqual([]);
      ingest.close();
      await configure(original.sync, 'brokers/settings', { intervalMs: 5_000 });
      await configure(original.sync, 'feature-flags/new-page', FLAG);
      await first.stop();
      const source = await original.cluster.restart(0);
      // The tier is `hours` as soon as one hour has its rollup.
      for (const hour of [BACKFILL, BACKFILL + HOUR])
        await expect
          .poll(async () => (await hourlySteps(source, HOST, hour, hour + HOUR)).tier, PATIENCE)
          .toBe('hours');
      await storeOldRollup(source, HOST);
      const answers = await answersOf(source);
      expect(answers.steps.map(({ metrics }) => metrics['load1'])).toEqual([7, 29.5, 89.5]);
      expect(answers).toMatchObject({ reports: sent, labels: { rack: 'r7' } });

      const backup = join(folder, `${kind}-${brokers}`);
      expect(await store(source, 'backup', backup)).toMatchObject({ code: 0, result: { lacks: [] } });
      await original.sync.stop();
      const lacks = [expect.stringContaining('the backup lacks the configuration')];
      expect(await store(source, 'backup', `${backup}-2`)).toMatchObject({ code: 1, result: { lacks } });
      await source.stop();

      const fresh = await startSystem(kind, brokers);
      const [target] = fresh.cluster.brokers as [ChildApp];
      const configuration = { restored: ['brokers/settings', 'feature-flags/new-page'], kept: [] };
      const restored = { accepted: sent.length, refused: 0, lacks: [], configuration };
      expect(await store(target, 'restore', backup)).toMatchObject({ code: 0, result: restored });
      for (const broker of fresh.cluster.brokers) {
        expect(await answersOf(broker)).toEqual(answers);
        expect(await pastMaxMsOf(broker)).toBe(DAY * 1_000);
      }
      expect(await valueOf(fresh.sync, 'feature-flags/new-page')).toEqual(FLAG);
      await configure(fresh.sync, 'feature-flags/new-page', { enabled: false });
      const again = { duplicates: sent.length, configuration: { kept: ['feature-flags/new-page'] } };
      expect(await store(target, 'restore', backup)).toMatchObject({ code: 0, result: again });
    },
  );

test('a backup of version 1 is restored, and its expired reports become rollups', async () => {
  const expired = { hostId: HOST, timestamp: OLD_HOUR + 5, labels: { rack: 'r1' }, metrics: { load1: 7 } };
  const lines = [expired, ...sent].map((report) => `${JSON.stringify(report)}\n`);
  const content = gzipSync(lines.join(''));
  const sha256 = createHash('sha256').update(content).digest('hex');
  const file = { name: 'reports-00001.ndjson.gz', bytes: content.length, sha256, reports: lines.length };
  const index = {
    version: 1,
    time: new Date().toISOString(),
    hosts: '*',
    reports: lines.length,
    lacks: [],
    files: [file],
  };
  const backup = join(folder, 'version-1');
  mkdirSync(backup);
  writeFileSync(join(backup, file.name), content);
  writeFileSync(join(backup, 'backup.json'), JSON.stringify(index));
  const [target] = (await BrokerCluster.start(1, undefined, ['--partitions', '2'])).brokers as [ChildApp];
  const result = { accepted: sent.length, expired: 1, refused: 0 };
  expect(await store(target, 'restore', backup)).toMatchObject({ code: 0, result });
  const { reports, labels, steps } = await answersOf(target);
  expect([reports, labels]).toEqual([sent, { rack: 'r7' }]);
  expect(steps.map(({ metrics }) => metrics['load1'])).toEqual([7, 29.5, 89.5]);
});

test('a backup of a cluster of a later version counts as incomplete', async () => {
  const broker = await ChildApp.start({
    main: appMain('broker'),
    args: ['--http-port', '0', '--grpc-port', '0', '--partitions', '1', '--data-dir', join(folder, 'later')],
  });
  const relay = async (path = ''): Promise<string> => {
    const body = (await (await fetch(`${broker.http}${path}`)).json()) as object;
    return JSON.stringify(path === '/api/v1/cluster' ? { ...body, version: 99 } : body);
  };
  await using proxy = createServer((request, response) => {
    void relay(request.url).then((body) => response.setHeader('content-type', 'application/json').end(body));
  });
  const port = await freePort();
  proxy.listen(port, '127.0.0.1');
  const backup = await store({ http: `http://127.0.0.1:${port}` }, 'backup', join(folder, 'later-backup'));
  expect(backup.code).toBe(1);
  expect(backup.result).toMatchObject({ lacks: [expect.stringContaining('cluster version 99')] });
});
