import { expect, test } from 'vitest';
import { runScript } from './run-script.ts';

const LOAD = `load 1m
  load{host="a"} 1+1x9
  load{host="b"} 10 _ 30 stale
  latency {{count:1 buckets:[1]}}x3
`;
const statusOf = async (script: string) =>
  (await runScript(LOAD + script)).map(({ status }) => status).join();

test.each([
  ['passed', 'eval instant at 2m sum(load)\n {} 33'],
  ['passed', 'eval range from 0 to 3m step 1m load{host="b"}\n load{host="b"} 10 10 30 _'],
  ['failed', 'eval instant at 2m sum(load)\n {} 33.001'],
  ['failed', 'eval instant at 2m sum(load)\n {a="b"} 33'],
  ['failed', 'eval instant at 2m sum(load)'],
  ['failed', 'eval instant at 2m sum(load)\n expect fail'],
  ['failed', 'eval instant at 2m sum(load)\n expect warn\n {} 33'],
  ['failed', 'eval instant at 2m quantile(2, load)\n expect no_warn\n {} +Inf'],
  ['failed', 'eval instant at 2m sort_desc(load)\n expect ordered\n load{host="a"} 3\n load{host="b"} 30'],
  ['failed', 'eval instant at 2m no_such_function(load)'],
  ['passed', 'eval instant at 2m latency\n latency {{count:1 buckets:[1 0]}}'],
  ['failed', 'eval instant at 2m latency\n latency 1'],
  ['failed', 'eval instant at 2m latency\n latency {{count:1 offset:1 buckets:[1]}}'],
  ['failed', 'eval instant at 2m latency\n latency {{count:1 sum:1 buckets:[1]}}'],
  ['failed', 'eval instant at 2m latency\n latency {{count:1 buckets:[1] counter_reset_hint:gauge}}'],
  ['skipped', 'eval instant at 2m limitk(1, load)\n load{host="a"} 3'],
])('the runner reports %s for %j', async (status, script) => {
  expect(await statusOf(script)).toBe(status);
});
