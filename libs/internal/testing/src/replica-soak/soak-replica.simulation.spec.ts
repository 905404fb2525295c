import { expect, test } from 'vitest';
import { IS_FULL } from '../../../../../tools/services/seeds.mjs';
import { soakReplica } from './soak-replica.ts';

const HOUR_MS = 3_600_000;

test('a partition keeps its data across stops and kills, seed 1', async () => {
  const durationMs = (IS_FULL ? 7 : 5) * HOUR_MS;
  const { violation, counters } = await soakReplica({ seed: 1, durationMs, starts: 14 });
  expect(violation).toBeUndefined();
  const { stops = 0, kills = 0, duplicate, conflict, late, hostQuota, schemaQuota, deletedHosts } = counters;
  expect(stops + kills).toBeGreaterThanOrEqual(10);
  for (const count of [duplicate, conflict, late, hostQuota, schemaQuota, deletedHosts])
    expect(count).toBeGreaterThan(0);
});

test('a seed gives the same run', { tags: ['full'] }, async () => {
  const options = { seed: 7, durationMs: HOUR_MS, starts: 6 };
  const once = await soakReplica(options);
  expect(await soakReplica(options)).toEqual(once);
});
