/**
 * The contract of sources/source.ts, over every source. A wrapper runs on top of the sources that it wraps.
 */
import { systemClock } from '@ringwatch/kernel/system';
import { formatLabels, parseSelector } from '@ringwatch/promql';
import { describe, expect, test } from 'vitest';
import { RollupBench } from '../consumers/promql/rollup-bench.suite.ts';
import { HOUR, minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { toSpan } from '../model/hours.ts';
import { ask, reportOf } from '../query-bench.suite.ts';
import { submitSamples } from '../sample-bench.suite.ts';
import type { Batch } from '../sources/batch.ts';
import { BlockSource } from '../sources/blocks/block-source.ts';
import { HeadSource } from '../sources/head/head-source.ts';
import type { Head } from '../sources/head/head.ts';
import { collectSeries } from '../sources/listings.ts';
import { PeerBlockSource } from '../sources/peers/peer-block-source.ts';
import { QueryProfile } from '../sources/query-profile.ts';
import type { Intervals, ListedSeries, SeriesRequest } from '../sources/source.ts';
import { selectHosts } from './host-selection.ts';
import { list, readRevisions, select, selectDistinct } from './select.ts';
import { ONLY_SAMPLES, selectMetrics } from './select-metrics.ts';
import { feedSink, type SeriesSink } from './series-sink.ts';
import { createSources } from './source-list.ts';

const HOSTS = ['a-1', 'a-2', 'b-3', 'b-4'];
const TIERS = ['summaries', 'rollupHours', 'blockBytes', 'chunks', 'pages', 'headSamples'];
const EXACT = 'used{mount="a"}';
const FALLBACK = 'used{device="x",mount="a"}';

interface Case {
  /** The tiers of `explain` that serve the data, in the order of `TIERS`. No other tier is read. */
  readonly tiers: readonly string[];
  readonly metric?: string;
  readonly hoursAgo?: number;
  readonly hasHead?: boolean;
  readonly isSealed?: boolean;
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
  'the blocks': { isSealed: true, tiers: ['blockBytes'] },
  'the blocks with imported series': { metric: 'queue', isSealed: true, tiers: ['blockBytes'] },
  'the blocks of a peer': { isSealed: true, isRouted: true, tiers: ['blockBytes'] },
  'a peer': { isRouted: true, tiers: ['chunks'] },
  'the summaries': { intervals: { windows: true, hours: false }, tiers: ['summaries'] },
  'the rollups': { intervals: { windows: false, hours: true }, tiers: ['rollupHours'] },
  up: { metric: 'up', isDerived: true, hasHead: true, tiers: [] },
  'the aliases': { metric: 'node_load1', isDerived: true, tiers: ['chunks'] },
};

/** Each host has the value 1 once per minute, in a reported and in an imported series. */
async function open(source: Case) {
  const { metric = 'load1', hoursAgo = 3, hasHead, isSealed, isRouted, intervals, isDerived } = source;
  const bench = isSealed ? await RollupBench.open(undefined) : new TypedBench();
  const end = bench.hourAgo(isSealed ? 4 : 0);
  const exactRange = { start: end - hoursAgo * HOUR, end };
  const reports = HOSTS.flatMap((hostId) =>
    minutely(hostId, end - 4 * HOUR, 240, (minute) => ({
      load1: 1,
      'used{mount="b"}': 100,
      ...usedAt(hostId, minute),
    })),
  );
  await submitSamples(
    bench,
    reports.map((one) => [{ __name__: 'queue', instance: one.hostId }, one.timestamp * 1_000, 1]),
  );
  await bench.store(reports);
  if (bench instanceof RollupBench) {
    await bench.settle();
    await bench.seal();
  }
  const profile = new QueryProfile(systemClock);
  const abort = new AbortController();
  const blocks = isRouted ? undefined : new BlockSource();
  // Each page has one series.
  const peerBlocks = isRouted ? new PeerBlockSource(1) : undefined;
  const sources = createSources(hasHead ? await loadHead(bench) : undefined, blocks, peerBlocks);
  const options = { sources, profile, hasAliases: true, nowMs: () => bench.now * 1_000 };
  const context = bench.context(isRouted ? bench.routed : bench.local, abort.signal, options);
  const request = { ...toSpan(exactRange), matchers: parseSelector(metric), scope: undefined };
  const read = async (changes: Partial<SeriesRequest> = {}) => {
    const metrics = [metric];
    const [cohort] = (await selectHosts(context, { ...changes, metrics })).cohorts;
    const typed = intervals && cohort && { exactRange, summaries: { cohort, metrics, intervals } };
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
      addSummary: (hostId, _, time, { sum }) => add(hostId, time, sum),
    };
    await context.run(feedSink(sink, batches, exactRange, []));
    return hosts;
  };
  const servingTiers = () => {
    const { tiers } = JSON.parse(profile.attachTo({ explanation: '' }).explanation);
    return TIERS.filter((tier) => tiers[tier] > 0);
  };
  return { bench, context, servingTiers, exactRange, abort, request, read, reduce, minutes: hoursAgo * 60 };
}

/** `b-4` alternates between the exact key, that key without a value, and only the fallback. */
function usedAt(hostId: string, minute: number): Record<string, number> {
  if (hostId === 'a-1') return { [EXACT]: 1 };
  if (hostId !== 'b-4' || minute % 3 === 0) return { [FALLBACK]: 1 };
  return { [EXACT]: minute % 3 === 1 ? 2 : Number.NaN, [FALLBACK]: 100 };
}

async function loadHead(bench: TypedBench) {
  const thread = bench.headThread();
  await ask(thread, { expression: 'load1', endMs: bench.now * 1_000 });
  const head = thread.servers[0]?.head as Head;
  await head.loader.idle();
  return new HeadSource(head, async () => ({ nowMs: bench.now * 1_000, remote: [], behind: [] }));
}

describe.each(Object.entries(CASES))('%s', (_name, source) => {
  // One test, because the data takes most of the time.
  test('selects, lists and versions its series, and stops with its caller', async () => {
    const { bench, context, request, servingTiers, read, reduce, minutes, abort } = await open(source);
    // It selects each sample of the range once, in order, and only from the permitted hosts.
    const hosts = await reduce(await read());
    expect(Object.keys(hosts)).toEqual(
      HOSTS.toSorted((a, b) => context.partitionOf(a) - context.partitionOf(b)),
    );
    for (const { times, sum } of Object.values(hosts)) {
      expect(times).toEqual([...new Set(times)].sort((a, b) => a - b));
      expect(sum).toBe(minutes);
    }
    expect(context.gaps).toEqual([]);
    expect(servingTiers()).toEqual(source.tiers);

    const narrowed = await read({ scope: ['a-*'], hostIds: ['a-2', 'b-3'] });
    expect(Object.keys(await reduce(narrowed))).toEqual(['a-2']);

    // It lists the series that it selects, with bounds of their lifetime.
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

    // Its revisions change with a late write, and only then.
    const readFirstWindow = () =>
      readRevisions(context, { firstWindow: request.startMs / 600_000, windows: 1 });
    const before = await readFirstWindow();
    expect(await readFirstWindow()).toEqual(before);
    if (source.metric === 'queue')
      await submitSamples(bench, [[{ __name__: 'queue', instance: 'a-1' }, request.startMs + 1_000, 1]]);
    else await bench.submit(reportOf('a-1', request.startMs / 1_000 + 1, { load1: 1 }));
    expect((await readFirstWindow())?.revisions[0]).toBeGreaterThan(before?.revisions[0] as number);

    abort.abort(new Error('the caller has left'));
    await expect(read()).rejects.toThrow('the caller has left');
  });
});

const REPORT_CASES = Object.entries(CASES).filter(([, { metric, intervals }]) => !metric && !intervals);

test.each(REPORT_CASES)(
  '%s: a label selects the exact key of a report, or else its fallbacks',
  async (_, source) => {
    const { context, exactRange, minutes, servingTiers } = await open(source);
    const sumOf = async (hostId: string) => {
      const metrics = [EXACT];
      const [group = expect.unreachable()] = (await selectHosts(context, { hostIds: [hostId], metrics }))
        .cohorts;
      const request = { ...exactRange, group, metrics, intervals: ONLY_SAMPLES, needed: exactRange };
      const all: number[] = [];
      await selectMetrics(context, request, {
        addSamples: (_host, _key, _times, values) => all.push(...values),
      });
      return all.reduce((sum, value) => sum + value, 0);
    };
    expect(await sumOf('a-1')).toBe(minutes);
    expect(await sumOf('a-2')).toBe(minutes);
    expect(servingTiers()).toEqual(source.tiers);
    expect(await sumOf('b-4')).toBe(minutes);
  },
);
