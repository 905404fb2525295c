/**
 * Selects the tombstones of one family that may be purged. A running process purges a tombstone soon after it
 * expires, so one that is a day overdue indicates downtime or a wrong clock. It is kept for 24 hours of
 * running time, during which the deletion can still be rolled back.
 */
import type { Clock } from '@ringwatch/kernel';
import type { ConfigDocument } from './document.ts';
import { isExpired, TOMBSTONE_KEPT_MS } from './document-table.ts';

const OVERDUE_MS = 24 * 3_600_000;

export class PurgeGuard {
  /** The monotonic time at which each tombstone was first seen expired. */
  #firstSeenMs = new Map<string, number>();

  constructor(private readonly clock: Clock) {}

  /** @param documents the whole family. */
  selectDue(documents: readonly ConfigDocument[]): ConfigDocument[] {
    const nowMs = this.clock.nowMs();
    const runningMs = this.clock.monotonicMs();
    const firstSeenMs = new Map<string, number>();
    const due: ConfigDocument[] = [];
    for (const document of documents.filter((one) => isExpired(one, nowMs))) {
      const id = `${document.atMs}/${document.key}`;
      const seenMs = this.#firstSeenMs.get(id) ?? runningMs;
      firstSeenMs.set(id, seenMs);
      const isOverdue = isExpired(document, nowMs - OVERDUE_MS);
      if (!isOverdue || runningMs - seenMs >= TOMBSTONE_KEPT_MS) due.push(document);
    }
    this.#firstSeenMs = firstSeenMs;
    return due;
  }
}
