/** The interfaces that the write path needs from its host process. */
import type { Limits, Selection } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { Outcome } from '@ringwatch/replica';

/** The part of a partition's replicated state that admission checks read. */
export type IngestState = Pick<PartitionState, 'timeMs' | 'appliedIndex' | 'hosts' | 'schemas'>;

export interface IngestPartitions {
  /** The local replica of each partition, indexed by partition number. */
  readonly replicas: readonly { readonly state: IngestState }[];
  /** Maps a UTF-8 host id to its partition. */
  partitionOfBytes(hostId: Buffer): number;
  readonly writes: {
    /** Appends records through the partition's leader. Resolves when they are committed and applied. */
    submit(partition: number, selection: Selection): Promise<Outcome>;
  };
}

/** Read on every request, so a change applies to the next request. */
export interface IngestSettings {
  readonly current: { readonly limits: Limits };
  /** Reports up to this age, in milliseconds, skip the per-host retention check. */
  readonly keptMsMin: number;
  /** Returns the retention of a host in milliseconds. */
  keptMsOf(hostId: string): number;
}
