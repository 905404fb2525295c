import { MemoryLogger } from '@ringwatch/kernel/fake';
import { kindOf, type HostRecord } from '@ringwatch/partition';
import { HostSamples, MemoryPages } from '@ringwatch/samples';
import { afterEach, expect, test } from 'vitest';
import { loadReport } from './fake.ts';
import { PartitionBench } from './fake-partition.ts';
import { FakeTarget, toSampleStore } from './fake-target.ts';
import type { ReplicaOptions } from './replica-options.ts';

const DAY_MS = 86_400_000;

let bench: PartitionBench;
afterEach(() => bench.close());

async function start(options?: Partial<ReplicaOptions>): Promise<void> {
  bench = new PartitionBench(options);
  await bench.submit(loadReport('silent', bench.now), loadReport('loud', bench.now));
  await bench.clock.advance(3_000);
}

/** Lets days pass in which only the host `loud` reports. Its reports confirm the new time to the leader. */
async function pass(days: number): Promise<void> {
  bench.clock.jumpWall(days * DAY_MS);
  for (let second = 0; second < 130; second++) {
    await bench.submit(loadReport('loud', bench.now));
    await bench.clock.advance(1_000);
  }
}

function hostIds(isWanted: (host: HostRecord) => boolean = () => true): string[] {
  return [...bench.replica.state.hosts.values()].filter(isWanted).map(({ hostId }) => hostId);
}

const listed = (): string[] => hostIds((host) => bench.replica.reader.hostRetention.isListed(host));

test('a host leaves listings and snapshots after 15 days, and can be queried for 400', async () => {
  await start();
  await pass(14);
  expect(listed()).toEqual(['silent', 'loud']);
  await pass(6);
  expect([listed(), bench.replica.reader.hostRetention.listedCount]).toEqual([['loud'], 1]);
  expect(await bench.collect(0, 1)).toMatchObject([{ kind: 'reset', reports: [{ hostId: 'loud' }] }]);
  await pass(380);
  const { reports, missing } = await bench.replica.reader.query.range('silent', 0, Infinity, 10);
  expect([reports.length, missing]).toEqual([1, []]);
  await pass(3);
  expect(hostIds()).toEqual(['loud']);
});

test('subscribers learn once that a host is unlisted, and its next report lists it again', async () => {
  await start();
  const abort = new AbortController();
  const removed: string[] = [];
  const reading = (async () => {
    for await (const event of bench.replica.reader.feed.read({ logId: '', fromIndex: 0 }, abort.signal))
      if (event.kind === 'forgotten') removed.push(...event.hostIds);
  })();
  await pass(10);
  await pass(10);
  await pass(1);
  abort.abort();
  await reading;
  expect(removed).toEqual(['silent']);
  await bench.submit(loadReport('silent', bench.now));
  expect(listed()).toEqual(['silent', 'loud']);
});

test('a host stays as long as its reports, if they are kept longer than rollups', async () => {
  await start({ target: Object.assign(new FakeTarget(), { retentionMs: () => 500 * DAY_MS }) });
  await pass(499);
  expect(hostIds()).toEqual(['silent', 'loud']);
  await pass(4);
  expect(hostIds()).toEqual(['loud']);
});

test('with an explicit retention, a host is listed until it is deleted', async () => {
  await start({ hostRetentionMs: 90 * DAY_MS });
  await pass(89);
  expect(listed()).toEqual(['silent', 'loud']);
  await pass(2);
  expect(hostIds()).toEqual(['loud']);
});

test('results of recording rules postpone the deletion of their host, and alerts do not', async () => {
  const pages = new MemoryPages({ nowMs: () => bench.clock.nowMs() });
  const target = Object.assign(new FakeTarget(), { samples: toSampleStore(pages) });
  await start({ target, hostRetentionMs: DAY_MS });
  const write = async (hostId: string, key: string, isDerived: boolean): Promise<void> => {
    const samples = new HostSamples(hostId);
    samples.add(key, bench.clock.nowMs(), 1);
    const written = bench.replica.writer.submitSamples({ hosts: [samples], metadata: [], isDerived });
    await bench.clock.advance(10_000);
    expect(await written).toMatchObject({ accepted: 1 });
  };
  await write('job:restored', 'recorded{job="restored"}', false);
  await write('pod', 'cpu{instance="pod"}', false);
  await pass(0.99);
  await write('job:restored', 'recorded{job="restored"}', true);
  await write('silent', 'load:avg7d{instance="silent"}', true);
  for (let i = 0; i < 200 && hostIds().includes('pod'); i++) {
    await write('pod', 'ALERTS{instance="pod"}', true);
    await bench.submit(loadReport('loud', bench.now));
  }
  expect(hostIds()).toEqual(['silent', 'loud', 'job:restored']);
  await pass(1.1);
  await pass(0);
  expect(hostIds()).not.toContain('job:restored');
  expect(hostIds()).not.toContain('silent');
});

async function startImporting(options?: Partial<ReplicaOptions>): Promise<void> {
  const pages = new MemoryPages({ nowMs: () => bench.clock.nowMs() });
  const methods = { samples: toSampleStore(pages), retentionMs: () => 3 * DAY_MS };
  await start({ target: Object.assign(new FakeTarget(), methods), ...options });
}

async function importSample(hostId: string, name: string) {
  const samples = new HostSamples(hostId);
  samples.add(`${name}{instance="${hostId}"}`, bench.clock.nowMs(), 1);
  const written = bench.replica.writer.submitSamples({ hosts: [samples], metadata: [] });
  await bench.clock.advance(10);
  return written;
}

test('pods outlive their samples, and the oldest are deleted beyond their limit', async () => {
  await startImporting({ shortLivedHostsMax: 2 });
  for (const hostId of ['c', 'a', 'b']) await importSample(hostId, 'requests_total');
  await pass(4);
  expect(hostIds()).toEqual(['silent', 'loud', 'a', 'b']);
});

test('a surplus pod is deleted when its samples expire, and a machine when it is unlisted', async () => {
  await startImporting({ shortLivedHostsMax: 0 });
  await importSample('pod', 'requests_total');
  await importSample('scraped', 'node_load1');
  await importSample('silent', 'requests_total');
  await pass(2.9);
  expect(hostIds()).toEqual(['silent', 'loud', 'pod', 'scraped']);
  const active = bench.replica.state.hosts.activeSince(bench.clock.nowMs() - DAY_MS);
  expect(active.map(({ hostId }) => hostId)).toEqual(['silent', 'loud']);
  await pass(0.2);
  expect(hostIds()).toEqual(['silent', 'loud', 'scraped']);
  await pass(12);
  expect(hostIds()).toEqual(['silent', 'loud']);
});

test('a pod stays while an earlier, longer retention keeps its samples', async () => {
  await startImporting({
    shortLivedHostsMax: 0,
    pastRetentionsOf: () => [{ untilMs: bench.clock.nowMs(), retentionMs: 9 * DAY_MS }],
  });
  await importSample('pod', 'requests_total');
  await pass(8);
  expect(hostIds()).toContain('pod');
  await pass(2);
  expect(hostIds()).not.toContain('pod');
});

test("a jump of the broker's clock alone deletes no pod", async () => {
  await startImporting({ shortLivedHostsMax: 0 });
  await importSample('pod', 'requests_total');
  bench.clock.jumpWall(30 * DAY_MS);
  await bench.clock.advance(180_000);
  expect(hostIds()).toContain('pod');
});

test('pods have their own quota, whose refusal names the series and the setting', async () => {
  await startImporting({
    settings: () => ({ newHostsPerHourMax: 4, newSchemasPerHostHourMax: 9, otherHostsFactor: 2 }),
  });
  for (let pod = 0; pod < 8; pod++)
    expect(await importSample(`pod-${pod}`, 'up')).toMatchObject({ accepted: 1 });
  const { refusals } = await importSample('pod-8', 'up');
  expect(refusals[0]?.fault.detail).toMatch(/up\{instance="pod-8"\}.*limits\.newHostsPerHourMax/);

  await importSample('scraped', 'node_load1');
  await bench.submit(loadReport('reporting', bench.now), loadReport('fifth', bench.now));
  expect(hostIds((host) => kindOf(host) === 'machine')).toEqual(['silent', 'loud', 'scraped', 'reporting']);
});

test('the deletion of a silent host is logged with its id and the retention', async () => {
  const logger = new MemoryLogger();
  await start({ hostRetentionMs: 86_400, logger });
  await pass(0);
  expect(hostIds()).toEqual(['loud']);
  expect(JSON.stringify(logger.lines)).toContain('"hosts":"silent","retention":"1.44 minutes"');
});
