import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { checkSchemaKeys, DEFAULT_LIMITS, toPlain } from '@ringwatch/metrics';
import { HostCollector } from './host-collector.ts';
import { ReportBuilder } from './report-builder.ts';
import { queryInSubprocess } from './space/query-space.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ringwatch-proc-'));
  mkdirSync(join(root, 'proc/1/net'), { recursive: true });
});
afterEach(() => rmSync(root, { recursive: true }));

const place = (fixture: string, name: string): void =>
  writeFileSync(
    join(root, 'proc', name),
    readFileSync(new URL(`../testdata/${fixture}.txt`, import.meta.url)),
  );

test('a missing file loses only its own metrics, and is logged once per outage', async () => {
  place('stat', 'stat');
  const logger = new MemoryLogger();
  const collector = new HostCollector(logger, root);
  const first = await collector.collect();
  expect(first.get('context_switches_total')).toBe(4_021_915);
  expect(first.has('memory_total_bytes')).toBe(false);
  expect(first.get('agent_resident_bytes')).toBeGreaterThan(1e6);
  const warnings = logger.lines.length;
  expect(warnings).toBeGreaterThan(0);
  place('meminfo', 'meminfo');
  expect((await collector.collect()).get('memory_total_bytes')).toBe(25_276_514_304);
  expect(logger.lines).toHaveLength(warnings);
});

test('when one of nine mounts fails, the others are measured and the failure is logged once', async () => {
  const mounts = Array.from({ length: 9 }, (_, i) => `/m${i}`);
  for (const [i, path] of mounts.entries()) if (i !== 3) mkdirSync(join(root, path));
  writeFileSync(join(root, 'proc/1/mounts'), mounts.map((path, i) => `d${i} ${path} ext4 rw 0 0\n`).join(''));
  const logger = new MemoryLogger();
  const collector = new HostCollector(logger, root);
  const sets = new Set<string>();
  for (let i = 0; i < 300; i++) {
    const keys = [...(await collector.collect()).keys()];
    sets.add(keys.filter((key) => key.startsWith('filesystem_size')).join());
  }
  expect([...sets].map((set) => set.split('filesystem').length - 1)).toEqual([8]);
  expect(logger.lines.filter((line) => JSON.stringify(line).includes('m3'))).toHaveLength(1);
  expect(collector.check()).toMatchObject({ state: 'degraded' });
  expect(collector.check().detail).toContain(`${root}/m3: ENOENT`);
});

test('mounts beyond the limit are reported in the readiness check', async () => {
  const lines = Array.from({ length: 70 }, (_, i) => `d${i} /m${i} ext4 rw 0 0\n`);
  writeFileSync(join(root, 'proc/1/mounts'), lines.join(''));
  const space = { bsize: 1, blocks: 3, bfree: 2, bavail: 1 };
  const collector = new HostCollector(new MemoryLogger(), root, { onThread: async () => space });
  const keys = [...(await collector.collect()).keys()];
  expect(keys.filter((key) => key.startsWith('filesystem_size'))).toHaveLength(64);
  expect(collector.check().detail).toContain('6 file systems beyond 64 are not measured');
});

test('five hung mounts, and pipes in place of files, do not affect other metrics', async () => {
  for (const name of ['stat', 'meminfo', 'net-dev']) place(name, name === 'net-dev' ? '1/net/dev' : name);
  for (const name of ['loadavg', 'diskstats']) execFileSync('mkfifo', [join(root, 'proc', name)]);
  const lines = [1, 2, 3, 4, 5].map((i) => `d${i} /stuck${i} ext4 rw 0 0\n`);
  writeFileSync(join(root, 'proc/1/mounts'), `${lines.join('')}d0 / ext4 rw 0 0\n`);
  const never = new Promise<never>(() => undefined);
  const collector = new HostCollector(new MemoryLogger(), root, {
    onThread: () => never,
    inSubprocess: (path) => (path === `${root}/` ? queryInSubprocess('/') : { answer: never }),
  });
  const told = (): boolean => collector.check().detail?.includes('/stuck5 does not answer') === true;
  let values: ReadonlyMap<string, number> = new Map();
  const ownRoot = 'filesystem_size_bytes{fstype="ext4",mountpoint="/"}';
  // The subprocess for the healthy mount may respond only in time for a later collection.
  await vi.waitUntil(async () => {
    values = await collector.collect();
    return told() && values.has(ownRoot);
  });
  const network = 'network_receive_bytes_total{device="eth0"}';
  for (const key of ['context_switches_total', 'memory_total_bytes', network, ownRoot])
    expect(values.has(key)).toBe(true);
  expect(collector.stuck).toBe(true);
});

test('a report stays within the broker limits despite 300 cores and long paths', async () => {
  const cores = Array.from({ length: 300 }, (_, i) => `cpu${i} 1 2 3 4 5 6 7 8 0 0\n`);
  writeFileSync(join(root, 'proc/stat'), cores.join(''));
  place('meminfo', 'meminfo');
  const long = join('/', 'x'.repeat(250), 'y'.repeat(250));
  mkdirSync(join(root, long), { recursive: true });
  writeFileSync(join(root, 'proc/1/mounts'), `d0 ${long} ext4 rw 0 0\nd1 / ext4 rw 0 0\n`);
  const collector = new HostCollector(new MemoryLogger(), root);
  const values = await collector.collect();
  const { schema } = new ReportBuilder({ hostId: 'here', labels: {}, intervalMs: 1_000 }).build(1, values);
  expect(() => checkSchemaKeys(schema.keys, DEFAULT_LIMITS)).not.toThrow();
  expect(values.size).toBe(DEFAULT_LIMITS.metricsPerReportMax);
  expect(values.has('filesystem_free_bytes{fstype="ext4",mountpoint="/"}')).toBe(true);
  expect(values.has('memory_total_bytes')).toBe(true);
  expect(collector.check().detail).toContain('series exceed the count or key length limit');
  expect(collector.omitsSeries).toBe(true);
});

test('a removed device is absent, and the schema is kept until a new series appears', () => {
  const builder = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
  const of = (...keys: string[]) => builder.build(1, new Map(keys.map((key) => [key, 1])));
  const first = of('a', 'b', 'c');
  expect(of('a', 'c').schema).toBe(first.schema);
  expect({ ...toPlain(of('a', 'c')).metrics }).toEqual({ a: 1, c: 1 });
  expect(of('a', 'b', 'c').schema).toBe(first.schema);
  expect(of('a', 'c', 'd').schema.keys).toEqual(['a', 'c', 'd']);
  expect(of('a').schema.keys).toEqual(['a']);
});

test('this machine yields a valid report whose memory matches an independent reading', async () => {
  const values = await new HostCollector(new MemoryLogger()).collect();
  const report = new ReportBuilder({ hostId: 'here', labels: {}, intervalMs: 1_000 }).build(1, values);
  expect(() => checkSchemaKeys(report.schema.keys, DEFAULT_LIMITS)).not.toThrow();
  const { metrics } = toPlain(report);
  const kib = Number(/^MemTotal: +(\d+) kB$/m.exec(readFileSync('/proc/meminfo', 'utf8'))?.[1]);
  expect(metrics['memory_total_bytes']).toBe(kib * 1_024);
  expect(Object.keys(metrics)).toEqual(expect.arrayContaining(['load1', 'uptime_seconds', 'agent_open_fds']));
});

test('the schema object is reused until the keys change', () => {
  const builder = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
  const first = builder.build(
    1,
    new Map([
      ['b', 1],
      ['a', 2],
    ]),
  );
  const second = builder.build(
    2,
    new Map([
      ['a', 4],
      ['b', 3],
    ]),
  );
  expect(second.schema).toBe(first.schema);
  expect({ ...toPlain(second).metrics }).toEqual({ a: 4, b: 3 });
  const third = builder.build(
    3,
    new Map([
      ['a', 4],
      ['c', 3],
    ]),
  );
  expect(third.schema.keys).toEqual(['a', 'c']);
});
