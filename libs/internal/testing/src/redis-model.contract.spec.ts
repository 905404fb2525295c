/**
 * Checks that the simulated store of `replica:simulate` matches the Redis scripts for any order of calls,
 * including late calls from a deposed leader.
 */
import { sameReport } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { RedisHistory, RedisStore } from '@ringwatch/metrics-store';
import { Keyspace } from '@ringwatch/redis-keyspace';
import * as fc from 'fast-check';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { caseCount } from '../../../../tools/services/seeds.mjs';
import { VirtualTime } from './raft-simulation/virtual-time.ts';
import { SimulatedStore } from './replica-simulation/simulated-target.ts';
import { testServer } from '../../../../tools/services/index.mjs';

const RUNS = caseCount(150);
const RETENTION_MS = 900_000;
const NOW = 1_700_000_000;
const HOSTS = ['a', 'b'];

const position = fc.record({
  log: fc.constant('log'),
  index: fc.integer({ min: 1, max: 9 }),
});
const write = fc.record({
  kind: fc.constant('write' as const),
  reports: fc.array(fc.record({ host: fc.constantFrom(...HOSTS), at: fc.nat(4), x: fc.nat(1) }), {
    minLength: 1,
    maxLength: 4,
  }),
  logged: position,
});
const forget = fc.record({
  kind: fc.constant('forget' as const),
  hostIds: fc.subarray(HOSTS, { minLength: 1 }),
  deleted: position,
});

const deleteSeries = fc.record({
  kind: fc.constant('deleteSeries' as const),
  tombstone: fc.record(
    {
      hostIds: fc.subarray(HOSTS, { minLength: 1 }),
      origin: fc.constant('reported' as const),
      selectors: fc.constant([[{ name: '__name__', type: '=' as const, value: 'x' }]]),
      startMs: fc.nat(4).map((at) => (NOW + at) * 1_000),
    },
    { requiredKeys: ['hostIds', 'origin', 'startMs'] },
  ),
  logged: position,
});

function toFenced(error: Error) {
  if (!error.message.includes('FENCED')) throw error;
  return 'fenced';
}

const server = testServer('redis');
const url = server.available ? server.url : '';

describe.runIf(server.available)('the simulated store and Redis', () => {
  const prefix = `model-${process.pid}`;
  const redis = new Redis(url, { lazyConnect: true });
  const options = { url: url || 'redis://none', keyspace: new Keyspace({ prefix }) };
  const raw = new RedisStore(options);
  const packed = RedisHistory.open(options);
  beforeAll(() => vi.waitFor(() => Promise.all([raw.identity(), packed.identity()])));
  afterAll(async () => {
    await Promise.all([raw.close(), packed.close()]);
    redis.disconnect();
  });

  test.each(['raw', 'packed'])('return and store the same data: %s', { timeout: 60_000 }, async (layout) => {
    const store = layout === 'raw' ? raw : packed;
    const alike = fc.property(
      fc.array(fc.oneof({ weight: 3, arbitrary: write }, forget, deleteSeries)),
      async (calls) => {
        await redis.del('none', ...(await redis.keys(`${prefix}:*`)));
        const time = new VirtualTime();
        const clock = {
          nowMs: () => NOW * 1_000 + time.nowMs,
          monotonicMs: () => time.nowMs,
          after: (delayMs: number, fire: () => void) => time.after(delayMs, fire),
        };
        const model = new SimulatedStore(time, { next: () => 0.5 });
        const simulated =
          layout === 'raw'
            ? model.target('store', 'shared', () => false)
            : model.packedTarget('store', clock, 1_000_000, () => false);
        const settle = async <T>(answer: Promise<T>): Promise<T> => {
          const state = { isOver: false };
          const end = (): void => void (state.isOver = true);
          answer.then(end, end);
          for (; !state.isOver; await new Promise(setImmediate)) while (time.step(Number.POSITIVE_INFINITY));
          return answer;
        };
        for (const call of calls) {
          if (call.kind === 'forget') {
            await settle(simulated.forget(call.hostIds, call.deleted, await settle(simulated.identity())));
            await store.forget(call.hostIds, call.deleted);
            continue;
          }
          const options = { retentionMs: () => RETENTION_MS, nowMs: NOW * 1_000, logged: call.logged };
          if (call.kind === 'deleteSeries') {
            await settle(simulated.deleteSeries([call.tombstone], options));
            await store.deleteSeries({ tombstones: [call.tombstone], options, invalidate: async () => {} });
            continue;
          }
          for (const hostId of HOSTS) {
            // A fenced host fails the whole write, and leaves the outcome for other hosts open.
            const own = call.reports.filter(({ host }) => host === hostId);
            const reports = own.map(({ at, x }) => reportOf(hostId, NOW + at, { x }));
            const expected = await settle(simulated.write(reports, options)).catch(toFenced);
            expect(await store.write(reports, options).catch(toFenced)).toEqual(expected);
          }
        }
        for (const host of HOSTS) {
          const [expected, found] = [
            (await settle(simulated.range(host, 0, NOW * 2, 100))).reports,
            (await store.range(host, 0, NOW * 2, 100)).reports,
          ];
          expect(found).toHaveLength(expected.length);
          expect(found.every((report, i) => sameReport(report, expected[i]!))).toBe(true);
        }
      },
    );
    await fc.assert(alike, { numRuns: RUNS });
  });
});
