import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { appendFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execPath } from 'node:process';
import { promisify } from 'node:util';
import { BrokerQueries, IngestStream, reportOf, toPlain, type PlainReport } from '@ringwatch/broker-client';
import { reportsOfResponse } from '@ringwatch/metrics';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../../../tools/services/index.mjs';
import { appMain } from '../system.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-files-'));
const NOW = Math.floor(Date.now() / 1_000);
const DAY = 86_400;
/** More reports than fit into one response. */
const MANY = 10_500;

/** The command finds the brokers by the ports that they were given. */
async function startBroker(): Promise<ChildApp> {
  const ports = ['--http-port', `${await freePort()}`, '--grpc-port', `${await freePort()}`];
  const args = [...ports, '--data-dir', mkdtempSync(join(folder, 'broker-'))];
  return ChildApp.start({ main: appMain('broker'), args });
}

interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

async function store({ http }: ChildApp, ...words: readonly string[]): Promise<Said> {
  const main = appMain('cli');
  const args = [main, '--json', '--broker', http, 'store', ...words];
  const failed = (error: Said): Said => error;
  return promisify(execFile)(execPath, args).then((said) => ({ ...said, code: 0 }), failed);
}

const metrics = { load1: 0.1, 'up{job="a,\\"b"}': -0, huge: 1e300, tiny: 5e-324 };
const sent: readonly PlainReport[] = [
  ...Array.from({ length: MANY }, (_, i): PlainReport => {
    return { hostId: 'busy', timestamp: NOW - MANY + i + 0.25, intervalMs: 1_000, metrics: { i } };
  }),
  ...[20 * 3_600, 3_600, 0].map((age): PlainReport => {
    return { hostId: 'größe, "1"', timestamp: NOW - age, labels: { rack: 'r7' }, metrics };
  }),
  { hostId: 'web-1', timestamp: NOW, metrics: { load1: 2 } },
];

/** Reads all reports of a broker, host by host. */
async function reportsOf({ grpc }: ChildApp): Promise<readonly PlainReport[]> {
  const queries = new BrokerQueries({ brokers: [grpc], deadlineMs: 30_000 });
  const found: PlainReport[] = [];
  for await (const { hostId } of queries.hosts()) {
    for (let start: number | undefined = 0; start !== undefined;) {
      const when = { $case: 'range', value: { start, end: NOW + DAY } } as const;
      const reply: Awaited<ReturnType<BrokerQueries['getMetrics']>> = await queries.getMetrics({
        hostId,
        when,
        metrics: [],
        limit: 0,
      });
      expect(reply.completeness?.missing).toEqual([]);
      found.push(...reportsOfResponse(reply).map(toPlain));
      start = reply.nextStart;
    }
  }
  queries.close();
  return found;
}

let source: ChildApp;

beforeAll(async () => {
  source = await startBroker();
  const ingest = new IngestStream({ brokers: [source.grpc], key: 'test' });
  expect(await ingest.send(sent.map(reportOf))).toMatchObject({ accepted: sent.length, refusals: [] });
  ingest.close();
});
afterAll(stopAll);

test.each(['ndjson', 'csv', 'parquet'])(
  'an export as %s imports into another broker unchanged',
  async (format) => {
    const file = join(folder, `all.${format}`);
    const range = ['--from', `${NOW - DAY}`, '--to', new Date((NOW + 1) * 1_000).toISOString()];
    const exported = await store(source, 'export', file, ...range);
    expect([exported.code, JSON.parse(exported.stdout)]).toMatchObject([0, { file, gaps: 0 }]);
    const target = await startBroker();
    const { code, stdout } = await store(target, 'import', file);
    const counts = { accepted: sent.length, duplicates: 0, late: 0, refused: 0, reasons: [] };
    expect([code, JSON.parse(stdout)]).toEqual([0, counts]);
    const before = await reportsOf(source);
    expect(before).toHaveLength(sent.length);
    // A row has a host, a time, a series and its value.
    const kept = ({ hostId, timestamp, metrics: values }: PlainReport): PlainReport => {
      return { hostId, timestamp, metrics: values };
    };
    expect(await reportsOf(target)).toEqual(format === 'ndjson' ? before : before.map(kept));
    await target.stop();
  },
);

test('an export has only the requested hosts, time range and metrics', async () => {
  const range = ['--from', `${NOW - 1}`, '--to', `${NOW + 1}`, '--format', 'csv'];
  const { stdout } = await store(source, 'export', '-', ...range, '--hosts', '*e*', '--metrics', 'load1');
  expect(stdout).toBe(
    `hostId,timestamp,metric,value\n"größe, ""1""",${NOW},load1,0.1\nweb-1,${NOW},load1,2\n`,
  );
  expect(await store(source, 'export', '-', ...range.slice(0, 4))).toMatchObject({ code: 64 });
});

test('restoring a backup is idempotent, and an altered backup is rejected', async () => {
  const backup = join(folder, 'backup');
  expect(await store(source, 'backup', backup)).toMatchObject({ code: 0 });
  expect((await store(source, 'backup', backup)).stderr).toContain('is not empty');
  const target = await startBroker();
  const restored = await store(target, 'restore', backup);
  expect([restored.code, JSON.parse(restored.stdout)]).toMatchObject([0, { accepted: sent.length }]);
  expect(await reportsOf(target)).toEqual(await reportsOf(source));
  const again = await store(target, 'restore', backup, '--rate', '100000');
  expect(JSON.parse(again.stdout)).toMatchObject({ accepted: 0, duplicates: sent.length, refused: 0 });
  const [file] = (await readdir(backup)).filter((name) => name.endsWith('.gz'));
  await appendFile(join(backup, file as string), 'x');
  expect(await store(target, 'restore', backup)).toMatchObject({ code: 1, stdout: '' });
  await rm(join(backup, 'backup.json'));
  expect((await store(target, 'restore', backup)).stderr).toContain('interrupted');
});

test('only reports beyond the retention are refused, with the setting that allows them', async () => {
  const old = join(folder, 'old.ndjson');
  const line = (age: number): string => JSON.stringify({ hostId: 'old', timestamp: NOW - age, metrics: {} });
  await appendFile(old, `${[500 * DAY, 499 * DAY, 2 * DAY, 60].map(line).join('\n')}\n{"hostId":1}\n`);
  const { code, stdout, stderr } = await store(source, 'import', old);
  const reasons = [
    { reason: 'host_id_invalid', count: 1 },
    { reason: 'timestamp_too_old', count: 2 },
  ];
  expect([code, JSON.parse(stdout)]).toMatchObject([1, { refused: 3, reasons }]);
  expect(stderr.split('historyRetentionMs')).toHaveLength(2);
});

test('a Windows-1252 file is imported with --encoding, and errors escape control characters', async () => {
  const file = join(folder, 'SHEET.CSV');
  const rows = [`münchen-1;${NOW - 1};a;1,5`, `münchen-1;${NOW};a;2`, `münchen-1;${NOW - 1};b;3`];
  await appendFile(file, `Host ID;Timestamp;Metric;Value\r\n${rows.join('\r\n')}\r\n`, 'latin1');
  expect(await store(source, 'import', file)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('line 2'),
  });
  expect(await store(source, 'import', file, '--encoding', 'windows-1252')).toMatchObject({ code: 0 });
  expect((await reportsOf(source)).filter(({ hostId }) => hostId === 'münchen-1')).toMatchObject([
    { metrics: { a: 1.5, b: 3 } },
    { metrics: { a: 2 } },
  ]);
  await appendFile(file, `h;${NOW};up{job="\u001B[2J"};1\n`.repeat(2));
  const { stderr } = await store(source, 'import', file, '--encoding', 'windows-1252');
  expect(stderr).toContain('up{job="\\u001b[2J"}');
});
