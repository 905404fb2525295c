import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { isExpired } from '../document-table.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';

const PURGE_INTERVAL_MS = 3_600_000;

/** Purges expired tombstones until `signal` aborts, as the relay does in other families. Never rejects. */
export async function purgeDashboards(
  authority: SourceOfTruth,
  clock: Clock,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await sleep(clock, PURGE_INTERVAL_MS, signal);
    if (signal.aborted) return;
    try {
      const { documents } = await authority.list('dashboards');
      for (const document of documents) {
        if (!signal.aborted && isExpired(document, clock.nowMs())) await authority.forget(document);
      }
    } catch (error) {
      logger.warn({ detail: toFault(error).detail }, 'cannot purge deleted dashboards');
    }
  }
}
