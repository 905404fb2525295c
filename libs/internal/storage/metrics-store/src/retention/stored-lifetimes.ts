/**
 * Reads and changes the retention of stored data. Every change is idempotent and replaces a value only
 * if it is unchanged, so it may run beside writes, merges and deletions. A corrupt value keeps its retention.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import { declaredLifetime, withChunkLifetime } from '@ringwatch/metrics';
import { clampLifetime, type RetentionBounds, type RetentionField } from '@ringwatch/partition';

/** Data of one host with one retention. Times are Unix milliseconds. */
export interface RetainedSpan {
  readonly firstMs: number;
  readonly lastMs: number;
  readonly lifetimeSeconds: number;
  /** 0 for raw reports, whose size is unknown. */
  readonly bytes: number;
}

export interface LifetimeChange extends RetentionBounds {
  /** Windows that begin from this time on are left out. Unix seconds. */
  readonly end: number;
}

export interface StoredLifetimes {
  /** The retention of a rule that applies to this store. */
  readonly field: RetentionField;
  /** Describes the host's windows that begin before `end`, in Unix seconds. */
  list(hostId: string, end: number): Promise<RetainedSpan[]>;
  change(hostId: string, change: LifetimeChange): Promise<void>;
}

/** Returns all chunks of a window with their new retention, or undefined if none changes. */
export function retainChunks(chunks: readonly Buffer[], bounds: RetentionBounds): Buffer[] | undefined {
  const retained = chunks.map((bytes) => {
    const seconds = clampLifetime(declaredLifetime(bytes), bounds);
    return seconds === declaredLifetime(bytes)
      ? bytes
      : unlessCorrupt(bytes, () => withChunkLifetime(bytes, seconds));
  });
  return retained.every((bytes, i) => bytes === chunks[i]) ? undefined : retained;
}

/** Returns `stored` if the rewrite finds it corrupt. Reads and the scrubber report that. */
export function unlessCorrupt<T>(stored: T, rewrite: () => T): T {
  try {
    return rewrite();
  } catch (error) {
    if (error instanceof Fault) return stored;
    throw error;
  }
}

/** Whether a store has refused a write for lack of memory or space. */
export function isStoreFull(error: unknown): boolean {
  const { code, cause } = toFault(error);
  return code === 'resource_exhausted' || (cause instanceof Error && /\bOOM\b/.test(cause.message));
}
