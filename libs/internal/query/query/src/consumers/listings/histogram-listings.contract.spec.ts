/** Listings, cardinality, exports and deletions of native histograms, from each source. */
import { randomUUID } from 'node:crypto';
import { DeleteSeriesRequest, type QueryRequest } from '@ringwatch/contracts';
import type { SampleLine } from '@ringwatch/samples';
import { describe, expect, test } from 'vitest';
import { ask } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';
import { planDeletion } from '../deletion/plan-deletion.ts';
import { RollupBench } from '../promql/rollup-bench.suite.ts';

/** Parts sort before the label `é`, and after all others. */
const SERIES: Record<string, string>[] = [
  { __name__: 'latency', instance: 'a', path: '/' },
  { __name__: 'latency', instance: 'b', é: 'x' },
];
const FLOAT = { __name__: 'load', instance: 'a' };
/** Three buckets, the sum, the layout and the count. */
const CELLS = 6;

type Tier = 'the head' | 'windows' | 'blocks' | 'the blocks of a peer';

async function open(tier: Tier) {
  const bench = await RollupBench.open(undefined);
  const isSealed = tier.includes('blocks');
  const timeMs = (isSealed ? bench.hourAgo(30) : Math.floor(bench.now)) * 1_000;
  await submitSamples(bench, [
    ...SERIES.map((labels) => [labels, timeMs, histogramOf(9, 1, 2, 3)] as const),
    [FLOAT, timeMs, 1],
  ]);
  if (tier !== 'the head') await bench.settle();
  const history = isSealed ? (await bench.seal()).history : undefined;
  const holdBlocks = history && (() => history.hold());
  const reader = tier === 'the blocks of a peer' ? bench.routed : bench.local;
  const thread =
    tier === 'the head'
      ? bench.headThread()
      : bench.thread({}, reader, { holdBlocks, readsPeers: () => true });
  const range = { startMs: timeMs - 1_000, endMs: timeMs + 1_000 };
  const query = (request: Partial<QueryRequest>) => ask(thread, { ...range, ...request });
  const exportKeys = async (name: string): Promise<string[]> =>
    ((await query({ kind: 'samples', name })).data as SampleLine[]).map(({ series }) => series);
  const deleteSeries = async (selector: string) => {
    const request = { ...DeleteSeriesRequest.decode(Buffer.alloc(0)), selectors: [selector] };
    const { entries, summary } = await planDeletion(request, bench.context());
    const logged = entries.map(async ({ partition, ...deleted }) =>
      bench.benches[partition]?.replica.writer.deleteSeries({
        id: randomUUID(),
        by: '',
        description: '',
        ...deleted,
      }),
    );
    await bench.advance(0.002);
    await Promise.all(logged);
    return summary;
  };
  return { bench, timeMs, query, exportKeys, deleteSeries };
}

describe.each<Tier>(['the head', 'windows', 'blocks', 'the blocks of a peer'])('in %s', (tier) => {
  test('listings have one series per histogram, and no label of parts', async () => {
    const { query } = await open(tier);
    const all = { kind: 'series', selectors: ['latency'] };
    expect(await query({ ...all, limit: 2 })).toEqual({ data: SERIES, warnings: [] });
    expect(SERIES).toContainEqual((await query({ ...all, limit: 1 })).data[0]);
    for (const selectors of [[], ['latency']]) {
      const listValues = async (name: string) =>
        (await query({ kind: 'label_values', name, selectors })).data;
      expect((await query({ kind: 'labels', selectors })).data).toEqual([
        '__name__',
        'instance',
        'path',
        'é',
      ]);
      expect(await listValues('~part')).toEqual([]);
      expect(await listValues('é')).toEqual(['x']);
    }
  });

  test('an export has the parts, and a deletion removes them and counts one series', async () => {
    const { exportKeys, deleteSeries } = await open(tier);
    expect(await exportKeys('a')).toHaveLength(CELLS + 1);
    expect(await deleteSeries('latency{path="/"}')).toMatchObject({
      series: 1,
      exampleSeries: ['{__name__="latency", instance="a", path="/"}'],
    });
    expect(await exportKeys('a')).toEqual(['load{instance="a"}']);
    expect(await exportKeys('b')).toHaveLength(CELLS);
  });
});

test('a deletion removes the parts of a histogram that has no count', async () => {
  const { bench, timeMs, exportKeys, deleteSeries } = await open('windows');
  await submitSamples(bench, [[{ __name__: 'cut', instance: 'b', '~part': 'sum' }, timeMs, 1]]);
  expect(await exportKeys('b')).toHaveLength(CELLS + 1);
  await deleteSeries('cut');
  expect(await exportKeys('b')).toHaveLength(CELLS);
});

test('cardinality counts the parts under their metric, and omits their label', async () => {
  const { query } = await open('the head');
  const { data } = await query({ kind: 'tsdb_status', limit: 100 });
  expect(data.seriesCountByMetricName).toEqual([
    { name: 'latency', value: 2 * CELLS },
    { name: 'load', value: 1 },
  ]);
  expect(JSON.stringify(data)).not.toContain('~part');
});

test('no selector may name the label of parts', async () => {
  const { query, deleteSeries } = await open('the head');
  const selector = 'latency{"~part"=""}';
  const selectors = [selector];
  const requests: Partial<QueryRequest>[] = [
    { kind: 'query', expression: `sum(${selector})` },
    { kind: 'query_range', expression: `rate(${selector}[1m])`, stepMs: 1_000 },
    { kind: 'series', selectors: ['load', selector] },
    { kind: 'labels', selectors },
    { kind: 'label_values', name: 'path', selectors },
    { kind: 'federate', selectors },
    { kind: 'samples', name: 'a', selectors },
    { kind: 'changes', limit: 1, lookbackMs: 1_000, selectors },
  ];
  const refusal = { code: 'invalid_argument', detail: expect.stringContaining('"~part", which is reserved') };
  for (const request of requests) await expect(query(request)).rejects.toMatchObject(refusal);
  await expect(deleteSeries(selector)).rejects.toMatchObject(refusal);
});
