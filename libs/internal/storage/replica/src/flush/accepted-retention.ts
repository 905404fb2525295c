/** Keeps a shortened retention from applying to data that was acknowledged earlier, but is unflushed. */
import type { Clock } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';

/** The periods of all hosts end at the same times. */
const ANY_HOST = '*';

interface Period {
  readonly untilMs: number;
  readonly retentionMs: number;
}

export interface AcceptedRetentionOptions {
  readonly clock: Clock;
  readonly state: PartitionState;
  /** Oldest first. */
  readonly pastRetentionsOf?: ((hostId: string) => readonly Period[]) | undefined;
}

/** Settings that are no longer in force. */
export interface FormerRetention {
  /** Entries from this time on were accepted under other settings. */
  readonly untilMs: number;
  readonly retentionMs: (hostId: string) => number;
}

/** Returns the settings under which an entry was accepted, or undefined if they are still in force. */
export function findFormerRetention(
  { clock, state, pastRetentionsOf = () => [] }: AcceptedRetentionOptions,
  acceptedMs: number,
): FormerRetention | undefined {
  // A retention that an operator has applied covers all earlier entries.
  const confirmed = state.appliedRetentions.findLast(({ isAutomatic }) => !isAutomatic);
  const sinceMs = Math.max(acceptedMs, confirmed?.timeMs ?? 0);
  const nowMs = clock.nowMs();
  // Only a wrong clock ends a period in the future.
  const findPeriod = (hostId: string): Period | undefined =>
    pastRetentionsOf(hostId).find(({ untilMs }) => sinceMs < untilMs && untilMs <= nowMs);
  const untilMs = findPeriod(ANY_HOST)?.untilMs;
  if (untilMs === undefined) return undefined;
  return { untilMs, retentionMs: (hostId) => findPeriod(hostId)?.retentionMs ?? 0 };
}
