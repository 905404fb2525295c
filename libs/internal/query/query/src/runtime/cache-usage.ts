/** What every cache of the broker has in common. */

export interface CacheUsage {
  hits: number;
  misses: number;
  /** The estimated size of all entries. */
  bytes: number;
}

/** Bounds how long a cache hides a change that no revision records, such as a key deleted by hand. */
export const ENTRY_AGE_MS_MAX = 15 * 60_000;
