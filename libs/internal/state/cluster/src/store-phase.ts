/** A cluster's progress from the embedded store to Redis: a part of the control state (decision 0069). */
import { Fault } from '@ringwatch/kernel';

/**
 * - `embedded`: only the embedded stores are written.
 * - `both`: Redis is written too. The embedded stores still serve all reads.
 * - `moved`: Redis has all history, and is the only store in use.
 * - `redis`: the brokers delete their embedded stores.
 */
export const STORE_PHASES = ['embedded', 'both', 'moved', 'redis'] as const;

export type StorePhase = (typeof STORE_PHASES)[number];

/** Enters the next phase. An entry for a phase that the cluster has reached has no effect. */
export interface StoreEntry {
  readonly kind: 'store';
  /** Only with the phase `moved`. */
  readonly gaps?: readonly MovedGap[] | undefined;
  readonly phase: StorePhase;
  readonly by?: string | undefined;
}

/** Returns the phase after the entry, or the refusal if the entry skips a phase. */
export function advanceStorePhase(
  current: StorePhase | undefined,
  { phase }: StoreEntry,
): StorePhase | undefined | Fault {
  const from = current ?? 'embedded';
  const steps = STORE_PHASES.indexOf(phase) - STORE_PHASES.indexOf(from);
  if (steps > 1) {
    const detail = `cannot enter the store phase "${phase}" from "${from}"; see ringwatch status`;
    return new Fault('failed_precondition', detail, { reason: 'store_phase' });
  }
  return steps === 1 ? phase : current;
}

/** History of a partition that the move to Redis could not bring along. Times are Unix seconds. */
export interface MovedGap {
  readonly partition: number;
  readonly lostUntil?: number | undefined;
  /** The embedded store had evicted everything older. */
  readonly keptSince?: number | undefined;
}
