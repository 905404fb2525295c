/**
 * Log positions act as fencing tokens. Scripts compare them to reject a delayed write from a writer that was
 * paused or had a slow connection.
 */
import { assert } from '@ringwatch/kernel';

/** The position of an entry in a log. */
export interface LogPosition {
  /**
   * The log's name. Positions in different logs are not comparable. A log that lost its tail continues as
   * `name+1`, after which writes from `name` are rejected.
   */
  readonly log: string;
  readonly index: number;
  /** For a write: its data has no series that were deleted up to this index. Default: `index`. */
  readonly maskedIndex?: number;
}

/** Encodes a position as two script arguments. The log name is empty for a writer without a log. */
export function positionArgs(position: LogPosition | undefined): readonly string[] {
  if (position === undefined) return ['', '0'];
  const { log, index } = position;
  assert(log !== '' && Number.isSafeInteger(index) && index >= 0, 'invalid log position');
  return [log, String(index)];
}
