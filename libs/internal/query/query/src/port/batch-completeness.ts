import type { Missing } from '@ringwatch/replica';

/** The fields of every batch. */
export interface BatchCompleteness {
  readonly gaps: readonly Missing[];
  /** Writes of the last `stalenessMs` may be missing, because a Redis replica served the read. */
  readonly stalenessMs: number;
}
