/** The interfaces that the write path needs from its host process. */
import type { Limits, Selection } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { Outcome, ReportState, SampleOutcome, SampleWrite, SeriesBudget } from '@ringwatch/replica';

/** The part of a partition's replicated state that admission checks read. */
export type IngestState = Pick<PartitionState, 'timeMs' | 'hosts' | 'series'> & ReportState;

export interface IngestPartitions {
  readonly count: number;
  readonly seriesBudget: SeriesBudget;
  /** Maps a UTF-8 host id to its partition. */
  partitionOfBytes(hostId: Buffer): number;
  readonly writes: {
    /** Returns the state of the local replica, or undefined if this broker has no usable replica. */
    stateOf(partition: number): IngestState | undefined;
    /** Whether this broker leads the partition. Default: true. */
    leads?(partition: number): boolean;
    /**
     * Appends records through the partition's leader. Resolves when they are committed and applied.
     * @param checks the `LeaderCheck` bits that the leader must apply first.
     */
    submit(partition: number, selection: Selection, checks: number): Promise<Outcome>;
    /** As `submit`, for samples. */
    submitSamples(partition: number, write: SampleWrite, checks: number): Promise<SampleOutcome>;
  };
}

/** Read on every request, so a change applies to the next request. */
export interface IngestSettings {
  readonly current: { readonly limits: Limits };
  /** Reports up to this age, in milliseconds, skip the per-host retention check. */
  readonly keptMsMin: number;
  /** Returns the retention of a host in milliseconds. */
  keptMsOf(hostId: string): number;
  /** True in restore mode. */
  readonly isRestoring?: boolean;
}
