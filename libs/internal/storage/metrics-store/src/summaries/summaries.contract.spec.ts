/** Tests summaries against each store that supports them. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { MetricSelection } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { caseCount } from '../../../../../../tools/services/seeds.mjs';
import { EmbeddedStore, RedisHistory, type MetricsStore, type Summaries } from '../index.ts';
import { Keyspace, type KeyProfile } from '@ringwatch/redis-keyspace';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { testServer } from '../../../../../../tools/services/index.mjs';
import { checkSummaries } from './summaries-model.suite.ts';

const SEEDS = caseCount(3);
const ALL = new MetricSelection([]);
const DAY_MS = 86_400_000;
const server = testServer('redis');

type Summarised = MetricsStore & { summariesOf(partition: number, log: string): Summaries };

function describeSummaries(name: string, open: () => Promise<Summarised>): void {
  describe(`summaries: ${name}`, () => {
    let store: Summarised;
    beforeAll(async () => {
      store = await open();
      await vi.waitFor(() => store.identity(), { timeout: 5_000 });
    });
    afterAll(() => store.close());

    test('cover every acknowledged report', async () => {
      const { values } = store.summariesOf(0, 'log').options;
      for (let seed = 0; seed < SEEDS; seed++) {
        const options = { values, store, clock: systemClock, random: new SeededRandom(seed) };
        const checked = checkSummaries({ ...options, partition: seed, prefix: `s${seed}` });
        await expect(checked).resolves.toBeUndefined();
      }
    }, 60_000);

    test('deleting a host deletes its hourly rollups', async () => {
      const hour = Math.floor(Date.now() / 3_600_000 - 2) * 3_600;
      const windows = Array.from({ length: 6 }, (_, i) => hour + i * 600);
      const hostIds = ['gone', 'here'];
      const reports = hostIds.map((hostId) => reportOf(hostId, hour + 1, { load1: 1 }));
      await store.write(reports, { retentionMs: DAY_MS });
      const summaries = store.summariesOf(9, 'log');
      const made = { hostIds: () => hostIds, index: 1, lifetimeMs: DAY_MS };
      for (const window of windows) expect(await summaries.make({ ...made, window })).toBe(true);
      expect(await summaries.makeHour({ ...made, hour, isKnown: () => true })).toBe(true);
      const hoursOf = async (hostId: string): Promise<number[]> =>
        (await summaries.hours(hostId, hour, hour + 3_600, ALL)).map(({ start }) => start);
      expect(await hoursOf('gone')).toEqual([hour]);
      await store.forget(['gone']);
      expect([await hoursOf('gone'), await hoursOf('here')]).toEqual([[], [hour]]);
    });
  });
}

describeSummaries('embedded', async () =>
  EmbeddedStore.open({ folder: await mkdtemp(join(tmpdir(), 'ringwatch-summaries-')) }),
);

describe.runIf(server.available)('redis', () => {
  const open = async (profile: KeyProfile): Promise<RedisHistory> => {
    const keyspace = new Keyspace({ profile, prefix: `summaries-${process.pid}-${profile}` });
    return RedisHistory.open({ url: server.available ? server.url : '', keyspace });
  };
  describeSummaries('redis', () => open('bare'));
  describeSummaries('redis, keys tagged for a cluster', () => open('tagged'));
});
