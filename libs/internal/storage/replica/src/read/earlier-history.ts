/** The history that a store may have from before a host's record, because an earlier log was lost. */

/** The first data of a new host usually reaches the log within this time. */
const SENDER_DELAY_MS = 60_000;

/**
 * Returns whether the earlier history may lie between the log's data, up to the creation of the record.
 * Otherwise it precedes that data. A restore and the search for hosts both log data that is old.
 */
export function mayInterleave(firstMs: number, firstSeenMs: number): boolean {
  return firstMs < firstSeenMs - SENDER_DELAY_MS;
}
