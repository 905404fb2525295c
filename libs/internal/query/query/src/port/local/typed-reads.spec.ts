/** The contract suite of the read port, for the reads of typed queries. */
import { describe, expect, test } from 'vitest';
import { readHostPage } from '../../consumers/typed/host-listings.ts';
import { HOUR, minutely, TypedBench } from '../../consumers/typed/typed-bench.suite.ts';
import { reportOf } from '../../query-bench.suite.ts';
import { selectHosts } from '../../select/host-selection.ts';
import { unpackReports } from '../packed-reports.ts';
import type { ReadKind, Reads } from '../partition-reader.ts';

/** Two hosts in each partition. */
const HOSTS = ['db-1', 'db-4', 'web-1', 'web-4'];

describe.each(['local', 'routed'] as const)('the %s reader', (name) => {
  /** Two hours of stored reports, and one report of each host in the log. */
  async function fleet() {
    const bench = new TypedBench();
    const origin = bench.hourAgo(3);
    await bench.store(HOSTS.flatMap((host) => minutely(host, origin, 120, (load) => ({ load, other: 0 }))));
    const labelsOf = (host: string) => ({ role: host.slice(0, -2) });
    await bench.submit(
      ...HOSTS.map((host) => reportOf(host, bench.now, { load: -1, other: 0 }, labelsOf(host))),
    );
    const read = async <K extends ReadKind>(kind: K, request: Reads[K]['request'], signal?: AbortSignal) => {
      const batches: Reads[K]['batch'][] = [];
      for await (const batch of bench.context(bench[name], signal).read(kind, request)) batches.push(batch);
      return batches;
    };
    const { cohorts } = await selectHosts(bench.context(bench[name]), { metrics: ['load'] });
    const cohort = cohorts[0] ?? expect.unreachable();
    const summarised = { ...cohort, metrics: ['load'], start: origin + 90, end: origin + 2 * HOUR };
    const range = { start: origin + 60, end: origin + 600 };
    const ranges = HOSTS.map((hostId) => ({
      ...range,
      hostId,
      partition: bench.context().partitionOf(hostId),
    }));
    return { bench, origin, read, cohort, summarised, ranges };
  }

  test('returns a page of matching hosts with their total and their latest reports', async () => {
    const { bench } = await fleet();
    const request = { after: 'db-1', limit: 2, needsTotal: true, scope: ['db-*', '*-1'], latest: ['load'] };
    const page = await readHostPage(bench.context(bench[name]), request);
    expect(page).toMatchObject({ total: 3, hosts: [{ hostId: 'db-4' }, { hostId: 'web-1' }] });
    const latest = page.latest.map(({ labels, values }) => [
      labels?.['role'],
      values.readDoubleLE(0),
      values.length,
    ]);
    expect(latest).toEqual([
      ['db', -1, 8],
      ['web', -1, 8],
    ]);
  });

  test('groups the hosts of one retention into a cohort', async () => {
    const { bench, cohort } = await fleet();
    expect(cohort.hostIds.toSorted()).toEqual(HOSTS);
    expect(cohort.expiry).toMatchObject([{ start: 0, end: bench.now - bench.retentionSeconds }]);
    const request = { metrics: [], labels: { role: 'db' }, scope: ['*-4'] };
    expect(await selectHosts(bench.context(bench[name]), request)).toMatchObject({
      windowSeconds: 600,
      cohorts: [{ hostIds: ['db-4'], samplesPerSecond: 0.2 }],
    });
  });

  test.each([
    ['first', [1, 2], 180],
    ['last', [8, 9], undefined],
    ['exact', [1], undefined],
  ] as const)('picks the %s reports of each range', async (pick, loads, next) => {
    const { origin, read, ranges } = await fleet();
    const results = (await read('reports', { ranges, metrics: ['load'], pick, limit: 2 })).flatMap(
      (batch) => batch.results,
    );
    expect(results.map(({ hostId }) => hostId).toSorted()).toEqual(HOSTS);
    for (const { reports, nextStart } of results) {
      expect(unpackReports(reports).map(({ values }) => values.readDoubleLE(0))).toEqual(loads);
      expect(nextStart).toBe(next && origin + next);
    }
  });

  test('returns the summaries of whole windows, and the rest as a range to scan', async () => {
    const { origin, read, summarised } = await fleet();
    const pieces = (await read('summaries', { ...summarised, hostIds: ['db-1'] })).flatMap(
      (batch) => batch.pieces,
    );
    expect(pieces).toHaveLength(12);
    expect(pieces[0]).toEqual({ kind: 'raw', start: origin + 90, end: origin + 600, hostIds: ['db-1'] });
    const [table] = pieces[1]?.kind === 'window' ? pieces[1].tables : [];
    expect([table?.keys, table?.hostIds.toSorted()]).toEqual([['load'], ['', 'db-1']]);
    expect([...(table?.stats[0] ?? [])].slice(0, 5)).toEqual([10, 10, 19, 145, 19]);
  });

  test('returns the rollups of whole hours, and the rest as a range to scan', async () => {
    const { origin, read, summarised } = await fleet();
    const batches = await read('rollups', { ...summarised, hostIds: ['db-1'] });
    const edge = { start: origin + 90, end: origin + HOUR };
    expect(batches.flatMap(({ uncovered }) => uncovered)).toEqual([edge]);
    expect(batches.flatMap(({ pieces }) => pieces)).toMatchObject([
      { kind: 'raw', ...edge },
      {
        kind: 'hours',
        hostId: 'db-1',
        hours: [{ keys: ['load'], stats: Float64Array.of(60, 60, 119, 5_370, 119) }],
      },
    ]);
  });

  test('reports a lagging replica and obeys an abort, in every kind of read', async () => {
    const { bench, read, summarised, ranges } = await fleet();
    bench.behind = [{ what: 'recent', why: 'behind' }];
    const requests = {
      hosts: { after: '', limit: 1 },
      cohorts: { metrics: [] },
      reports: { ranges, metrics: [], pick: 'first', limit: 1 },
      summaries: summarised,
      rollups: summarised,
    } as const;
    for (const kind of Object.keys(requests) as (keyof typeof requests)[]) {
      const reported = (await read(kind, requests[kind])).flatMap(({ gaps }) => gaps);
      expect(reported, `the read ${kind}`).toContainEqual(bench.behind[0]);
      await expect(read(kind, requests[kind], AbortSignal.abort(new Error('left')))).rejects.toThrow('left');
    }
  });
});
