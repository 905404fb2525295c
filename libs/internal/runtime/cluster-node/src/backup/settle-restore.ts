/**
 * The embedded store reports a gap from the oldest expired row on, until that row is flushed and rolled up.
 * A restore logs such rows to recreate its hosts, so its end must not wait for the periodic flush.
 */
import type { SealedStore } from '@ringwatch/sealing';
import type { ReplicaSet } from '../hosting/replica-set.ts';

/** After a slower flush, a periodic pass of the store builds the rollups. */
const FLUSH_WAIT_MS = 10_000;

/** Flushes the acknowledged entries of this broker's replicas, and then rolls them up. */
export async function settleRestore(
  partitions: Pick<ReplicaSet, 'local'>,
  sealed: Pick<SealedStore, 'maintain'>,
): Promise<void> {
  const flushes = Array.from(partitions.local.values(), async (hosted) => {
    // A follower may not have applied the last rows yet.
    await hosted.catchUp();
    await hosted.replica.flush.flusher.flushNow(FLUSH_WAIT_MS);
  });
  await Promise.all(flushes);
  await sealed.maintain();
}
