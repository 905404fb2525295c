/** The condition under which a leader proposes a series deletion. */
import { Fault } from '@ringwatch/kernel';
import { SERIES_DELETIONS_MAX, type DeleteSeries, type SeriesDeletions } from '@ringwatch/partition';

const RETRY_AFTER_MS = 60_000;

/**
 * @param neededFrom the first index that the log or a shared store still needs.
 * @throws {Fault} `resource_exhausted` / `too_many_deletions`.
 */
export function checkDeletion(deletions: SeriesDeletions, { id }: DeleteSeries, neededFrom: number): void {
  if (deletions.has(id) || deletions.hasCapacity(neededFrom)) return;
  const { count, bytes } = SERIES_DELETIONS_MAX;
  const detail =
    `cannot delete the series: a partition has reached the limit of ${count} recent deletions or ` +
    `${bytes / 2 ** 20} MiB; wait 15 minutes, and combine selectors in one request`;
  throw new Fault('resource_exhausted', detail, {
    reason: 'too_many_deletions',
    retryAfterMs: RETRY_AFTER_MS,
  });
}
