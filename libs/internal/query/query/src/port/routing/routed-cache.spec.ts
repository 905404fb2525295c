/** The result cache over routed reads, which merges the revisions of several brokers. */
import { QueryRequest } from '@ringwatch/contracts';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../../../tools/services/seeds.mjs';
import { CacheModel } from '../../consumers/cache/cache-model.suite.ts';
import { runPrometheusQuery } from '../../consumers/prometheus/prometheus-query.ts';
import { PARTITIONS } from '../../query-bench.suite.ts';
import { servePeerRead } from './peer-source.ts';
import { RoutedReader } from './routed-reader.ts';

const TIMEOUT = { timeout: 120_000 };

/** Each partition has one replica, on a broker of its own. */
function routedModel(seed: number) {
  const model = new CacheModel(seed, 'local');
  const clock = new FakeClock();
  const peer = { local: model.bench.local, partitionCount: PARTITIONS, clock };
  const unreachable = new Set<number>();
  model.reader = new RoutedReader({
    ...peer,
    servesAll: () => false,
    replicasOf: (partition) =>
      unreachable.has(partition) ? [] : [{ id: `b${partition}`, address: `b${partition}`, isLocal: false }],
    call: (_, wire, signal) => servePeerRead(peer, wire, signal),
  });
  return { model, unreachable };
}

test.for(IS_FULL ? [0, 1, 4] : [0])(
  'cached results of routed reads equal uncached results: seed %i',
  TIMEOUT,
  async (seed) => {
    const { model } = routedModel(seed);
    expect(await model.run(15)).toBeUndefined();
    expect(model.results.takeUsage().hits).toBeGreaterThan(0);
  },
);

test('the cache neither hides an unreachable partition nor keeps the partial result', TIMEOUT, async () => {
  const { model, unreachable } = routedModel(0);
  await model.run(0);
  const endMs = Math.floor(model.bench.now / 60) * 60_000;
  const range = { startMs: endMs - 7_200_000, endMs, stepMs: 60_000 };
  const request = {
    ...QueryRequest.decode(Buffer.alloc(0)),
    kind: 'query_range',
    expression: 'load',
    ...range,
  };
  const query = async () => {
    const context = model.bench.context(model.reader);
    const { data, end } = await runPrometheusQuery(request, context, model.results);
    const isCached = model.results.takeUsage().hits > 0;
    return { data: Buffer.concat(data).toString(), partial: end.completeness?.partial, isCached };
  };
  const complete = await query();
  unreachable.add(model.bench.benches.indexOf(model.bench.benchOf('a-1')));
  const partial = await query();
  expect(partial).toMatchObject({ partial: true, isCached: false });
  expect(partial.data).not.toContain('a-1');
  unreachable.clear();
  expect(await query()).toEqual({ data: complete.data, partial: false, isCached: true });
});
