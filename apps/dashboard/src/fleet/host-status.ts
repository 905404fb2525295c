import { formatValue, type Unit } from '../format/units.ts';

/** Host statuses, worst first. */
export const HOST_STATUSES = ['offline', 'late', 'unknown', 'online'] as const;

/**
 * A host's status by missed intervals, using the same rule as the brokers. It is `unknown` while the page is
 * disconnected or the brokers have an outage, because neither says anything about the hosts.
 */
export type HostStatus = (typeof HOST_STATUSES)[number];

/** The interval assumed for a host that does not state one, as in the brokers. */
export const UNSTATED_INTERVAL_MS = 60_000;

const LATE_AFTER_INTERVALS = 1.5;
const OFFLINE_AFTER_INTERVALS = 3;

/** Returns the status of a host that has been silent for this many intervals. */
export function statusAfter(intervals: number): HostStatus {
  if (intervals >= OFFLINE_AFTER_INTERVALS) return 'offline';
  return intervals > LATE_AFTER_INTERVALS ? 'late' : 'online';
}

/** Formats a host's newest value. The value of an offline host is marked as past. */
export function formatReading(value: number | undefined, unit: Unit, status: HostStatus): string {
  const text = formatValue(value, unit);
  return value !== undefined && status === 'offline' ? `was ${text}` : text;
}
