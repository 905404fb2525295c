import type { ControlState } from '@ringwatch/cluster';
import type { Clock } from '@ringwatch/kernel';
import type { PartitionHistory } from './partition-history.ts';
import type { ReplicaSet } from './replica-set.ts';

export interface CopyGapOptions {
  readonly partitions: Pick<ReplicaSet, 'local' | 'replicas'>;
  readonly history: Pick<PartitionHistory, 'isComplete'>;
  /** This broker's member id. */
  readonly self: string;
  readonly state: () => ControlState;
  readonly clock: Clock;
}

/**
 * Returns the end of the gaps that this broker is still copying, in Unix seconds, or the current time until
 * the state of each assigned copy is known. A gap that no other copy can fill does not count.
 */
export function findCopyGapEnd({
  partitions,
  history,
  self,
  state,
  clock,
}: CopyGapOptions): number | undefined {
  const { local, replicas } = partitions;
  const { copies, members, placements } = state();
  const isAwaited = (partition: number): boolean =>
    !local.has(partition) && (!members.has(self) || copies?.isAssigned(partition, self) === true);
  const isKnown = ![...placements.keys()].some(isAwaited) && replicas.every(({ flush }) => flush.knowsTarget);
  if (!isKnown) return clock.nowMs() / 1_000;
  const ends = [...local].flatMap(([partition, { replica }]) =>
    history.isComplete(partition) ? [] : (replica.flush.lostUntil ?? []),
  );
  return ends.length === 0 ? undefined : Math.max(...ends);
}
