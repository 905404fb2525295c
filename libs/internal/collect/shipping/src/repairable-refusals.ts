/** The refusals that a wrong clock or a wrong token causes. The data may be accepted after the repair. */
import type { Fault } from '@ringwatch/kernel';

const REASONS = new Set(['timestamp_too_old', 'timestamp_in_future', 'host_not_permitted']);

export function isRepairable({ reason }: Fault): boolean {
  return REASONS.has(reason);
}
