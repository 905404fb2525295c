/** The part of a replica that a history copy uses, on the source and on the target. */
import type { PartitionState } from '@ringwatch/partition';
import type { Backfill, FlushStatus, ReplicaReader } from '@ringwatch/replica';

export interface MovedReplica {
  readonly state: Pick<PartitionState, 'hosts' | 'forgotten' | 'firstIndex' | 'seriesDeletions'>;
  readonly flush: Pick<FlushStatus, 'lostUntil' | 'knowsTarget' | 'isTargetBehind' | 'isFull'> & {
    readonly flusher: Pick<FlushStatus['flusher'], 'flushed' | 'losses' | 'state'>;
  };
  readonly reader: Pick<ReplicaReader, 'retentionMsOf'> & {
    readonly revisions: Pick<ReplicaReader['revisions'], 'backfilled'>;
  };
  readonly backfill: Pick<Backfill, 'filled'>;
}

/**
 * Returns the `sinceIndex` of the host to which the stored history of `hostId` belongs. It is undefined for
 * an unknown host, and while the store has yet to apply a deletion of that id. A host that was created after
 * such a deletion needs no copy, because all its reports are in the retained log.
 */
export function storedIncarnation({ state, flush }: MovedReplica, hostId: string): number | undefined {
  return (state.forgotten.get(hostId) ?? 0) > flush.flusher.flushed
    ? undefined
    : state.hosts.get(hostId)?.sinceIndex;
}
