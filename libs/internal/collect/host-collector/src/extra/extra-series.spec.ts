import { expect, test, vi } from 'vitest';
import { sleep } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import { writeTree } from '../fixture-tree.suite.ts';
import { HostCollector } from '../host-collector.ts';
import { ReportBuilder } from '../report-builder.ts';
import { isBaseSeries } from './base-metrics.ts';
import type { Reading, SlowSource } from './extra-source.ts';
import { CHANGE_INTERVAL_MS, SeriesGate } from './series-gate.ts';
import { HANG_MS, PERIOD_MAX_MS, REFRESH_MS, SourcePoller } from './source-poller.ts';

const readingOf = (...keys: string[]): Reading => ({ values: new Map(keys.map((key) => [key, 1])) });
const sourceOf = (read: () => Promise<Reading>): SlowSource => ({ periodMs: 10_000, read });

test('sources that churn every second cause one schema per minute, and keep the base metrics', () => {
  const gate = new SeriesGate();
  const builder = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
  const changes: number[] = [];
  let hash = '';
  for (let second = 0; second < 3_600; second++) {
    const many = Array.from({ length: (second * 7) % 50 }, (_, i) => `b${i}`);
    const values = new Map([['load1', second]]);
    gate.addTo(values, [readingOf(`a${second}`), readingOf(...many)], second * 1_000);
    const { schema } = builder.build(second, values);
    expect(schema.keys).toContain('load1');
    if (schema.hash !== hash) changes.push(second * 1_000);
    hash = schema.hash;
  }
  expect(changes).toEqual(Array.from({ length: 60 }, (_, i) => i * CHANGE_INTERVAL_MS));
  expect(changes.length).toBeLessThan(DEFAULT_LIMITS.newSchemasPerHostHourMax);
});

test('urgent changes are immediate, until they would exceed the quota of schemas', () => {
  const gate = new SeriesGate();
  const changes: number[] = [];
  for (let second = 0; second <= 3_600; second++)
    if (gate.addTo(new Map(), [readingOf(`a${second}`)], second * 1_000, true)) changes.push(second);
  expect(changes.slice(0, 14)).toEqual(Array.from({ length: 14 }, (_, i) => i));
  expect(changes.length).toBeLessThan(0.9 * DEFAULT_LIMITS.newSchemasPerHostHourMax);
});

test('jobs that take turns to lead are always reported, and cost one schema each', () => {
  const gate = new SeriesGate();
  const schemas = new Set<string>();
  for (let second = 0; second < 3_600; second += 10) {
    const job = `job${(second / 10) % 5}`;
    const values = new Map<string, number>();
    gate.addTo(values, [{ ...readingOf(job), leading: [job] }], second * 1_000);
    expect([...values].filter(([, value]) => value === 1)).toEqual([[job, 1]]);
    schemas.add([...values.keys()].sort().join());
  }
  expect(schemas.size).toBe(5);
});

test('a series that has disappeared leaves the schema only on request, and not within a minute', () => {
  const gate = new SeriesGate();
  const builder = new ReportBuilder({ hostId: 'web-1', labels: {}, intervalMs: 1_000 });
  const keysAt = (nowMs: number, ...keys: string[]) => {
    const values = new Map([['load1', 1]]);
    gate.addTo(values, [readingOf(...keys)], nowMs);
    return builder.build(nowMs / 1_000, values).schema.keys;
  };
  const keysAfterDrop = (nowMs: number, ...keys: string[]) => {
    gate.dropVanished();
    builder.dropVanished();
    return keysAt(nowMs, ...keys);
  };
  keysAt(0, 'a', 'b');
  expect(keysAt(CHANGE_INTERVAL_MS, 'a')).toEqual(['a', 'b', 'load1']);
  expect(keysAfterDrop(CHANGE_INTERVAL_MS, 'a')).toEqual(['a', 'load1']);
  expect(keysAfterDrop(CHANGE_INTERVAL_MS + 1)).toEqual(['a', 'load1']);
});

test('extra series get only the capacity that the base metrics leave', () => {
  const gate = new SeriesGate();
  const extraOf = (baseSeries: number, nowMs: number): string[] => {
    const values = new Map(Array.from({ length: baseSeries }, (_, i) => [`base${i}`, 1]));
    gate.addTo(values, [readingOf('x'.repeat(513), 'a', 'b', 'c')], nowMs);
    return [...values.keys()].slice(baseSeries);
  };
  expect([extraOf(1_998, 0), gate.omitted]).toEqual([['a', 'b'], 2]);
  expect(extraOf(1_999, 1_000)).toEqual(['a']);
});

test('a hanging or failing source loses only its own values, is logged once, and recovers', async () => {
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  let resolve: (reading: Reading) => void = () => undefined;
  const promise = new Promise<Reading>((settle) => (resolve = settle));
  const hanging = vi.fn<SlowSource['read']>(() => promise).mockResolvedValueOnce(readingOf('hanging'));
  const good = vi.fn<SlowSource['read']>(async () => readingOf('good'));
  const failing = sourceOf(() => Promise.reject(new Error('EIO')));
  const poller = new SourcePoller(
    { hanging: sourceOf(hanging), failing, good: sourceOf(good) },
    clock,
    logger,
  );
  const keysAfter = async (ms: number): Promise<string[] | undefined> => {
    for (let passed = 0; passed < ms; passed += 1_000) {
      poller.poll(0);
      await clock.advance(1_000);
    }
    return poller.poll(0)?.flatMap(({ values }) => [...values.keys()]);
  };
  expect(await keysAfter(5_000)).toEqual(['hanging', 'good']);
  expect(await keysAfter(2 * HANG_MS)).toEqual(['good']);
  expect([hanging.mock.calls.length, good.mock.calls.length, logger.lines.length]).toEqual([2, 7, 2]);
  expect(poller.problems()).toEqual([
    'cannot read hanging: no response within 30 s',
    'cannot read failing: EIO',
  ]);
  resolve(readingOf('hanging'));
  expect(await keysAfter(PERIOD_MAX_MS)).toEqual(['hanging', 'good']);
});

test('a busy machine does not make the readings of a CPU-bound source rarer', async () => {
  const clock = new FakeClock();
  const read = async (): Promise<Reading> => sleep(clock, 2_000).then(() => readingOf('a'));
  const processes = vi.fn<SlowSource['read']>(read);
  const sensor = vi.fn<SlowSource['read']>(read);
  const sources = { processes: { ...sourceOf(processes), isCpuBound: true }, sensor: sourceOf(sensor) };
  const poller = new SourcePoller(sources, clock, new MemoryLogger());
  for (let second = 0; second < 60; second++) {
    poller.poll(0);
    await clock.advance(1_000);
  }
  expect(processes).toHaveBeenCalledTimes(6);
  expect(sensor).toHaveBeenCalledTimes(2);
});

test('a refresh waits only briefly for a hanging source, and only once', async () => {
  const clock = new FakeClock();
  const sources = { hanging: sourceOf(() => new Promise(() => undefined)) };
  const poller = new SourcePoller(sources, clock, new MemoryLogger());
  await Promise.all([poller.refresh(0), clock.advance(REFRESH_MS)]);
  await poller.refresh(0);
  expect(poller.inFlight).toBe(1);
});

test('hanging sources leave one pool thread free', () => {
  const source = sourceOf(() => new Promise(() => undefined));
  const poller = new SourcePoller({ a: source, b: source, c: source }, new FakeClock(), new MemoryLogger());
  poller.poll(1);
  expect(poller.inFlight).toBe(2);
});

test('the first report has exactly the base metrics, which are known by name', async () => {
  const collector = new HostCollector(new MemoryLogger());
  const first = [...(await collector.collect()).keys()];
  await collector.drain();
  expect(first.filter((key) => !isBaseSeries(key))).toEqual([]);
  expect(['filesystem_inodes{a="b"}', 'load_test_total', 'load15s'].filter(isBaseSeries)).toEqual([]);
});

test("a host root yields the machine's mounts and network, not the container's", async () => {
  const socket = (state: string): string => `   0: 0100007F:1F90 00000000:0000 ${state} 0:0 00:0 0 0 0 1 1\n`;
  const root = writeTree({
    'proc/mounts': '/dev/sda1 /etc/hosts ext4 rw 0 0\n',
    'proc/net/dev': 'eth0: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n',
    'proc/1/mounts': '/dev/sda1 / ext4 rw 0 0\n/dev/sdb /data btrfs rw 0 0\n',
    'proc/1/net/dev': 'eth0: 77 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n',
    'proc/1/net/snmp': 'Tcp: MaxConn OutSegs RetransSegs\nTcp: -1 900 12\nUdp: InDatagrams\nUdp: 3\n',
    'proc/1/net/tcp': `  sl  local_address rem_address   st\n${socket('01').repeat(1_000)}${socket('0A')}`,
    'proc/1/net/tcp6': socket('0A'),
    'proc/pressure/io':
      'some avg10=0.00 avg60=0.00 avg300=0.00 total=2500000\nfull avg10=0.00 total=500000\n',
    'proc/sys/fs/file-nr': '1216\t0\t65536\n',
  });
  const space = { bsize: 1, bfree: 1, bavail: 1 };
  const collector = new HostCollector(new MemoryLogger(), root, {
    clock: new FakeClock(),
    onThread: async (path) =>
      path === `${root}/data` ? { ...space, blocks: 20 } : { ...space, blocks: 10, files: 8, ffree: 3 },
  });
  await vi.waitUntil(async () => (await collector.collect()).has('open_files'));
  const values = Object.fromEntries(await collector.collect());
  expect(values).toMatchObject({
    'filesystem_size_bytes{fstype="ext4",mountpoint="/"}': 10,
    'filesystem_size_bytes{fstype="btrfs",mountpoint="/data"}': 20,
    'filesystem_inodes{fstype="ext4",mountpoint="/"}': 8,
    'filesystem_inodes_free{fstype="ext4",mountpoint="/"}': 3,
    'network_receive_bytes_total{device="eth0"}': 77,
    'pressure_stall_seconds_total{kind="some",resource="io"}': 2.5,
    'pressure_stall_seconds_total{kind="full",resource="io"}': 0.5,
    'tcp_sockets{state="established"}': 1_000,
    'tcp_sockets{state="listen"}': 2,
    tcp_retransmitted_segments_total: 12,
    open_files: 1_216,
    open_files_limit: 65_536,
  });
  expect(Object.keys(values).filter((key) => /hosts|inodes.*btrfs/.test(key))).toEqual([]);
  expect(collector.check().detail).not.toMatch(/pressure|temperatures|cgroups/);
});
