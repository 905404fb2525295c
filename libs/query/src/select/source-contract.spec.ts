/**
 * The contract of sources/source.ts, over every source. A wrapper runs on top of the sources that it wraps.
 */
import { systemClock } from '@ringwatch/kernel/system';
import { formatLabels, parseSelector } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { toSpan } from '../model/hours.ts';
import { ask, reportOf } from '../query-bench.suite.ts';
import { submitSamples } from '../sample-bench.suite.ts';
import type { Batch } from '../sources/batch.ts';
import { HeadSource } from '../sources/head/head-source.ts';
import type { Head } from '../sources/head/head.ts';
import { collectSeries } from '../sources/listings.ts';
import { QueryProfile } from '../sources/query-profile.ts';
import type { Intervals, ListedSeries, SeriesRequest } from '../sources/source.ts';
import { selectHosts } from './host-selection.ts';
import { list, readRevisions, select, selectDistinct } from './select.ts';
import { feedSink, type SeriesSink } from './series-sink.ts';
import { createSources } from './source-list.ts';

const HOSTS = ['a-1', 'a-2', 'b-3', 'b-4'];

interface Case {
  /** The tiers of `explain` that have the data. */
  readonly tiers: readonly string[];
  readonly metric?: string;
  readonly hoursAgo?: number;
  readonly hasHead?: boolean;
  readonly isRouted?: boolean;
  readonly intervals?: Intervals;
  readonly isDerived?: boolean;
}

const CASES: Record<string, Case> = {
  'the head': { hoursAgo: 1, hasHead: true, tiers: ['headSamples'] },
  'the head with imported series': { metric: 'queue', hoursAgo: 1, hasHead: true, tiers: ['headSamples'] },
  'the windows': { tiers: ['chunks'] },
  'the windows with imported series': { metric: 'queue', tiers: ['pages'] },
  'the windows and the head': { hasHead: true, tiers: ['chunks', 'headSamples'] },
  'the windows and the head with imported series': {
    metric: 'queue',
    hasHead: true,
    tiers: ['pages', 'headSamples'],
  },
  'a peer': { isRouted: true, tiers: ['chunks'] },
  'the summaries': { intervals: { windows: true, hours: false }, tiers: ['summaries'] },
  'the rollups': { intervals: { windows: false, hours: true }, tiers: ['rollupHours'] },
  up: { metric: 'up', isDerived: true, hasHead: true, tiers: ['chunks'] },
  'the aliases': { metric: 'node_load1', isDerived: true, tiers: ['chunks'] },
};

/** Each host has the value 1 once per minute, in a reported and in an imported series. */
async function open({ metric = 'load1', hoursAgo = 3, hasHead, isRouted, intervals, isDerived }: Case) {
  const bench = new TypedBench();
  const exactRange = { start: bench.hourAgo(hoursAgo), end: bench.hourAgo(0) };
  const reports = HOSTS.flatMap((hostId) => minutely(hostId, bench.hourAgo(4), 240, () => ({ load1: 1 })));
  await submitSamples(
    bench,
    reports.map((one) => [{ __name__: 'queue', instance: one.hostId }, one.timestamp * 1_000, 1]),
  );
  await bench.store(reports);
  const profile = new QueryProfile(systemClock);
  const abort = new AbortController();
  const sources = createSources(hasHead ? await loadHead(bench) : undefined);
  const options = { sources, profile, hasAliases: true, nowMs: () => bench.now * 1_000 };
  const context = bench.context(isRouted ? bench.routed : bench.local, abort.signal, options);
  const request = { ...toSpan(exactRange), matchers: parseSelector(metric), scope: undefined };
  const read = async (changes: Partial<SeriesRequest> = {}) => {
    const metrics = [metric];
    const [cohort] = (await selectHosts(context, { ...changes, metrics })).cohorts;
    const typed = intervals &&
      cohort && { exactRange, summaries: { cohort, metrics, intervals } };
    const all: Batch[] = [];
    for await (const batches of (isDerived ? selectDistinct : select)(context, {
      ...request,
      ...typed,
      ...changes,
    }))
      all.push(...batches);
    return all;
  };
  /** By host: the times of its samples and summaries, and the sum of its values. */
  const reduce = async (batches: Batch[]) => {
    const hosts: Record<string, { times: number[]; sum: number }> = {};
    const add = (hostId: string, time: number, sum = Number.NaN) => {
      hosts[hostId] ??= { times: [], sum: 0 };
      hosts[hostId].times.push(time);
      hosts[hostId].sum += sum;
    };
    const sink: SeriesSink = {
      addSamples: (hostId, _, times, values) => times.forEach((time, i) => add(hostId, time, values[i])),
      addSummary: (hostId, _, time, stats, at) => add(hostId, time, stats[at + 3]),
    };
    await context.run(feedSink(sink, batches, exactRange, []));
    return hosts;
  };
  return { bench, context, profile, abort, request, read, reduce, minutes: hoursAgo * 60 };
}

async function loadHead(bench: TypedBench) {
  const thread = bench.headThread();
  await ask(thread, { expression: 'load1', endMs: bench.now * 1_000 });
  const head = thread.servers[0]?.head as Head;
  await head.loader.idle();
  return new HeadSource(head, async () => ({ nowMs: bench.now * 1_000, remote: [], behind: [] }));
}

describe.each(Object.entries(CASES))('%s', (_name, source) => {
  test('selects each sample of the range once, in order, and only from the permitted hosts', async () => {
    const { context, profile, read, reduce, minutes, abort } = await open(source);
    const hosts = await reduce(await read());
    expect(Object.keys(hosts)).toEqual(
      HOSTS.toSorted((a, b) => context.partitionOf(a) - context.partitionOf(b)),
    );
    for (const { times, sum } of Object.values(hosts)) {
      expect(times).toEqual([...new Set(times)].sort((a, b) => a - b));
      expect(sum).toBe(minutes);
    }
    expect(context.gaps).toEqual([]);
    const { tiers } = JSON.parse(profile.attachTo({ explanation: '' }).explanation);
    for (const tier of source.tiers) expect(tiers[tier], `tier ${tier}`).toBeGreaterThan(0);

    const narrowed = await read({ scope: ['a-*'], hostIds: ['a-2', 'b-3'] });
    expect(Object.keys(await reduce(narrowed))).toEqual(['a-2']);
    abort.abort(new Error('the caller has left'));
    await expect(read()).rejects.toThrow('the caller has left');
  });

  test('lists the series that it selects, with bounds of their lifetime', async () => {
    const { context, request, read } = await open(source);
    const scope = ['b-*'];
    const listing = collectSeries(context);
    await list(context, [{ ...request, scope }], listing);
    const selected = (await read({ scope, summaries: undefined })).flatMap(({ series }) => series);
    expect(selected).toHaveLength(2);
    expect(listing.series.size).toBe(2);
    for (const { labels, timestamps } of selected) {
      const { lifetime } = listing.series.get(formatLabels(labels)) as ListedSeries;
      const msPerUnit = source.intervals ? 1_000 : 1;
      expect(lifetime.startMs).toBeLessThanOrEqual(Math.min(...timestamps) * msPerUnit);
      expect(lifetime.endMs).toBeGreaterThanOrEqual(Math.max(...timestamps) * msPerUnit);
    }
  });

  test('has revisions that change with a late write, and only then', async () => {
    const { bench, context, request } = await open(source);
    const readFirstWindow = () =>
      readRevisions(context, { firstWindow: request.startMs / 600_000, windows: 1 });
    const before = await readFirstWindow();
    expect(await readFirstWindow()).toEqual(before);
    if (source.metric === 'queue')
      await submitSamples(bench, [[{ __name__: 'queue', instance: 'a-1' }, request.startMs + 1_000, 1]]);
    else await bench.submit(reportOf('a-1', request.startMs / 1_000 + 1, { load1: 1 }));
    expect((await readFirstWindow())?.revisions[0]).toBeGreaterThan(before?.revisions[0] as number);
  });
});
