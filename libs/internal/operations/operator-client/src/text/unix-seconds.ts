import { parseTime, TIME_FORMS } from '@ringwatch/kernel/text';
import { timeUnitFault } from '@ringwatch/metrics';
import { Failure } from '../api/broker-api.ts';
import { EXIT } from '../api/exit-codes.ts';

/**
 * Parses a time argument: Unix seconds, ISO 8601 (UTC unless it has an offset), `now` or `now-1h`.
 * @throws {Failure} for any other text, and for a date that does not exist.
 */
export function unixSeconds(text: string, nowMs: number = Date.now()): number {
  const seconds = parseTime(text, nowMs);
  if (seconds === undefined)
    throw new Failure(`"${text}" is not a valid time: use ${TIME_FORMS}`, EXIT.usage);
  const otherUnit = timeUnitFault(seconds);
  if (otherUnit !== undefined) throw new Failure(otherUnit.detail, EXIT.usage);
  return seconds;
}
