/**
 * From where a storage target has to be written when a flusher begins, by what is remembered of it and by
 * what it says to have.
 *
 * 1. What it may lack is written again, from the log if that still has it, else from where it was logged
 *    again (`carried`).
 * 2. What is in neither is lost, and the target is known to lack it.
 * 3. It is told of each deletion after what it has, also of those that the log no longer has.
 */
import type { PartitionState } from '@ringwatch/partition';
import type { FlushMark } from '../ports.ts';

export interface Known {
  /** What is remembered of it, if anything. */
  readonly mark: FlushMark | undefined;
  /** It has everything up to here. */
  readonly kept: number;
  /** The log no longer has what came up to here. */
  readonly trimmed: number;
}

export interface Resumption extends Pick<FlushMark, 'flushed' | 'believed' | 'carried'> {
  /** True when it lacks something that the log no longer has. */
  readonly hasLost: boolean;
  /** It has heard of what was deleted up to here; what came after has to be told before anything else. */
  readonly heard: number;
}

export function resumptionOf({ mark, kept, trimmed }: Known): Resumption {
  const { believed = 0, carried = 0 } = mark ?? {};
  // What came after `believed` was logged again after `carried`.
  const covered = kept >= believed ? carried : 0;
  const flushed = Math.max(kept, trimmed, covered);
  const hasLost = Math.max(kept, covered) < trimmed;
  const isCovered = covered > 0 && !hasLost;
  return {
    flushed,
    believed: hasLost ? trimmed : Math.min(believed, flushed),
    ...(isCovered && { carried: covered }),
    hasLost,
    heard: mark === undefined ? flushed : Math.min(kept, mark.heard ?? kept),
  };
}

/** What a target lacks that the log no longer has. */
export function lossOf(state: Pick<PartitionState, 'forgottenUntil'>): Pick<FlushMark, 'lostUntil'> {
  const until = state.forgottenUntil();
  return until > Number.NEGATIVE_INFINITY ? { lostUntil: until } : {};
}

/**
 * Hosts that were forgotten after `index`, by the entries that did it; `forgotten` has them in this order.
 */
export function deletionsAfter(
  index: number,
  forgotten: ReadonlyMap<string, number>,
): ReadonlyMap<number, readonly string[]> {
  const deletions = new Map<number, string[]>();
  for (const [hostId, at] of forgotten) {
    if (at <= index) continue;
    const together = deletions.get(at);
    if (together === undefined) deletions.set(at, [hostId]);
    else together.push(hostId);
  }
  return deletions;
}
