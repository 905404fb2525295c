import { signal } from '@preact/signals';
import type { Cluster } from '@ringwatch/contracts';
import type { SourceStatus } from '@ringwatch/live';
import { expect, test } from 'vitest';
import { fleetMetric } from '../fleet/fleet-metrics.ts';
import { FleetStore } from '../fleet/fleet-store.ts';
import { isFailingOver, OutageTracker } from './broker-outage.ts';

const HEALTHY: SourceStatus = { state: 'live', partial: false, missing: [], sinceMs: 0 };
const NO_MAJORITY: SourceStatus = { ...HEALTHY, partial: true, unreachablePartitions: 12 };

/** Returns the statuses of hosts that last reported at 10 s, at 100 s and just now. */
function observe(tracker: OutageTracker, seconds: number, source: SourceStatus, hasFailover = false): string {
  const nowMs = seconds * 1_000;
  const outageSinceMs = tracker.observe(source, hasFailover, nowMs)?.sinceMs;
  const context = { cutOffSinceMs: undefined, heardAtMs: nowMs, outageSinceMs };
  const store = new FleetStore(fleetMetric('load'), () => context, { nowMs: signal(nowMs), isPast: false });
  const host = { id: 'a', labels: {}, intervalMs: 1_000, now: undefined, value: undefined, trail: [] };
  return [10_000, 100_000, nowMs].map((seenAtMs) => store.statusOf({ ...host, seenAtMs }, nowMs)).join(' ');
}

test('hosts that fall silent in an outage are unknown until their agents have had time to reconnect', () => {
  const tracker = new OutageTracker();
  expect(observe(tracker, 101, HEALTHY)).toBe('offline online online');
  expect(observe(tracker, 105, NO_MAJORITY)).toBe('offline unknown online');
  expect(observe(tracker, 900, NO_MAJORITY)).toBe('offline unknown online');
  expect(observe(tracker, 910, HEALTHY)).toBe('offline unknown online');
  expect(observe(tracker, 915, HEALTHY)).toBe('offline offline online');
});

test('a page that opens during an outage blames no host', () => {
  expect(observe(new OutageTracker(), 900, NO_MAJORITY)).toBe('unknown unknown online');
});

test('silent hosts are unknown during a failover', () => {
  const tracker = new OutageTracker();
  observe(tracker, 101, HEALTHY);
  expect(observe(tracker, 104, HEALTHY, true)).toBe('offline unknown online');
  expect(observe(tracker, 116, HEALTHY)).toBe('offline offline online');
});

test.each([
  [500, 'a', false],
  [4_000, 'a', true],
  [60_000, 'a', false],
  [60_000, undefined, true],
])('a broker that is silent for %d ms, with the leader %s, is a failover: %s', (silentMs, leader, is) => {
  expect(isFailingOver({ members: [{ silentMs }], partitions: [{ leader }] } as unknown as Cluster)).toBe(is);
});
