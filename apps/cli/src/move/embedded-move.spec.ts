import type { BrokerApi } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { EmbeddedMove } from './embedded-move.ts';

const OPTIONS = { rate: 1e9, ignoredChecks: [], acceptsLoss: false };

/** One broker per element of `problems`. Each needs one step, which adds `stepBytes` to Redis. */
function createCluster(
  problems: readonly (string | undefined)[],
  { bytes = 10, stepBytes = 0, gaps = [{}] } = {},
) {
  const state = { store: 'embedded', steps: 0 };
  const primary = { usedBytes: 0, limitBytes: 1_000, evictionPolicy: 'noeviction', hasAof: true };
  const bodies: unknown[] = [];
  const status = async () => state;
  const members = problems.map((problem, i) => {
    const replica = {
      partition: 0,
      hosts: 1,
      remainingHosts: 0,
      bytes: { main: bytes },
      isVerified: false,
      problem,
      ...gaps[i],
    };
    const request = async (method: string, path: string, body?: { value: unknown }) => {
      if (method === 'GET')
        return {
          partitionCount: 1,
          replicas: [replica],
          destinations: [{ cluster: 'main', primaries: [primary] }],
        };
      if (body !== undefined) bodies.push(body.value);
      if (path.includes('cut-over')) state.store = 'redis';
      if (!path.includes('steps')) return undefined;
      replica.isVerified = true;
      primary.usedBytes += stepBytes;
      state.steps++;
      return { reports: 1, samples: 0, rollupDays: 0, work: 1 };
    };
    return { request, status };
  });
  const broker = {
    status,
    cluster: async () => ({ members }),
    member: (member: unknown) => member,
    reach: (member: unknown) => member,
  };
  return { state, bodies, broker: broker as unknown as BrokerApi };
}

test('every replica is copied, and one intact replica suffices', async () => {
  const { broker, state } = createCluster(['corrupt', undefined, 'corrupt']);
  await new EmbeddedMove(broker, OPTIONS).run();
  expect(state).toEqual({ store: 'redis', steps: 3 });
});

test('a partition without an intact replica needs --accept-loss', async () => {
  const { broker, state } = createCluster(['corrupt', 'corrupt']);
  await expect(new EmbeddedMove(broker, OPTIONS).run()).rejects.toThrow('partition 0: corrupt');
  expect(state.store).toBe('embedded');
  await new EmbeddedMove(broker, { ...OPTIONS, acceptsLoss: true }).run();
  expect(state.store).toBe('redis');
});

test.each([
  ['before the copy', { bytes: 400 }, 0],
  ['during the copy', { stepBytes: 950 }, 1],
])('a lack of memory stops the move %s', async (_, sizes, steps) => {
  const { broker, state } = createCluster([undefined, undefined], sizes);
  await expect(new EmbeddedMove(broker, OPTIONS).run()).rejects.toThrow('raise maxmemory');
  expect(state).toEqual({ store: 'embedded', steps });
});

test.each([
  [[{ lostUntil: 9 }, {}], []],
  [[{ lostUntil: 9 }, { lostUntil: 5 }], [{ partition: 0, lostUntil: 5 }]],
  [[{ keptSince: 9 }, { lostUntil: 5 }], [{ partition: 0, keptSince: 5 }]],
])('Redis keeps the part of the gaps %j that every replica has', async (gaps, common) => {
  const { broker, bodies } = createCluster([undefined, undefined], { gaps });
  await new EmbeddedMove(broker, OPTIONS).run();
  expect(bodies).toEqual([{ gaps: common }]);
});
