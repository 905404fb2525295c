/** The gap of partitions that have no reachable replica. */
import { Fault } from '@ringwatch/kernel';
import { causeOfGap } from '@ringwatch/metrics';
import type { Missing } from '@ringwatch/replica';

export const PARTITION_UNREACHABLE = 'partition_unreachable';
const SUFFIX = 'no reachable replica; check the brokers with `ringwatch members`';
const RETRY_AFTER_MS = 1_000;

/** One gap names all partitions, because a response holds a limited number of gaps. */
export function unreachableGap(partitions: readonly number[]): Missing {
  const numbers = partitions.toSorted((a, b) => a - b).join(', ');
  const subject = partitions.length === 1 ? `partition ${numbers} has` : `partitions ${numbers} have`;
  return { what: 'recent', why: `${subject} ${SUFFIX}`, cause: 'unreachable' };
}

/**
 * Call it if a response is useless without its partitions, or has no field for gaps.
 * @throws {Fault} `unavailable` with the reason `partition_unreachable`. Its detail is the gap's `why`.
 */
export function checkReachable(gaps: readonly Missing[]): void {
  const gap = gaps.find((one) => causeOfGap(one) === 'unreachable');
  if (gap !== undefined)
    throw new Fault('unavailable', gap.why, { reason: PARTITION_UNREACHABLE, retryAfterMs: RETRY_AFTER_MS });
}
