/** The request and the batches of the read `partitions`. */
import type { DeletedHost, SeriesDeletionRecord } from '@ringwatch/partition';
import type { MetricMetadata } from '@ringwatch/samples';
import type { BatchCompleteness } from './batch-completeness.ts';

export interface StatusRequest {
  /** Also returns the audit records of deleted hosts and series. */
  readonly needsDeletions?: boolean;
  /** Also returns the senders' metadata of this metric family, or of all families for an empty string. */
  readonly metadataOf?: string;
  /** Skips the wait for Raft's read index. The read then needs no quorum, and a replica may be behind. */
  readonly allowsStale?: boolean;
}

/** The facts about a replica that its host knows, and the replica itself does not. */
export interface ReplicaHosting {
  /** The Raft node id of the leader that the replica knows, or 0. */
  readonly leader: number;
  readonly term: number;
  /** The estimated size of the embedded history; 0 with Redis. */
  readonly historyBytes: number;
}

export interface PartitionStatus extends ReplicaHosting {
  readonly partition: number;
  readonly appliedIndex: number;
  /** The time of the newest applied entry, in Unix milliseconds. */
  readonly timeMs: number;
  /** The number of listed hosts. */
  readonly hosts: number;
  /** The size of the retained log. */
  readonly logBytes: number;
  /** The replica's embedded history has a gap up to this time, in Unix seconds. */
  readonly lostUntil: number | undefined;
  /** Oldest first. Undefined unless requested. */
  readonly deletions: readonly DeletedHost[] | undefined;
  readonly seriesDeletions?: readonly SeriesDeletionRecord[];
  /** The audit records of applied retentions. */
  readonly retentions?: readonly SeriesDeletionRecord[];
}

export interface StatusBatch extends BatchCompleteness {
  readonly statuses: readonly PartitionStatus[];
  /** Without repeats. Partitions may describe a family differently. */
  readonly metadata?: readonly MetricMetadata[];
}
