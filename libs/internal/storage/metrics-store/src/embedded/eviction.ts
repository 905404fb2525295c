/** Frees space in the embedded store: expired pages, and above its size limit the oldest chunks and pages. */
import { GuardedClock, isPlausibleDate, wallMsOf, type Clock } from '@ringwatch/kernel';
import type { RetentionState } from './retention-state.ts';
import type { StoreParts } from './store-parts.ts';
import type { WindowTables } from './window-tables.ts';

type EvictionParts = Pick<StoreParts, 'database' | 'retention'>;

const HOLD_MS = 300_000;
/** A sender's distance from the clock: the ceiling of `futureMaxMs`, and the default `pastMaxMs`. */
const SENDER_SKEW_MS = 86_400_000;

/** Delays the removal of samples that expired while the broker was down, so that they still get rollups. */
export function holdExpiredSamples({ database, retention }: EvictionParts): void {
  retention.samplesHeldUntilMs = database.clock.monotonicMs() + HOLD_MS;
}

/** Removes some expired pages of samples or rollups. Returns false if there were none. */
export async function sweepPages(tables: WindowTables, retention: RetentionState): Promise<boolean> {
  const isHeld = tables.clock.monotonicMs() < retention.samplesHeldUntilMs;
  if (!isHeld && (await tables.samples.sweep())) return true;
  return tables.rollupDays.sweep();
}

/** Drops a part of the oldest window. Returns false if the store fits, or that window is still open. */
export async function evictOldest({ database, tables, retention }: StoreParts): Promise<boolean> {
  const { chunks, pages, clock, windowSeconds } = tables;
  const { bytesMax } = retention;
  if (retention.historyBytes <= bytesMax) return false;
  const keptSince = await database.transactions.run((isOver) => {
    const end = tables.oldestWindow + windowSeconds;
    if (retention.historyBytes <= bytesMax || end * 1_000 > wallMsOf(clock)) return undefined;
    chunks.dropBefore(end, isOver);
    pages.dropBefore(end, isOver);
    // A late write may have recreated a window that was already dropped.
    const since = Math.max(end, retention.keptSince);
    retention.putKeptSince(since);
    return since;
  });
  if (keptSince === undefined) return false;
  announceEviction({ database, retention }, keptSince);
  return true;
}

/** Makes queries report the history before `end` (Unix seconds) as evicted. Call it before deleting that. */
export async function recordEviction({ database, retention }: EvictionParts, end: number): Promise<void> {
  const keptSince = Math.max(end, retention.keptSince);
  if (keptSince > retention.keptSince) {
    await database.transactions.run(() => retention.putKeptSince(keptSince));
    await database.sync();
  }
  announceEviction({ database, retention }, keptSince);
}

/** Ends the evicted range at the present, after history was evicted while the clock was ahead. */
export async function clampEviction({ database, retention }: EvictionParts): Promise<void> {
  const now = Math.floor(wallMsOf(database.clock) / 1_000);
  if (retention.keptSince * 1_000 <= misdatedFromMs(database.clock)) return;
  await database.transactions.run(() => retention.putKeptSince(now));
  retention.keptSince = now;
}

/** Returns the time after which stored data stems from a clock that has since been corrected, or Infinity. */
export function misdatedFromMs(clock: Clock): number {
  if (!(clock instanceof GuardedClock) || !isPlausibleDate(wallMsOf(clock))) return Infinity;
  return Math.max(clock.futureFromMs - SENDER_SKEW_MS, wallMsOf(clock) + SENDER_SKEW_MS);
}

function announceEviction({ database, retention }: EvictionParts, keptSince: number): void {
  if (keptSince > retention.keptSince)
    database.logger.warn({ keptSince }, 'the embedded store is full; dropping its oldest reports');
  retention.keptSince = keptSince;
  retention.evictedAtMs = database.clock.nowMs();
}
