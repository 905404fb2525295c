/** The contract suite of the read port. */
import { SeededRandom } from '@ringwatch/kernel/fake';
import { toPlain } from '@ringwatch/metrics';
import { formatLabels, parseSelector } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { seedList } from '../../../../../../tools/services/seeds.mjs';
import { StoredSeries } from '../consumers/promql/select-series.ts';
import { QueryBench, reportOf, RETENTION_SECONDS, type StoreKind } from '../query-bench.suite.ts';
import { scanTables } from '../sources/windows/scan-tables.ts';
import type { PartitionReader } from './partition-reader.ts';
import { readPartitionStatus } from './partition-statuses.ts';
import type { ScanBatch } from './scan-batch.ts';

/** Two hosts in each partition. */
const HOSTS = ['web-1', 'web-4', 'db-1', 'db-4'];

async function select(
  bench: QueryBench,
  reader: PartitionReader,
  selector: string,
  { scope, agoSeconds = 3_600 }: { scope?: string[]; agoSeconds?: number } = {},
) {
  const context = bench.context(reader);
  const request = {
    matchers: parseSelector(selector),
    startMs: (bench.now - agoSeconds) * 1_000,
    endMs: bench.now * 1_000,
  };
  const series: Record<string, number[]> = {};
  for await (const batch of new StoredSeries(context, scope).select(request))
    for (const { labels, values } of batch) series[formatLabels(labels)] = [...values];
  return { series, gaps: context.gaps };
}

/** Sends seeded reports, and after each round compares a scan with the replica's reading of whole reports. */
async function compareWithReports(bench: QueryBench, reader: PartitionReader, seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const below = (count: number) => Math.floor(random.next() * count);
  for (let round = 0; round < 25; round++) {
    const reports = Array.from({ length: 12 }, () => {
      const keys = ['a', 'b{x="1"}', 'b{x="2"}', 'c'].filter(() => below(4) > 0);
      const metrics = Object.fromEntries(
        [...keys, 'd'].map((key) => [key, below(8) === 0 ? Number.NaN : below(1_000)]),
      );
      // Old timestamps collide, which makes late reports, duplicates and conflicts.
      const timestamp = Math.floor(bench.now / 5) * 5 - 5 * below(below(3) === 0 ? 60 : 3);
      return reportOf(HOSTS[below(HOSTS.length)] as string, timestamp, metrics);
    });
    await bench.submit(...reports);
    await bench.advance(below(3) === 0 ? 0 : below(40));
    const [start, end] = [bench.now - below(600), bench.now + 1 - below(2) * below(100)];
    const [context, found, expected] = [bench.context(reader), [] as string[], [] as string[]];
    const scan = {
      start,
      end,
      matchers: parseSelector('{__name__=~"a|b"}'),
      content: 'samples',
      unit: 's',
    } as const;
    for await (const { host, series } of scanTables(context, scan)) {
      for (const { key, timestamps: times, values } of series) {
        expect([...times]).toEqual([...new Set(times)].sort((a, b) => a - b));
        for (const [row, value] of values.entries())
          found.push(`${host.hostId} ${times[row]} ${key} ${value}`);
      }
    }
    for (const hostId of HOSTS)
      for (const report of (
        await bench.benchOf(hostId).replica.reader.query.range(hostId, start, end, 10_000)
      ).reports)
        for (const [key, value] of Object.entries(toPlain(report).metrics))
          if (/^[ab]/.test(key)) expected.push(`${hostId} ${report.timestamp} ${key} ${value}`);
    expect(found.sort(), `seed ${seed}, round ${round}`).toEqual(expected.sort());
    expect(context.gaps).toEqual([]);
  }
}

const STORES: StoreKind[] = ['raw', 'shared', 'local'];

describe.each(['local', 'routed'] as const)('the %s reader', (name) => {
  async function fleet(kind?: StoreKind) {
    const bench = new QueryBench(kind);
    for (const load of [1, 2]) {
      await bench.submit(
        ...HOSTS.map((host) =>
          reportOf(host, bench.now, { load, 'io{role="x"}': 5 }, { role: host.slice(0, -2) }),
        ),
      );
      if (load === 1) await bench.advance(100);
    }
    return { bench, reader: bench[name] };
  }

  test.each(STORES)('returns the same samples as the reports in the log and a %s store', async (kind) => {
    for (const seed of seedList('READER_SEEDS', { quick: 1, full: 2 })) {
      const bench = new QueryBench(kind);
      await expect(compareWithReports(bench, bench[name], seed)).resolves.toBeUndefined();
    }
  });

  test('adds the labels of the host, and renames a series label that clashes', async () => {
    const { bench, reader } = await fleet();
    expect((await select(bench, reader, '{instance="db-1", __name__!="up"}')).series).toEqual({
      '{__name__="load", instance="db-1", job="ringwatch", role="db"}': [1, 2],
      '{__name__="io", exported_role="x", instance="db-1", job="ringwatch", role="db"}': [5, 5],
    });
  });

  test('reads no store for a host that the matchers or the scope exclude', async () => {
    const { bench, reader } = await fleet();
    expect(Object.keys((await select(bench, reader, 'load{role="web"}', { scope: ['*-1'] })).series)).toEqual(
      [expect.stringContaining('web-1')],
    );
    bench.pagesRead = 0;
    expect((await select(bench, reader, 'load{instance="db-1"}', { scope: ['web-*'] })).series).toEqual({});
    expect((await select(bench, reader, 'load{role="none"}')).series).toEqual({});
    expect(bench.pagesRead).toBe(0);
  });

  test('serves the log and reports a gap while a shared store is down', async () => {
    const { bench, reader } = await fleet('shared');
    for (const store of bench.stores) store.isFailing = true;
    const { series, gaps } = await select(bench, reader, 'load');
    expect(Object.values(series)).toEqual(HOSTS.map(() => [2]));
    expect(gaps).toMatchObject([{ what: 'history', why: 'the store does not answer' }]);
    expect((await select(bench, reader, 'load', { agoSeconds: 30 })).gaps).toEqual([]);
  });

  test('reports a gap for expiry, a corrupt chunk, a replaced store and a lagging replica', async () => {
    const { bench, reader } = await fleet();
    const whyOf = async (agoSeconds?: number) =>
      (await select(bench, reader, 'load', agoSeconds ? { agoSeconds } : {})).gaps[0]?.why;
    expect(await whyOf(RETENTION_SECONDS + 1)).toContain('kept for 3 days');
    bench.tamper = (chunk) => chunk.fill(0xff, chunk.length - 6, chunk.length - 4);
    expect(await whyOf()).toContain('checksum mismatch');
    bench.tamper = (chunk) => chunk;
    for (const store of bench.stores) store.data = 'second';
    expect(await whyOf()).toContain('replaced');
    bench.behind = [{ what: 'recent', why: 'behind' }];
    expect(await whyOf()).toBe('behind');
  });

  test('returns nothing of a deleted host, even before the store has deleted it', async () => {
    const { bench, reader } = await fleet('shared');
    const { replica } = bench.benchOf('db-1');
    await replica.writer.deleteHost('db-1');
    const sent = bench.benchOf('db-1').send(reportOf('db-1', bench.now, { load: 9 }));
    await bench.advance(0.001);
    await sent;
    expect(Object.values((await select(bench, reader, 'load{instance="db-1"}')).series)).toEqual([[9]]);
  });

  test('returns the status of each partition, and its deletions on request', async () => {
    const { bench, reader } = await fleet();
    const deleted = bench.benchOf('db-1').replica.writer.deleteHost('db-1', 'ops');
    await bench.advance(0.002);
    await deleted;
    const { signal } = new AbortController();
    const { statuses, gaps } = await readPartitionStatus(reader, [0, 1], signal, { needsDeletions: true });
    expect(statuses.map(({ partition }) => partition)).toEqual([0, 1]);
    expect(statuses.reduce((sum, { hosts }) => sum + hosts, 0)).toBe(3);
    expect(statuses.flatMap(({ deletions }) => deletions)).toMatchObject([{ hostId: 'db-1', by: 'ops' }]);
    expect(gaps).toEqual([]);
  });

  test('throws the reason of an abort, and reads nothing afterwards', async () => {
    const { bench, reader } = await fleet();
    const controller = new AbortController();
    bench.tamper = (chunk) => (controller.abort(new Error('left')), chunk);
    const request = { start: 0, end: bench.now + 1, matchers: [], content: 'samples' } as const;
    const batches = reader.read({ kind: 'scan', partitions: [0], request }, { signal: controller.signal });
    await expect(batches[Symbol.asyncIterator]().next()).rejects.toThrow('left');
    expect(bench.pagesRead).toBe(1);
  });
});

test.each<[string, (host: ScanBatch['hosts'][number]) => ScanBatch['hosts'][number]]>([
  [
    'a late report displaces the stored report',
    (host) => ({ ...host, runs: host.runs.map((run) => ({ ...run, rank: 0 })) }),
  ],
  ['the store is cut off too early', (host) => ({ ...host, storeEnd: host.storeEnd - 1 })],
])('the comparison with whole reports finds the planted bug: %s', { tags: ['full'] }, async (_, plant) => {
  const bench = new QueryBench('shared');
  const reader = {
    async *read(...args: Parameters<PartitionReader['read']>) {
      for await (const batch of bench.local.read(...args) as AsyncIterable<ScanBatch>)
        yield { ...batch, hosts: batch.hosts.map(plant) };
    },
  } as PartitionReader;
  await expect(compareWithReports(bench, reader, 1)).rejects.toThrow('seed 1');
});
