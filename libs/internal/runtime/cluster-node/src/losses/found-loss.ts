import type { Loss } from '@ringwatch/cluster';

/** A loss that a broker currently detects. */
export interface FoundLoss extends Loss {
  /** Names a part of the affected data, for people. */
  readonly detail: string;
}
