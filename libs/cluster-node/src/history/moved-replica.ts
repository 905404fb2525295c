/** The part of a replica that a history copy uses, on the source and on the target. */
import type { PartitionState } from '@ringwatch/partition';
import type { Replica } from '@ringwatch/replica';

export interface MovedReplica extends Pick<
  Replica,
  'lostUntil' | 'knowsTarget' | 'isTargetBehind' | 'isFull' | 'filled' | 'retentionMsOf'
> {
  readonly state: Pick<PartitionState, 'hosts' | 'forgotten' | 'firstIndex' | 'seriesDeletions'>;
  readonly flusher: Pick<Replica['flusher'], 'flushed' | 'losses' | 'state'>;
  readonly revisions: Pick<Replica['revisions'], 'backfilled'>;
}

/**
 * Returns the `sinceIndex` of the host to which the stored history of `hostId` belongs. It is undefined for
 * an unknown host, and while the store has yet to apply a deletion of that id. A host that was created after
 * such a deletion needs no copy, because all its reports are in the retained log.
 */
export function storedIncarnation({ state, flusher }: MovedReplica, hostId: string): number | undefined {
  return (state.forgotten.get(hostId) ?? 0) > flusher.flushed
    ? undefined
    : state.hosts.get(hostId)?.sinceIndex;
}
