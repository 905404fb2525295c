import { ReportStatus, statusOf } from '@ringwatch/partition';
import { expect, onTestFinished, test } from 'vitest';
import { loadReport } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';

const YEAR_MS = 365 * 86_400_000;
/** The body of a `settings` entry of cluster versions 9 and 10. */
const SETTINGS = {
  9: '{"newHostsPerHourMax":9,"newSchemasPerHostHourMax":9}',
  10: '{"newHostsPerHourMax":9,"newSchemasPerHostHourMax":9,"correctsClock":true}',
};

/** Returns a replica whose clock was set back after the report of its host `a` had been trimmed. */
async function correctClock(version: 9 | 10, byMs = YEAR_MS) {
  const bench = new PartitionBench({ settings: () => JSON.parse(SETTINGS[version]) });
  onTestFinished(() => bench.close());
  const future = bench.now;
  await bench.submit(loadReport('a', future));
  await bench.clock.advance(200_000);
  bench.clock.jumpWall(-byMs);
  await bench.clock.advance(90_000);
  return { bench, future, host: bench.replica.state.hosts.get('a')! };
}

test('a host that reported from the future is offline, and its next report becomes the latest', async () => {
  const { bench, host, future } = await correctClock(10);
  expect(bench.replica.state.retainedAfter('a')).toBe(future);
  expect(statusOf(host, bench.clock.nowMs())).toBe('offline');
  const { now } = bench;
  expect(await bench.submit(loadReport('a', now))).toEqual([ReportStatus.accepted]);
  expect(host.latestTimestamp).toBe(now);
  expect(statusOf(host, bench.clock.nowMs())).toBe('online');
  expect(await bench.submit(loadReport('a', now, 2))).toEqual([ReportStatus.conflict]);

  await bench.clock.advance(200_000);
  expect(await bench.submit(loadReport('a', now, 2))).toEqual([ReportStatus.late]);
  expect(await bench.submit(loadReport('a', bench.now))).toEqual([ReportStatus.accepted]);
});

test('in a log without the setting correctsClock, a current report is late', async () => {
  const { bench, host, future } = await correctClock(9);
  expect(await bench.submit(loadReport('a', bench.now))).toEqual([ReportStatus.late]);
  expect(host.latestTimestamp).toBe(future);
});

test('a clock that was years behind does not make a silent host expire', async () => {
  const { bench, host, future } = await correctClock(10, 5 * YEAR_MS);
  expect(host.lastSeenMs).toBeLessThanOrEqual(bench.clock.nowMs());
  expect(bench.replica.reader.hostRetention.isExpired(host, future * 1_000 + YEAR_MS)).toBe(false);
  expect(bench.replica.reader.hostRetention.isExpired(host, future * 1_000 + 2 * YEAR_MS)).toBe(true);
});

test('the gap of a shared store that is lost later ends in the present', async () => {
  const { bench } = await correctClock(10);
  bench.target.data = 'second';
  await bench.submit(loadReport('a', bench.now));
  await bench.clock.advance(400_000);
  expect(bench.replica.flush.flusher.mark?.lostUntil).toBeLessThan(bench.now);
});

test('a reader of the feed gets a new snapshot after a correction', async () => {
  const { bench } = await correctClock(10);
  const stop = new AbortController();
  let resets = 0;
  const read = async (): Promise<void> => {
    for await (const { kind } of bench.replica.reader.feed.read({ logId: '', fromIndex: 0 }, stop.signal))
      if (kind === 'reset') resets++;
  };
  const reading = read();
  await bench.clock.advance(1_000);
  bench.clock.jumpWall(-YEAR_MS);
  await bench.clock.advance(200_000);
  stop.abort();
  await reading;
  expect(resets).toBe(2);
});
