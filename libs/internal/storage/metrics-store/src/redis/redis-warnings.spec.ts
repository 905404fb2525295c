import { readServerInfo } from '@ringwatch/redis-client';
import { expect, test } from 'vitest';
import { listRedisWarnings } from './redis-warnings.ts';

const FIT = ['used_memory:100', 'maxmemory:1000', 'maxmemory_policy:noeviction', 'aof_enabled:1'];

async function warn(lines: string[], forecast: { used?: number; daysLeft?: number } = {}) {
  const servers = [await readServerInfo({ call: async () => lines.join('\r\n') })];
  const forecasts = [{ cluster: 'main', used: 0.1, needed: 1, ...forecast }];
  return listRedisWarnings([{ cluster: 'main', servers }], forecasts);
}

test('a fit Redis has no warning, also if only replicas protect it', async () => {
  expect(await warn(FIT)).toEqual([]);
  expect(await warn([...FIT, 'aof_enabled:0', 'connected_slaves:1'])).toEqual([]);
});

test.each([
  [[...FIT, 'aof_enabled:0'], {}, /appendonly yes.*not sealed/],
  [[...FIT, 'aof_last_write_status:err'], {}, /cannot write its files.*not sealed/],
  [[...FIT, 'maxmemory_policy:allkeys-lru'], {}, /noeviction.*not sealed/],
  [[...FIT, 'used_memory:850'], { used: 0.85 }, /85% of its memory; raise.*not sealed/],
  [FIT, { daysLeft: 4.2 }, /full in about 5 day.*retention apply$/],
  [[], {}, /INFO does not report.*not sealed/],
])('%j with %j is named', async (lines, forecast, pattern) => {
  expect(await warn(lines, forecast)).toEqual([expect.stringMatching(pattern)]);
});
