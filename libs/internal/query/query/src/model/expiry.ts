/**
 * Decides which of a host's reports may have expired. Every kind of query uses this rule.
 *
 * A report keeps the retention that was in force when it was written, and a broker rejects reports that are
 * older than the retention. So a retention `r` that was in force from `a` to `b` has expired the timestamps
 * from `a - r` to the earlier of `b` and `now - r`. An import under that retention has stored still older
 * history only as rollups. A retention that an operator applies replaces `r` from then on.
 */
import type { Missing } from '@ringwatch/replica';
import { describeDuration } from '@ringwatch/kernel';
import { ceilHour, floorHour, ROLLUP_SECONDS } from './hours.ts';

/** A retention that is no longer in force. All fields are milliseconds. */
export interface PastRetention {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly retentionMs: number;
  /** Present if an operator has applied `retentionMs` to data that was written with another retention. */
  readonly replaced?: {
    readonly writtenMs: number;
    /** The data before this time had expired by then, under the retention `expiredByMs`. */
    readonly expiredUntilMs: number;
    readonly expiredByMs: number;
  };
  /** The range that a restore has returned, and the retention that it got. */
  readonly restored?: { readonly startMs: number; readonly endMs: number; readonly keptMs: number };
}

/** Unix seconds: start <= timestamp < end. */
export interface TimeRange {
  readonly start: number;
  readonly end: number;
}

/** A range in which rollups stand in for samples. */
export interface RolledRange extends TimeRange {
  /** A later import may have added the samples, which then win. */
  readonly prefersSamples?: true;
}

export interface ExpiredRange extends RolledRange {
  readonly retentionMs: number;
  /** The range is no gap: it was imported again under a longer retention, or it follows the host's data. */
  readonly isComplete?: true;
  /** Only in the first range: a shortened retention may have removed the rollups before this time. */
  readonly rollupsSince?: number;
}

/** The ranges in which reports may have expired. No report is left in the first range, which starts at 0. */
export type Expiry = readonly [ExpiredRange, ...ExpiredRange[]];

export interface HostRetention {
  readonly firstSeenMs: number;
  readonly retentionMs: number;
  /** Oldest first. */
  readonly past: readonly PastRetention[];
  /** The time of the host's oldest imported sample or rollup. */
  readonly oldestMs?: number | undefined;
  /** When that sample was last imported again. */
  readonly resentMs?: number | undefined;
  /** The time of the host's newest report or sample. */
  readonly newestMs?: number | undefined;
}

export function expiryOf(host: HostRetention, nowMs: number): Expiry {
  const { firstSeenMs, retentionMs, past, oldestMs = Infinity, resentMs = 0, newestMs = Infinity } = host;
  if (past.length === 0) return [{ start: 0, end: (nowMs - retentionMs) / 1_000, retentionMs }];
  const periods = past.filter(({ untilMs }) => untilMs > firstSeenMs);
  periods.push({ sinceMs: periods.at(-1)?.untilMs ?? 0, untilMs: Infinity, retentionMs });
  const longestMs = Math.max(...periods.map((period) => period.retentionMs));
  const imported: ExpiredRange[] = [];
  const shorter: ExpiredRange[] = [];
  for (const period of periods) {
    const range = findExpiredRange(period, firstSeenMs, nowMs);
    if (range.retentionMs >= longestMs) continue;
    const startMs = range.start * 1_000;
    for (const part of splitAtRestore(range, period, nowMs))
      shorter.push(newestMs < part.start * 1_000 ? { ...part, isComplete: true } : part);
    if (range.retentionMs >= retentionMs || oldestMs >= Math.min(firstSeenMs, startMs)) continue;
    const older = { ...range, start: oldestMs / 1_000, end: range.start, prefersSamples: true } as const;
    if (resentMs >= period.untilMs) imported.push({ ...older, isComplete: true });
    else imported.push(...splitAtRestore(older, period, nowMs));
  }
  return [{ start: 0, end: (nowMs - longestMs) / 1_000, retentionMs: longestMs }, ...imported, ...shorter];
}

/** @param sinceMs 0 while rollups have their default retention. */
export function withRollupsSince(expiry: Expiry, sinceMs: number): Expiry {
  if (sinceMs === 0) return expiry;
  const [first, ...rest] = expiry;
  return [{ ...first, rollupsSince: sinceMs / 1_000 }, ...rest];
}

/** An hour from this time on that has no rollup had no data. Unix seconds. */
export function rollupsSince([first]: Expiry, nowMs: number): number {
  return Math.max(first.rollupsSince ?? 0, ceilHour(nowMs / 1_000 - ROLLUP_SECONDS));
}

/** The restored part of an expired range is no gap. */
function splitAtRestore(range: ExpiredRange, { restored }: PastRetention, nowMs: number): ExpiredRange[] {
  if (restored === undefined) return [range];
  const startMs = Math.max(restored.startMs, nowMs - restored.keptMs);
  const { start, end } = intersect(range, { start: startMs / 1_000, end: restored.endMs / 1_000 });
  if (start >= end) return [range];
  const parts: ExpiredRange[] = [
    { ...range, end: start },
    { ...range, start, end, prefersSamples: true, isComplete: true },
    { ...range, start: end },
  ];
  return parts.filter((part) => part.start < part.end);
}

export function findExpiredRange(period: PastRetention, firstSeenMs: number, nowMs: number): ExpiredRange {
  const { sinceMs, untilMs, retentionMs, replaced } = period;
  const start = (Math.max(sinceMs, firstSeenMs) - (replaced?.writtenMs ?? retentionMs)) / 1_000;
  if (replaced !== undefined && replaced.expiredUntilMs > nowMs - retentionMs)
    return {
      start,
      end: Math.min(untilMs, replaced.expiredUntilMs) / 1_000,
      retentionMs: replaced.expiredByMs,
    };
  return { start, end: Math.min(untilMs, nowMs - retentionMs) / 1_000, retentionMs };
}

/** Returns a period after an operator has applied `retentionMs` to its data at `atMs`. */
export function replaceRetention(period: PastRetention, retentionMs: number, atMs: number): PastRetention {
  if (retentionMs === period.retentionMs) return period;
  const { replaced: earlier } = period;
  const latest = {
    writtenMs: earlier?.writtenMs ?? period.retentionMs,
    expiredUntilMs: atMs - period.retentionMs,
    expiredByMs: period.retentionMs,
  };
  const replaced = earlier !== undefined && earlier.expiredUntilMs > latest.expiredUntilMs ? earlier : latest;
  return { ...period, retentionMs, replaced };
}

/** No report has expired from this time on, in Unix seconds. */
export function expiredUntil(expiry: Expiry): number {
  return expiry.reduce((latest, { end }) => Math.max(latest, end), -Infinity);
}

/** The parts of `range` that rollups must serve. @param evictedUntil a full store has no earlier sample. */
export function rolledRanges(expiry: Expiry, evictedUntil: number, range: TimeRange): RolledRange[] {
  return [...expiry, { start: 0, end: evictedUntil }].filter(
    ({ start, end }) => Math.max(start, range.start) < Math.min(end, range.end),
  );
}

/** The whole hours around the rolled ranges of `range` that can have rollups at `nowMs`. */
export function rolledHours(rolled: readonly TimeRange[], range: TimeRange, nowMs: number): TimeRange {
  return {
    start: Math.max(floorHour(range.start), ceilHour(nowMs / 1_000 - ROLLUP_SECONDS)),
    end: ceilHour(Math.min(range.end, Math.max(0, ...rolled.map(({ end }) => end)))),
  };
}

export function intersect(a: TimeRange, b: TimeRange): TimeRange {
  return { start: Math.max(a.start, b.start), end: Math.min(a.end, b.end) };
}

/** The gaps of a query that needs the reports of `range`. */
export function expiredGaps(expiry: Expiry, range: TimeRange): Missing[] {
  return expiry
    .filter(({ isComplete }) => !isComplete)
    .filter(({ start, end }) => Math.max(start, range.start) < Math.min(end, range.end))
    .map(({ start, end, retentionMs }): Missing => {
      const duration = describeDuration(retentionMs);
      if (start === 0)
        return { what: 'history', to: end, why: `reports are kept for ${duration}`, cause: 'expired' };
      const why = `reports have expired under a retention of ${duration}`;
      return { what: 'history', from: start, to: end, why, cause: 'expired' };
    });
}

/** The end of the last hour in which reports may have expired. Only rollups cover the earlier hours. */
export function rollupsUntil(expiry: Expiry): number {
  return ceilHour(expiredUntil(expiry));
}
