import { valueAt, type Report } from '@ringwatch/metrics';
import { ReportStatus, type PartitionSettings, type StorageRoute } from '@ringwatch/partition';
import { afterEach, expect, test } from 'vitest';
import { loadReport as report } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import { FakeTarget } from '../fake-target.ts';

const LIMITS = { newHostsPerHourMax: 100_000, newSchemasPerHostHourMax: 100 };
const TO_SECOND: readonly StorageRoute[] = [{ hosts: 'db-*', cluster: 'second' }];

/** A replica with a second storage cluster; nothing is routed there at first. */
class RoutedBench extends PartitionBench {
  readonly second: FakeTarget;
  readonly #settings: { current: PartitionSettings };

  constructor(private readonly historyMs = 3_600_000) {
    const settings = { current: LIMITS as PartitionSettings };
    const second = new FakeTarget();
    const mainPacked = new FakeTarget();
    super({
      settings: () => settings.current,
      otherTarget: (tier) => (tier === 'main/packed' ? mainPacked : second),
    });
    this.second = second;
    this.#settings = settings;
  }

  async route(routes: readonly StorageRoute[], layout?: 'raw+packed'): Promise<void> {
    this.#settings.current = {
      ...LIMITS,
      storage: { routes, historyMs: this.historyMs, ...(layout && { layout }) },
    };
    await this.clock.advance(3_000);
  }
}

let bench: RoutedBench;
afterEach(async () => {
  bench.second.isFailing = false;
  await bench.close();
});

function hostsIn({ written }: FakeTarget): string[] {
  return written.map(({ hostId }) => hostId);
}

test('a newly used store gets the current name of the log', async () => {
  bench = new RoutedBench();
  await bench.clock.advance(3_000);
  bench.replica.lostEnd();
  await bench.clock.advance(10_000);
  await bench.route(TO_SECOND);
  expect(bench.replica.state.targets.get('storage/second')?.ends).toBe(1);
});

test('hosts follow a new route from then on, and are read from both targets', async () => {
  bench = new RoutedBench();
  const first = bench.now;
  await bench.submit(report('db-1', first), report('web-1', first));
  await bench.route(TO_SECOND);
  const second = bench.now;
  await bench.submit(report('db-1', second), report('web-1', second));
  await bench.clock.advance(150_000);
  expect(hostsIn(bench.target)).toEqual(['db-1', 'web-1', 'web-1']);
  expect(hostsIn(bench.second)).toEqual(['db-1']);
  expect(bench.replica.state.forgottenUntil()).toBe(second);
  const { reports, missing } = await bench.replica.reader.query.range('db-1', first, second + 1, 10);
  expect([reports.map(({ timestamp }) => timestamp), missing]).toEqual([[first, second], []]);
  const storage = {
    identity: { server: 'first', data: 'first' },
    cluster: 'second',
    before: ['main'],
    settled: { log: 'memory', index: expect.any(Number), appliedIndex: bench.replica.state.appliedIndex },
  };
  expect(bench.replica.targets.storageOf('db-1')).toEqual(storage);
});

test('a cluster that has not responded yet has no identity', async () => {
  bench = new RoutedBench();
  bench.second.isFailing = true;
  await bench.route(TO_SECOND);
  expect(bench.replica.targets.storageOf('db-1')).toMatchObject({ cluster: 'second', identity: undefined });
});

test('values are rounded after a route change, in both the log and the store', async () => {
  bench = new RoutedBench();
  await bench.route([{ hosts: 'db-*', cluster: 'main', digits: 3 }]);
  const first = bench.now;
  const load = 0.123456789;
  const loadsOf = (reports: readonly Report[]): number[] => reports.map((one) => valueAt(one, 0));
  expect(await bench.submit(report('db-1', first, load), report('web-1', first, load))).toEqual([0, 0]);
  const again = [report('db-1', first, load), report('db-1', first, 0.123)];
  expect(await bench.submit(...again)).toEqual([ReportStatus.duplicate, ReportStatus.duplicate]);
  const { reports } = await bench.replica.reader.query.range('db-1', first, first + 1, 10);
  expect(loadsOf(reports)).toEqual([0.123]);
  await bench.clock.advance(3_000);
  expect(loadsOf(bench.target.written)).toEqual([0.123, load]);
  expect(bench.replica.targets.storageOf('db-1').digits).toBe(3);
});

test('both tiers of an unreachable cluster share one copy in the log', async () => {
  bench = new RoutedBench();
  await bench.route(TO_SECOND, 'raw+packed');
  bench.second.isFailing = true;
  bench.shareBytes = 20_000;
  await bench.submit(...Array.from({ length: 50 }, (_, i) => report('db-1', bench.now - i)));
  const once = bench.replica.targets.waitingBytes;
  for (let i = 0; i < 120; i++) {
    await bench.submit(...Array.from({ length: 20 }, (_, at) => report('web-1', bench.now + at / 100)));
    await bench.clock.advance(1_000);
  }
  expect(bench.replica.state.firstIndex).toBeGreaterThan(100);
  expect(bench.replica.targets.waitingBytes).toBeLessThan(1.1 * once);
});

test('a former target can hold only older reports of a host that appeared later', async () => {
  bench = new RoutedBench();
  await bench.submit(report('db-1', bench.now));
  await bench.route(TO_SECOND);
  await bench.submit(report('db-2', bench.now));
  const boundsOf = (hostId: string) =>
    bench.replica.targets.historiesOf(hostId).map((one) => one.inheritedUntil);
  expect(boundsOf('db-1')).toEqual([undefined, undefined]);
  expect(boundsOf('db-2')).toEqual([expect.closeTo(bench.now - 2, -1), undefined]);
});

test('an unreachable cluster blocks only its own hosts, and later gets all their reports', async () => {
  bench = new RoutedBench();
  await bench.route(TO_SECOND);
  bench.second.isFailing = true;
  bench.shareBytes = 20_000;
  const begun = bench.now;
  await bench.submit(report('db-1', begun));
  for (let i = 0; i < 60; i++) {
    const reports = Array.from({ length: 20 }, (_, at) => report('web-1', bench.now + at / 100));
    expect(new Set(await bench.submit(...reports))).toEqual(new Set([ReportStatus.accepted]));
    await bench.clock.advance(1_000);
  }
  const { firstIndex } = bench.replica.state;
  expect(firstIndex).toBeGreaterThan(20);
  expect(bench.replica.flush.failing.map(([cluster]) => cluster)).toEqual(['second']);
  // The report is still in the log, although much later entries have been trimmed.
  const { reports, missing } = await bench.replica.reader.query.range('db-1', begun, begun + 1, 10);
  expect([reports.length, missing]).toEqual([1, []]);
  bench.second.isFailing = false;
  await bench.clock.advance(10_000);
  expect(hostsIn(bench.second)).toEqual(['db-1']);
  expect(bench.replica.flush.failing).toEqual([]);
});

test('excess reports for an unreachable cluster are refused, and the rest are accepted', async () => {
  bench = new RoutedBench();
  await bench.route(TO_SECOND);
  bench.second.isFailing = true;
  bench.shareBytes = 3_000;
  await bench.clock.advance(1_000);
  const many = Array.from({ length: 100 }, (_, i) => report('db-1', bench.now - i));
  await bench.submit(...many);
  const [db, web] = [report('db-1', bench.now + 1), report('web-1', bench.now)];
  expect(await bench.submit(db, web)).toEqual([ReportStatus.storeBehind, ReportStatus.accepted]);
  await expect(bench.send(db)).rejects.toMatchObject({ reason: 'log_full' });
});

test('a cluster that was unreachable receives a deletion that it missed', async () => {
  bench = new RoutedBench();
  await bench.route(TO_SECOND);
  await bench.submit(report('db-1', bench.now), report('db-2', bench.now));
  await bench.clock.advance(3_000);
  bench.second.isFailing = true;
  await bench.replica.writer.deleteHost('db-1');
  bench.shareBytes = 20_000;
  for (let i = 0; i < 60; i++) {
    await bench.submit(...Array.from({ length: 20 }, (_, at) => report('web-1', bench.now + at / 100)));
    await bench.clock.advance(1_000);
  }
  expect(bench.replica.state.firstIndex).toBeGreaterThan(20);
  expect(hostsIn(bench.second)).toEqual(['db-1', 'db-2']);
  bench.second.isFailing = false;
  await bench.clock.advance(10_000);
  expect(hostsIn(bench.second)).toEqual(['db-2']);
});

test('a log beyond its limit is not filled further for an unreachable cluster', async () => {
  bench = new RoutedBench();
  await bench.route(TO_SECOND);
  bench.second.isFailing = true;
  await bench.submit(...Array.from({ length: 500 }, (_, i) => report('db-1', bench.now - i / 100)));
  const bytes = (): number => bench.log.entries.reduce((sum, { data }) => sum + data.length, 0);
  const before = bytes();
  bench.shareBytes = 1;
  await bench.clock.advance(30_000);
  expect(bytes()).toBeLessThan(3 * before);
});

test(
  'an unreachable cluster receives all deletions, however many there were',
  { tags: ['full'] },
  async () => {
    bench = new RoutedBench();
    await bench.route(TO_SECOND);
    await bench.submit(report('db-1', bench.now));
    await bench.clock.advance(3_000);
    bench.second.isFailing = true;
    const others = Array.from({ length: 10_001 }, (_, i) => `web-${i}`);
    await bench.submit(...others.map((hostId) => report(hostId, bench.now)));
    for (const hostId of ['db-1', ...others]) await bench.replica.writer.deleteHost(hostId);
    bench.shareBytes = 100_000;
    for (let i = 0; i < 30; i++) {
      await bench.submit(...Array.from({ length: 100 }, (_, n) => report('web-x', bench.now + n / 1_000)));
      await bench.clock.advance(1_000);
    }
    expect(bench.replica.state.firstIndex).toBeGreaterThan(10_000);
    bench.second.isFailing = false;
    await bench.clock.advance(20_000);
    expect(hostsIn(bench.second)).toEqual([]);
  },
);

test('a permanently lost cluster without routes is abandoned', async () => {
  bench = new RoutedBench(60_000);
  await bench.route(TO_SECOND);
  bench.second.isFailing = true;
  const before = bench.now;
  await bench.submit(report('db-1', before));
  await bench.route([]);
  for (let i = 0; i < 20; i++) {
    await bench.clock.advance(30_000);
    await bench.submit(report('db-1', bench.now));
  }
  const { missing } = await bench.replica.reader.query.range('db-1', before - 600, bench.now, 1_000);
  expect([bench.replica.state.routes.clusters, bench.replica.flush.failing, missing]).toEqual([
    ['main'],
    [],
    [],
  ]);
  expect(bench.target.written.some(({ timestamp }) => timestamp === before)).toBe(true);
});
