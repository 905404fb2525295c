/** The parts of a partition's replica that this library uses. */
import type { PartitionReplica, ReplicaReader } from '@ringwatch/replica';

type ReplicaState = Pick<PartitionReplica, 'state' | 'isLeading' | 'nowMs' | 'certainMs' | 'targets'>;

/** A replica whose log holds the catalogue of shared blocks. */
export interface CatalogueReplica extends ReplicaState {
  readonly writer: Pick<PartitionReplica['writer'], 'changeCatalogue'>;
  readonly reader: Pick<ReplicaReader, 'onApplied' | 'retentionMsOf' | 'revisions'>;
  readonly flush: Pick<PartitionReplica['flush'], 'flushed' | 'flusher'>;
  readonly backfill: Pick<PartitionReplica['backfill'], 'adopted'>;
}

/** A replica to whose stored data a retention is applied. */
export interface RetentionReplica extends ReplicaState {
  readonly reader: Pick<ReplicaReader, 'revisions'>;
  readonly flush: Pick<PartitionReplica['flush'], 'isFlushing' | 'isDeletingSeries'>;
}
