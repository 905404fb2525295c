/**
 * Computes where a flusher resumes, from the persisted mark and the target's own watermark.
 *
 * 1. Reports that the target may lack are rewritten from their original entries if those are retained, and
 * otherwise from their copies (`carried`).
 * 2. Reports that are in neither are lost, and the mark records the gap.
 * 3. The target receives every deletion after its position, including deletions that were trimmed.
 */
import { SKEW_MS_MAX } from '@ringwatch/kernel';
import { LIMITS_CEILING } from '@ringwatch/metrics';
import type { PartitionState } from '@ringwatch/partition';
import type { FlushMark } from '../ports.ts';
import type { TargetInfo } from '../target.ts';

export interface Known {
  /** The persisted mark of the target, if any. */
  readonly mark: FlushMark | undefined;
  /** The target has everything up to this index. */
  readonly kept: number;
  /** The log has been trimmed up to and including this index. */
  readonly trimmed: number;
}

export interface Resumption extends Pick<FlushMark, 'flushed' | 'believed' | 'carried'> {
  /** True if the target lacks reports that the log no longer has. */
  readonly hasLost: boolean;
  /** The target has applied the deletions up to this index. Later ones must be replayed before any write. */
  readonly heard: number;
}

export function resumptionOf({ mark, kept, trimmed }: Known): Resumption {
  const { believed = 0, carried = 0 } = mark ?? {};
  // The entries between `believed` and `carried` have copies after `carried`.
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

/**
 * Describes the gap of a target that lacks trimmed entries. The gap of a shared target is permanent, so it
 * omits data from the future: every query would be partial until that date. Peers fill a local target.
 */
export function lossOf(
  state: Pick<PartitionState, 'forgottenUntil'> & { readonly timeMs?: number },
  scope: TargetInfo['scope'],
): Pick<FlushMark, 'lostUntil'> {
  const { timeMs = Infinity } = state;
  const until = state.forgottenUntil();
  if (scope === 'shared' && until * 1_000 > timeMs + LIMITS_CEILING.futureMaxMs)
    return { lostUntil: (timeMs + SKEW_MS_MAX) / 1_000 };
  return until > Number.NEGATIVE_INFINITY ? { lostUntil: until } : {};
}

/** Returns the hosts deleted after `index`, grouped by log index. `forgotten` must be in log order. */
export function deletionsAfter(
  index: number,
  forgotten: ReadonlyMap<string, number>,
): ReadonlyMap<number, readonly string[]> {
  const deletions = new Map<number, string[]>();
  for (const [hostId, at] of forgotten) {
    if (at <= index) continue;
    deletions.getOrInsert(at, []).push(hostId);
  }
  return deletions;
}
