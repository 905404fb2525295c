/** Keeps the embedded store within its size limit. Chunks and pages are dropped together, oldest first. */
import type { EmbeddedTables } from './embedded-tables.ts';

/** Drops a part of the oldest window. Returns false if the store fits, or that window is still open. */
export async function evictOldest(tables: EmbeddedTables): Promise<boolean> {
  const { chunks, pages, clock, logger, windowSeconds, bytesMax } = tables;
  if (tables.historyBytes <= bytesMax) return false;
  const keptSince = await tables.transactions.run((isOver) => {
    const end = Math.min(chunks.oldestWindow ?? Infinity, pages.oldestWindow ?? Infinity) + windowSeconds;
    if (tables.historyBytes <= bytesMax || end * 1_000 > clock.nowMs()) return undefined;
    chunks.dropBefore(end, isOver);
    pages.dropBefore(end, isOver);
    // A late write may have recreated a window that was already dropped.
    const since = Math.max(end, tables.keptSince);
    tables.putKeptSince(since);
    return since;
  });
  if (keptSince === undefined) return false;
  if (keptSince > tables.keptSince)
    logger.warn({ keptSince }, 'the embedded store is full; dropping its oldest reports');
  tables.keptSince = keptSince;
  return true;
}
