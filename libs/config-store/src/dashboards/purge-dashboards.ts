import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { PurgeGuard } from '../purge-guard.ts';
import type { SourceOfTruth } from '../source-of-truth.ts';

const PURGE_INTERVAL_MS = 3_600_000;

/** Purges expired tombstones until `signal` aborts, as the relay does in other families. Never rejects. */
export async function purgeDashboards(
  authority: SourceOfTruth,
  clock: Clock,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  const guard = new PurgeGuard(clock);
  for (;;) {
    await sleep(clock, PURGE_INTERVAL_MS, signal);
    if (signal.aborted) return;
    try {
      const { documents } = await authority.list('dashboards');
      for (const document of guard.selectDue(documents)) {
        if (!signal.aborted) await authority.forget(document);
      }
    } catch (error) {
      logger.warn({ detail: toFault(error).detail }, 'cannot purge deleted dashboards');
    }
  }
}
