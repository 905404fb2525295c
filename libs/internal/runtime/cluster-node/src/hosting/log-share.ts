/** Divides the log limit among the replicas that a broker hosts. */
import { DEFAULT_LOG_BYTES_MAX, USUAL_LOG_BYTES } from './log-limit.ts';

/** The fraction of the log limit that replicas retain together. The rest is headroom. */
export const RETAINED_FRACTION = 0.5;
/** The bytes between two snapshots, as a fraction of a partition's retained share. */
const SNAPSHOT_FRACTION = 0.25;

/**
 * Returns the bytes between two snapshots. It suits a broker that comes to host all `partitions`. A large
 * limit does not delay the snapshots of a small load, and Raft spaces those of a large load by itself.
 */
export function snapshotEveryBytes(logBytesMax: number, partitions: number): number {
  const usualBytes = USUAL_LOG_BYTES * Math.max(1, logBytesMax / DEFAULT_LOG_BYTES_MAX);
  return Math.ceil(
    ((Math.min(logBytesMax, usualBytes) * RETAINED_FRACTION) / partitions) * SNAPSHOT_FRACTION,
  );
}

/**
 * Returns the bytes that each hosted replica may retain. A log over its limit rejects reports until it is
 * truncated, so all flushed entries are then dropped.
 * @param clusterBytes the lower limit that other brokers impose.
 */
export function retainedShare(
  logBytes: number,
  logBytesMax: number,
  sizes: readonly number[],
  clusterBytes = logBytesMax,
): number {
  return logBytes > logBytesMax ? 1 : shareOf(clusterBytes * RETAINED_FRACTION, sizes);
}

/**
 * Returns the max-min fair share: the bytes that each partition may retain so that the total is at most
 * `bytes`. `sizes` holds the bytes that they retain now.
 */
export function shareOf(bytes: number, sizes: readonly number[]): number {
  let left = bytes;
  const ascending = sizes.toSorted((a, b) => a - b);
  for (const [i, size] of ascending.entries()) {
    const even = left / (ascending.length - i);
    if (size > even) return even;
    left -= size;
  }
  return left + (ascending.at(-1) ?? 0);
}
