import type { QueryRequest } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { ask, QueryBench, reportOf } from '../../query-bench.suite.ts';
import { submitSamples } from '../../sample-bench.suite.ts';

const LOAD = { __name__: 'load', instance: 'web-1:9100' };
const KEY = 'load{instance="web-1:9100"}';

test('an export has the stored and the unflushed samples of one host, and none of its reports', async () => {
  const bench = new QueryBench();
  const startMs = bench.now * 1_000;
  const endMs = startMs + 90_000;
  await bench.submit(reportOf('web-1', bench.now, { load: 1 }), reportOf('web-2', bench.now, { load: 1 }));
  await submitSamples(bench, [
    [LOAD, startMs, Number.NaN],
    [LOAD, startMs + 1, 'stale'],
    [{ __name__: 'load', host: 'db-1' }, startMs, 1],
  ]);
  await bench.advance(90);
  await submitSamples(bench, [
    [LOAD, endMs, -Infinity],
    [{ ...LOAD, __name__: 'up' }, endMs, 'stale'],
  ]);
  const thread = bench.thread({}, bench.routed);
  const data = async (request: Partial<QueryRequest>): Promise<unknown> => {
    const response = await ask(thread, { kind: 'samples', name: 'web-1', startMs: 0, endMs, ...request });
    expect(response.warnings).toEqual([]);
    return response.data;
  };

  expect(await data({ kind: 'sample_hosts' })).toEqual([
    { hostId: 'db-1', firstMs: startMs, lastMs: startMs },
    { hostId: 'web-1', firstMs: startMs, lastMs: endMs },
  ]);
  expect(await data({})).toEqual([
    {
      version: 1,
      series: KEY,
      timestampsMs: [startMs, startMs + 1, endMs],
      values: ['NaN', 'stale', '-Inf'],
    },
    { version: 1, series: 'up{instance="web-1:9100"}', timestampsMs: [endMs], values: ['stale'] },
  ]);
  expect(await data({ startMs: startMs + 1, endMs: endMs - 1 })).toMatchObject([{ values: ['stale'] }]);
  expect(await data({ selectors: ['load'] })).toMatchObject([{ series: KEY }]);
  const onlyHosts = { patterns: ['db-*'] };
  expect(await data({ onlyHosts })).toEqual([]);
  expect(await data({ kind: 'sample_hosts', onlyHosts })).toMatchObject([{ hostId: 'db-1' }]);
  await expect(data({ name: '' })).rejects.toThrow('needs a host');
});
