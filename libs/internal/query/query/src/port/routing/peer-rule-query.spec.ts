import type { RunRuleQuery } from '@ringwatch/alerting';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
import { histogramOf, submitSamples } from '../../sample-bench.suite.ts';
import { callRuleQuery, serveRuleQuery } from './peer-rule-query.ts';

const { signal } = new AbortController();
const templates = [
  { key: 'Hot', limit: 10, labels: ['{{ $labels.instance }}'], annotations: ['{{ $value }}'] },
];

test.each(['-load', 'load / 0', '1'])('another broker returns the same result for %s', async (expression) => {
  const bench = new QueryBench();
  await bench.submit(reportOf('a', bench.now - 1, { load: 0 }), reportOf('b', bench.now - 1, { load: 0.1 }));
  const thread = bench.thread();
  const run: RunRuleQuery = (query, until) => thread.run('rule', query, until);
  const query = { expression, timeMs: bench.now * 1_000, samplesMax: 10, templates };
  const call = (wire: Buffer, until: AbortSignal) => serveRuleQuery(run, wire, systemClock, until);
  const remote = await callRuleQuery(call, query, systemClock, signal);
  expect(remote.samples).not.toEqual([]);
  expect(remote.work).toBeGreaterThan(0);
  expect(remote).toEqual(await run(query, signal));
});

test('a truncated response is a failure, not an empty result', async () => {
  const call = async function* () {
    yield { bytes: Buffer.alloc(4), last: false };
  };
  const query = { expression: '1', timeMs: 0, samplesMax: 1, templates };
  await expect(callRuleQuery(call, query, systemClock, signal)).rejects.toMatchObject({
    code: 'unavailable',
  });
});

test('a histogram arrives whole from another broker, and templates see its count', async () => {
  const bench = new QueryBench();
  const histogram = histogramOf(-Infinity, 2, 3);
  const timeMs = bench.now * 1_000;
  await submitSamples(bench, [[{ __name__: 'latency', instance: 'a' }, timeMs, histogram]]);
  const thread = bench.thread();
  const run: RunRuleQuery = (query, until) => thread.run('rule', query, until);
  const call = (wire: Buffer, until: AbortSignal) => serveRuleQuery(run, wire, systemClock, until);
  const query = { expression: 'latency', timeMs, samplesMax: 10, templates };
  const { samples, expansions } = await callRuleQuery(call, query, systemClock, signal);
  expect(samples).toMatchObject([{ value: 5, histogram }]);
  expect(expansions.get('Hot')?.get('{{ $value }}')?.outputs).toEqual(['5']);
});
