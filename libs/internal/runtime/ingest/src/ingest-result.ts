/** The outcome of a request with reports. */
import type { LogPosition } from '@ringwatch/contracts';
import type { ItemRefusal } from './item-fault.ts';

export interface IngestResult {
  /** Reports stored for the first time. */
  readonly accepted: number;
  /** Reports that were stored already with equal content. */
  readonly duplicates: number;
  /** Reports older than the retained log. They go to the store only, which keeps the first per timestamp. */
  readonly late: number;
  /** Rejected reports, in request order. */
  readonly refusals: readonly ItemRefusal[];
  /** The log positions at which the reports were applied. */
  readonly applied: readonly LogPosition[];
}
