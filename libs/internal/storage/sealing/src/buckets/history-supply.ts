/** The way in which a store's settled history reaches the shared buckets. */
import type { PartitionState } from '@ringwatch/partition';
import type { CatalogueReplica } from '../replica-ports.ts';
import type { PartitionWriter } from './partition-writer.ts';
import type { SharedContext } from './shared-context.ts';

export interface PartitionPass {
  readonly context: SharedContext;
  readonly partition: number;
  readonly replica: CatalogueReplica;
  /** Undefined on a follower. */
  readonly writer: PartitionWriter | undefined;
  /** Runs work on a bucket, and records its fault. @returns undefined if it has failed in this pass. */
  readonly attempt: <T>(bucket: string, work: () => Promise<T>) => Promise<T | undefined>;
  /** Announces work on the data from `time` on, in Unix seconds, because a pass can take hours. */
  readonly onBacklog: (time: number) => void;
}

export interface HistorySupply {
  /** @returns the time of the oldest settled data that waits for a bucket, or Infinity. Unix seconds. */
  transfer(pass: PartitionPass): Promise<number>;
}

/** Whether a store that has the log up to `flushed` may still have deleted data of the host. */
export function hasPendingDeletion(
  { forgotten, seriesDeletions }: PartitionState,
  flushed: number,
  hostId: string,
): boolean {
  return (
    (forgotten.get(hostId) ?? 0) > flushed || seriesDeletions.pendingTombstones(flushed, hostId).length > 0
  );
}
