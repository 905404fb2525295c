import type { RunRuleQuery } from '@ringwatch/alerting';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { QueryBench, reportOf } from '../../query-bench.suite.ts';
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
