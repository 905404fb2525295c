import { HostScope } from '@ringwatch/access';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { countLive, ReporterLimits, type Reporter } from './reporter-limits.ts';

const HOUR_MS = 3_600_000;

const reporter = (limits: Reporter['limits'], id = '3f9a0c2e71d4'): Reporter => ({
  id,
  name: 'sender',
  scope: HostScope.ALL,
  limits,
});

function opened(brokers = 1) {
  const clock = new FakeClock();
  return { clock, limits: new ReporterLimits({ clock, brokers: () => brokers }) };
}

test('a client can create hosts up to its hourly quota, and each host counts once', async () => {
  const { clock, limits } = opened();
  const client = reporter({ newHostsPerHour: 4 });
  const begin = (...hostIds: string[]) =>
    hostIds.map((hostId) => limits.newHostFault(client, hostId)?.reason);
  // The quota includes 25 % headroom for uneven load balancing.
  expect(begin('a', 'b', 'a', 'c', 'd', 'e')).toEqual(Array(6).fill(undefined));
  await clock.advance(HOUR_MS / 4);
  expect(limits.newHostFault(client, 'f')).toMatchObject({
    code: 'resource_exhausted',
    reason: 'new_hosts_quota',
    retryAfterMs: 60_000,
  });
  expect(begin('a')).toEqual([undefined]);
  expect(limits.newHostFault(reporter({ newHostsPerHour: 4 }, 'other'), 'f')).toBeUndefined();
  await clock.advance((HOUR_MS * 3) / 4);
  expect(begin('f')).toEqual([undefined]);
});

test('usage is reported only for clients that have limits', async () => {
  const { clock, limits } = opened(2);
  const client = reporter({ reportsPerSecond: 100, samplesPerSecond: 5_000, newHostsPerHour: 10 });
  limits.newHostFault(client, 'a');
  for (let second = 0; second < 60; second++) {
    limits.take(client, { reports: 50, samples: () => 500 }, 0);
    limits.take(reporter({}, 'free'), { reports: 50, samples: () => 500 }, 0);
    await clock.advance(1_000);
  }
  const known = { client: client.id, name: 'sender' };
  expect(limits.uses()).toEqual([
    { ...known, limit: 'reportsPerSecond', used: expect.closeTo(47.5, 0), max: 100 },
    { ...known, limit: 'samplesPerSecond', used: expect.closeTo(475, -1), max: 5_000 },
    { ...known, limit: 'newHostsPerHour', used: 1, max: 10 },
  ]);
});

test('changed limits apply immediately', async () => {
  const { limits } = opened();
  const amounts = { reports: 1_000, samples: () => 0 };
  expect(limits.take(reporter({ reportsPerSecond: 100 }), amounts, 0)).toBe(0);
  expect(limits.take(reporter({ reportsPerSecond: 100 }), amounts, 0)).toBeGreaterThan(0);
  expect(limits.take(reporter({ reportsPerSecond: 9_999 }), amounts, 0)).toBe(0);
  expect(limits.uses()).toMatchObject([{ max: 9_999 }]);
});

test('a broker that is down has no share of a limit', () => {
  expect(countLive(['down', 'active', 'down', 'leaving'].map((state) => ({ state })))).toBe(2);
});

test('usage is kept for 10,000 clients, and an active client keeps its debt', () => {
  const { limits } = opened();
  const take = (id: string): number =>
    limits.take(reporter({ reportsPerSecond: 100 }, id), { reports: 1_000, samples: () => 0 }, 0);
  take('active');
  for (let i = 0; i < 10_100; i++) {
    take(`idle-${i}`);
    expect(take('active')).toBeGreaterThan(0);
  }
  expect(limits.uses()).toHaveLength(10_000);
});
