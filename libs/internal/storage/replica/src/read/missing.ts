import type { Fault } from '@ringwatch/kernel';
import { causeOfGap, type GapCause } from '@ringwatch/metrics';

/** A gap in a response: `what` is missing from `from` to `to` (Unix seconds; absent means unbounded). */
export interface Missing {
  readonly what: 'history' | 'recent' | 'report' | 'dropped';
  readonly from?: number;
  readonly to?: number;
  /** A description for people. Programs read `cause`. */
  readonly why: string;
  readonly cause?: GapCause;
}

/**
 * The number of distinct reasons after which a response lists only the first gap of each further cause. Each
 * unreadable report has its own reason.
 */
const REASONS_MAX = 20;

/** Merges the gaps of a response into one per reason, spanning from the first to the last. */
export class MissingParts {
  readonly #byReason = new Map<string, Missing>();
  /** The number of omitted gaps for each listed cause. */
  readonly #omitted = new Map<GapCause | undefined, number>();

  add(missing: readonly Missing[]): void {
    for (const gap of missing) {
      const reason = `${gap.what} ${gap.why}`;
      const known = this.#byReason.get(reason);
      if (known === undefined) this.#addReason(reason, gap);
      else this.#byReason.set(reason, mergeGaps(known, gap));
    }
  }

  get all(): readonly Missing[] {
    const gaps = [...this.#byReason.values()];
    for (const [cause, count] of this.#omitted)
      if (count > 0) gaps.push({ what: 'report', why: `and ${count} more gaps`, ...(cause && { cause }) });
    return gaps;
  }

  #addReason(reason: string, gap: Missing): void {
    const cause = causeOfGap(gap);
    const omitted = this.#omitted.get(cause);
    if (omitted !== undefined && this.#byReason.size >= REASONS_MAX) {
      this.#omitted.set(cause, omitted + 1);
      return;
    }
    this.#omitted.set(cause, 0);
    this.#byReason.set(reason, gap);
  }
}

/** Merges two gaps that have the same reason. */
function mergeGaps(one: Missing, other: Missing): Missing {
  const { what, why } = one;
  const cause = one.cause ?? other.cause;
  const from = Math.min(one.from ?? 0, other.from ?? 0);
  const to = Math.max(one.to ?? Infinity, other.to ?? Infinity);
  return {
    what,
    why,
    ...(cause && { cause }),
    ...(from > 0 && { from }),
    ...(Number.isFinite(to) && { to }),
  };
}

/** The cause of the gap that a failed read of a log or a store leaves. */
export function causeOfFailure({ code }: Fault): GapCause {
  return code === 'data_loss' ? 'corrupt' : 'unavailable';
}

/** The gap of a range that starts before `keptSince`, up to which a full store has evicted its history. */
export function evictedGap(keptSince: number): Missing {
  const why = 'older reports were dropped because the store was full';
  return { what: 'dropped', to: keptSince, why, cause: 'evicted' };
}
