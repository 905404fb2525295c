import { encodeBlock, packValues, schemaOf } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { reportsEntry } from './entry.ts';
import { statusOf, type HostRecord, type HostStatus } from './host.ts';
import { PartitionState } from './partition-state.ts';

const NOW = 1_700_000_000;
const HOUR = 3_600;

/** Seconds relative to NOW. */
type Arrival = readonly [arrived: number, timestamp: number];

/** Returns the status, at NOW, of a host that states an interval of 10 s. */
function statusAfter(arrivals: readonly Arrival[]): HostStatus {
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  const common = { hostId: 'a', intervalMs: 10_000, labels: undefined, schema: schemaOf(['load1']) };
  for (const [i, [arrived, timestamp]] of arrivals.entries()) {
    const report = { ...common, timestamp: NOW + timestamp, values: packValues([1]), late: false };
    state.apply(i + 1, reportsEntry(encodeBlock([report]), (NOW + arrived) * 1_000));
  }
  return statusOf(state.hosts.get('a') as HostRecord, NOW * 1_000);
}

/** Three reports, `every` seconds apart, that arrive `pace` seconds apart. The last arrives at `until`. */
function series(lag: number, every: number, pace: number, until = 0): Arrival[] {
  return [-2, -1, 0].map((i) => [until + i * pace, until - lag + i * every]);
}

test.each<[string, Arrival[], HostStatus]>([
  ['one imported report of 20 hours ago', [[0, -20 * HOUR]], 'offline'],
  ['one imported report of 5 minutes ago', [[0, -300]], 'offline'],
  ['an import in several requests', series(20 * HOUR, 10, 0.1), 'offline'],
  ['an import in reverse order', series(20 * HOUR, -10, 10), 'offline'],
  ['an import after it stopped', [[-HOUR, -HOUR], ...series(20 * HOUR, 10, 0.1)], 'offline'],
  ['an import while it reports', [[-5, -5], ...series(20 * HOUR, 10, 0.1)], 'online'],
  ['one report that was delayed by 40 s', [[0, -40]], 'online'],
  ['a clock that is hours behind', series(3 * HOUR, 10, 10), 'online'],
  ['a clock that was set back by hours', [[-30, -30], ...series(3 * HOUR, 10, 10)], 'online'],
  ['a clock that is behind, and that missed a report', series(3 * HOUR, 10, 10, -20), 'late'],
  ['a clock that is ahead, and that stopped', series(-600, 10, 10, -30), 'offline'],
])('the status of a host with %s', (_title, arrivals, status) => {
  expect(statusAfter(arrivals)).toBe(status);
});
