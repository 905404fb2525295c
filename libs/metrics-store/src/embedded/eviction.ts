/** Frees space in the embedded store: expired pages, and above its size limit the oldest chunks and pages. */
import type { Clock } from '@ringwatch/kernel';
import { GuardedClock, isPlausibleDate, wallMsOf } from '@ringwatch/kernel/internal/guarded-clock';
import type { EmbeddedTables } from './embedded-tables.ts';

const HOLD_MS = 300_000;
/** A sender's distance from the clock: the ceiling of `futureMaxMs`, and the default `pastMaxMs`. */
const SENDER_SKEW_MS = 86_400_000;

/** Delays the removal of samples that expired while the broker was down, so that they still get rollups. */
export function holdExpiredSamples(tables: EmbeddedTables): void {
  tables.samplesHeldUntilMs = tables.clock.monotonicMs() + HOLD_MS;
}

/** Removes some expired pages of samples or rollups. Returns false if there were none. */
export async function sweepPages(tables: EmbeddedTables): Promise<boolean> {
  const isHeld = tables.clock.monotonicMs() < tables.samplesHeldUntilMs;
  if (!isHeld && (await tables.samples.sweep())) return true;
  return tables.rollupDays.sweep();
}

/** Drops a part of the oldest window. Returns false if the store fits, or that window is still open. */
export async function evictOldest(tables: EmbeddedTables): Promise<boolean> {
  const { chunks, pages, clock, windowSeconds, bytesMax } = tables;
  if (tables.historyBytes <= bytesMax) return false;
  const keptSince = await tables.transactions.run((isOver) => {
    const end = tables.oldestWindow + windowSeconds;
    if (tables.historyBytes <= bytesMax || end * 1_000 > wallMsOf(clock)) return undefined;
    chunks.dropBefore(end, isOver);
    pages.dropBefore(end, isOver);
    // A late write may have recreated a window that was already dropped.
    const since = Math.max(end, tables.keptSince);
    tables.putKeptSince(since);
    return since;
  });
  if (keptSince === undefined) return false;
  announceEviction(tables, keptSince);
  return true;
}

/** Makes queries report the history before `end` (Unix seconds) as evicted. Call it before deleting that. */
export async function recordEviction(tables: EmbeddedTables, end: number): Promise<void> {
  const keptSince = Math.max(end, tables.keptSince);
  if (keptSince > tables.keptSince) {
    await tables.transactions.run(() => tables.putKeptSince(keptSince));
    await tables.sync();
  }
  announceEviction(tables, keptSince);
}

/** Ends the evicted range at the present, after history was evicted while the clock was ahead. */
export async function clampEviction(tables: EmbeddedTables): Promise<void> {
  const now = Math.floor(wallMsOf(tables.clock) / 1_000);
  if (tables.keptSince * 1_000 <= misdatedFromMs(tables.clock)) return;
  await tables.transactions.run(() => tables.putKeptSince(now));
  tables.keptSince = now;
}

/** Returns the time after which stored data stems from a clock that has since been corrected, or Infinity. */
export function misdatedFromMs(clock: Clock): number {
  if (!(clock instanceof GuardedClock) || !isPlausibleDate(wallMsOf(clock))) return Infinity;
  return Math.max(clock.futureFromMs - SENDER_SKEW_MS, wallMsOf(clock) + SENDER_SKEW_MS);
}

function announceEviction(tables: EmbeddedTables, keptSince: number): void {
  if (keptSince > tables.keptSince)
    tables.logger.warn({ keptSince }, 'the embedded store is full; dropping its oldest reports');
  tables.keptSince = keptSince;
  tables.evictedAtMs = tables.clock.nowMs();
}
