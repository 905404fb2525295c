import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { PartitionState } from '@ringwatch/partition';
import { loadReport } from '@ringwatch/replica/fake';
import { MemoryPages, type HostSamples } from '@ringwatch/samples';
import { expect, test, vi } from 'vitest';
import { HostFinder } from './host-finder.ts';
import { readSpan } from './stored-span.ts';

const ESTABLISHED = {
  isNewCluster: false,
  onSearched: async () => undefined,
  restartedAtMs: () => undefined,
};

test('the hosts of local partitions are found once, although another store is unreachable', async () => {
  const clock = new FakeClock();
  const found: number[] = [];
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  const partitions = {
    local: new Map([
      [3, { hasCaughtUp: true, replica: { isLeading: true, flush: { knowsTarget: true }, state } }],
    ]),
    partitionOf: (hostId: string) => (hostId === 'web-1' ? 3 : 0),
  };
  const submit = async (partition: number) => {
    found.push(partition);
    return { statuses: [0] };
  };
  const unreachable = { hostIds: () => Promise.reject(new Fault('unavailable', 'not now')) };
  const well = {
    hostIds: async (offset: number) => (offset === 0 ? ['elsewhere', 'web-1'] : []),
    host: async () => ({ latest: loadReport('web-1', 1) }),
  };
  const stores = () => [unreachable, well] as never;
  const finder = new HostFinder({
    ...ESTABLISHED,
    partitions: partitions as never,
    writes: { submit } as never,
    stores,
    clock,
    logger: silentLogger,
  });
  await clock.advance(60_000);
  await finder.stop();
  expect(found).toEqual([3]);
});

test.each([
  { name: 'a new cluster', isNewCluster: true },
  { name: 'a partition that restarts empty an hour after the start', isNewCluster: false },
])('a follower in $name has a gap until it has restored the hosts', async ({ isNewCluster }) => {
  const clock = new FakeClock();
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  const replica = { isLeading: false, flush: { knowsTarget: true }, targets: { isShared: true }, state };
  const unreachable = () => Promise.reject(new Fault('unavailable', 'not connected'));
  const store = {
    hostIds: unreachable as () => Promise<string[]>,
    host: async () => ({ latest: loadReport('web-1', 1) }),
  };
  const submit = vi.fn<() => Promise<object>>(async () => ({ statuses: [0] }));
  const onSearched = vi.fn<() => Promise<void>>(async () => undefined);
  const restarts = new Map<number, number>();
  const finder = new HostFinder({
    partitions: { local: new Map([[0, { hasCaughtUp: true, replica }]]), partitionOf: () => 0 } as never,
    writes: { submit } as never,
    stores: () => [store] as never,
    isNewCluster,
    onSearched,
    restartedAtMs: (partition) => restarts.get(partition),
    clock,
    logger: silentLogger,
  });
  await clock.advance(3_600_000);
  expect(finder.isPending).toBe(isNewCluster);
  if (!isNewCluster) restarts.set(0, clock.nowMs());
  await clock.advance(5_000);
  expect(await finder.awaitSearch([0])).toMatchObject({ why: expect.stringContaining('not connected') });
  store.hostIds = async () => ['web-1'];
  await clock.advance(5_000);
  expect(await finder.awaitSearch([0])).toBeUndefined();
  expect(submit).toHaveBeenCalledTimes(1);
  expect(onSearched).toHaveBeenCalledTimes(Number(isNewCluster));
  await finder.stop();
});

test('the span of stored samples is restored, unless the log knows it or deleted the host', async () => {
  const clock = new FakeClock();
  const nowMs = clock.nowMs();
  const pages = new MemoryPages(clock);
  const timestamps = Float64Array.from({ length: 200 }, (_, i) => nowMs - (200 - i) * 300_000);
  const series = [{ key: 'up', timestamps, values: timestamps.map((_, i) => i) }];
  const hosts = ['lost', 'resumed', 'known', 'deleted'].map((hostId) => ({ hostId, series }));
  await pages.writeSamples(hosts, { retentionMs: () => 86_400_000 });
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  state.forgotten.set('deleted', 1);
  for (const [hostId, firstMs] of [
    ['resumed', nowMs],
    ['known', timestamps[0]],
  ] as const)
    state.hosts.add({ hostId, firstSeenMs: nowMs, samples: { firstMs } } as never);
  const found: Record<string, number[]> = {};
  const submitSamples = async (_: number, { hosts }: { hosts: readonly HostSamples[] }) => {
    for (const { hostId, values } of hosts) found[hostId] = [Math.min(...values), Math.max(...values)];
    return { accepted: 1 };
  };
  const partitions = {
    local: new Map([
      [0, { hasCaughtUp: true, replica: { isLeading: true, flush: { knowsTarget: true }, state } }],
    ]),
    partitionOf: () => 0,
  };
  const store = {
    hostIds: async () => [],
    pageHostIds: async () => pages.hostIds,
    pages: pages.pages.bind(pages),
  };
  const stores = () => [store] as never;
  const finder = new HostFinder({
    ...ESTABLISHED,
    partitions: partitions as never,
    writes: { submitSamples } as never,
    stores,
    clock,
    logger: silentLogger,
  });
  await clock.advance(60_000);
  await finder.stop();
  expect(found).toEqual({ lost: [0, 199], resumed: [0, 199] });
});

test('the span has a sample of a series with host_name from the middle of the range', async () => {
  const clock = new FakeClock();
  const pages = new MemoryPages(clock);
  const seriesOf = (key: string, ...hoursAgo: number[]) => {
    const timestamps = Float64Array.from(hoursAgo, (hours) => clock.nowMs() - hours * 3_600_000);
    return { key, timestamps, values: timestamps };
  };
  const series = [seriesOf('a', 3, 2, 1), seriesOf('b{host_name="h"}', 2)];
  await pages.writeSamples([{ hostId: 'h', series }], { retentionMs: () => 86_400_000 });
  const span = await readSpan(pages, undefined, 'h', Infinity, clock.nowMs());
  expect(span?.keys).toContain('b{host_name="h"}');
});

test('the span covers the rollups of expired samples', async () => {
  const clock = new FakeClock();
  const pages = new MemoryPages(clock);
  const rollups = pages.openRollups();
  const retentionMs = 7 * 86_400_000;
  const timestamps = Float64Array.from([100, 50, 3], (hours) => clock.nowMs() - hours * 3_600_000);
  const series = [{ key: 'a{instance="h"}', timestamps, values: Float64Array.of(1, 2, 3) }];
  await pages.writeSamples([{ hostId: 'h', series }], { retentionMs: () => retentionMs });
  const build = { startMs: 0, endMs: clock.nowMs(), retentionMs };
  while (build.startMs < build.endMs) build.startMs = await rollups.build('h', build);
  await clock.advance(2 * retentionMs);
  expect(await readSpan(pages, undefined, 'h', Infinity, clock.nowMs())).toBeUndefined();
  const span = await readSpan(pages, rollups, 'h', Infinity, clock.nowMs());
  expect([...span!.values]).toEqual([1, 3]);
});
