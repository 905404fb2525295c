/** A new source needs only an entry in the list of sources: no consumer knows it. */
import { AggregateHostsRequest, QueryRequest, TopHostsRequest } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { minutely, TypedBench } from '../consumers/typed/typed-bench.suite.ts';
import { toSpan } from '../model/hours.ts';
import { labelsOfKey } from '../model/key-labels.ts';
import { SeriesFilter } from '../model/series-filter.ts';
import { createBatch } from '../sources/batch.ts';
import type { Source } from '../sources/source.ts';
import { runQuery } from '../thread/query-kinds.ts';
import { createSources } from './source-list.ts';

const hostId = 'constant';
const key = 'load{instance="constant"}';
const labels = labelsOfKey(key);

/** The value 7 once per minute. It ignores scopes, which the merge applies. */
const CONSTANT_SOURCE: Source = {
  select({ request, slices }) {
    const first = Math.ceil(request.startMs / 60_000);
    const length = Math.floor(request.endMs / 60_000) - first + 1;
    const timestamps = Float64Array.from({ length }, (_, i) => (first + i) * 60_000);
    const series = [{ key, labels, timestamps, values: timestamps.map(() => 7) }];
    async function* stream() {
      yield [createBatch({ host: { hostId }, origin: 'imported', unit: 'ms' }, series)];
    }
    return {
      streams: new SeriesFilter(request.matchers).matches(labels) ? [stream()] : [],
      remaining: slices,
    };
  },
  async list({ request, slices }, listing) {
    if (new SeriesFilter(request.matchers).matches(labels))
      listing.add({ hostId, origin: 'imported', labels, lifetime: request });
    return slices;
  },
  async *hosts() {
    const cohorts = [
      { hostIds: [hostId], expiry: [{ start: 0, end: 0, retentionMs: 0 }] as const, samplesPerSecond: 1 },
    ];
    const sampleSpans = [{ hostId, firstMs: 0, lastMs: Infinity }];
    yield {
      cohorts,
      sampleSpans,
      hasSamples: true,
      windowSeconds: undefined,
      nowMs: 0,
      gaps: [],
      stalenessMs: 0,
    };
  },
};

test.each([
  ['appears in every kind of query', undefined, ['constant', 'web'], 8],
  ['obeys the scope of the caller', { patterns: ['web'] }, ['web'], 1],
])('the series of an added source %s', async (_name, onlyHosts, hostIds, sum) => {
  const bench = new TypedBench();
  const range = { start: bench.hourAgo(2), end: bench.hourAgo(1) };
  await bench.store(minutely('web', range.start, 60, () => ({ load: 1 })));
  const { stored, derived } = createSources();
  const context = bench.context(bench.local, undefined, {
    sources: { stored: [CONSTANT_SOURCE, ...stored], derived },
  });
  const empty = Buffer.alloc(0);
  const prometheus = async (fields: Partial<QueryRequest>) => {
    const request = { ...QueryRequest.decode(empty), ...toSpan(range), onlyHosts, ...fields };
    return JSON.parse(Buffer.concat((await runQuery('prometheus', request, context)).data).toString());
  };
  const typed = { metric: 'load', range, onlyHosts, together: 'sum', stepSeconds: 3_600 };

  const { result } = await prometheus({ kind: 'query', expression: 'sum(load)' });
  expect(Number(result[0].value[1])).toBe(sum);
  expect(await prometheus({ kind: 'label_values', name: 'instance' })).toEqual(hostIds);
  const { hosts } = await runQuery('top', { ...TopHostsRequest.decode(empty), ...typed }, context);
  expect(hosts.map((host) => host.hostId)).toEqual(hostIds);
  const { steps } = await runQuery(
    'aggregate',
    { ...AggregateHostsRequest.decode(empty), ...typed },
    context,
  );
  expect(steps.map(({ value }) => value)).toEqual([sum]);
});
