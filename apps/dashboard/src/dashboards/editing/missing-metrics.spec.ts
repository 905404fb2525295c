import { expect, test } from 'vitest';
import { listMissingMetrics } from './missing-metrics.ts';

test.each([
  ['instance:cpu:rate5m{job="$job"} / on (instance) up', ['instance:cpu:rate5m']],
  ['sum by ($label) (rate(a_total[$__rate_interval] offset ${shift})) + a_total', ['a_total']],
  ['topk($count, max_over_time(b[${range}s:[[step]]]))', ['b']],
  ['${prefix}_requests + up', []],
  ['$operation by (job) (up)', []],
])('%s lacks %j', (expr, missing) => {
  const panel = { type: 'stat' as const, x: 0, y: 0, w: 1, h: 1, queries: [{ expr }] };
  expect(listMissingMetrics({ title: 'A', rows: [{ panels: [panel] }] }, new Set(['up']))).toEqual(missing);
});
