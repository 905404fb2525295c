/**
 * Decides which of a host's reports may have expired. Every kind of query uses this rule.
 *
 * A report keeps the retention that was in force when it was written, and a broker rejects reports that are
 * older than the retention. So a retention `r` that was in force from `a` to `b` has expired the timestamps
 * from `a - r` to the earlier of `b` and `now - r`.
 */
import type { Missing } from '@ringwatch/replica';
import { ceilHour } from './hours.ts';

/** A retention that is no longer in force. All fields are milliseconds. */
export interface PastRetention {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly retentionMs: number;
}

/** Unix seconds: start <= timestamp < end. */
export interface TimeRange {
  readonly start: number;
  readonly end: number;
}

export interface ExpiredRange extends TimeRange {
  readonly retentionMs: number;
}

/** The ranges in which reports may have expired. No report is left in the first range, which starts at 0. */
export type Expiry = readonly [ExpiredRange, ...ExpiredRange[]];

export interface HostRetention {
  readonly firstSeenMs: number;
  readonly retentionMs: number;
  /** Oldest first. */
  readonly past: readonly PastRetention[];
}

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

export function expiryOf({ firstSeenMs, retentionMs, past }: HostRetention, nowMs: number): Expiry {
  const periods = past.filter(({ untilMs }) => untilMs > firstSeenMs);
  periods.push({ sinceMs: periods.at(-1)?.untilMs ?? 0, untilMs: Infinity, retentionMs });
  const longestMs = Math.max(...periods.map((period) => period.retentionMs));
  const shorter = periods
    .filter((period) => period.retentionMs < longestMs)
    .map((period) => ({
      start: (Math.max(period.sinceMs, firstSeenMs) - period.retentionMs) / 1_000,
      end: Math.min(period.untilMs, nowMs - period.retentionMs) / 1_000,
      retentionMs: period.retentionMs,
    }));
  return [{ start: 0, end: (nowMs - longestMs) / 1_000, retentionMs: longestMs }, ...shorter];
}

/** No report has expired from this time on, in Unix seconds. */
export function expiredUntil(expiry: Expiry): number {
  return Math.max(...expiry.map(({ end }) => end));
}

/** The gaps of a query that needs the reports of `range`. */
export function expiredGaps(expiry: Expiry, range: TimeRange): Missing[] {
  return expiry
    .filter(({ start, end }) => Math.max(start, range.start) < Math.min(end, range.end))
    .map(({ start, end, retentionMs }): Missing => {
      const duration = durationText(retentionMs);
      if (start === 0)
        return { what: 'history', to: end, why: `reports are kept for ${duration}`, cause: 'expired' };
      const why = `reports have expired under a retention of ${duration}`;
      return { what: 'history', from: start, to: end, why, cause: 'expired' };
    });
}

function durationText(durationMs: number): string {
  const [unit, unitMs] = UNITS.find(([, length]) => durationMs >= length) ?? UNITS[3];
  const count = Number((durationMs / unitMs).toFixed(2));
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}

/** The end of the last hour in which reports may have expired. Only rollups cover the earlier hours. */
export function rollupsUntil(expiry: Expiry): number {
  return ceilHour(expiredUntil(expiry));
}
