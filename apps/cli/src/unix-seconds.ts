import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/internal/text';
import { timeUnitFault } from '@ringwatch/metrics';
import { EXIT, Failure } from './broker-api.ts';

const NUMBER = /^\d+(\.\d+)?$/;

/**
 * Parses a time argument: Unix seconds, or ISO 8601, which is UTC unless it has an offset.
 * @throws {Failure} for any other text, and for a date that does not exist.
 */
export function unixSeconds(text: string): number {
  const seconds = NUMBER.test(text) ? Number(text) : parseIsoTime(text)?.seconds;
  if (seconds === undefined) {
    const remedy = `use Unix seconds, or an existing ISO 8601 date such as ${ISO_TIME_EXAMPLE}`;
    throw new Failure(`"${text}" is not a valid time: ${remedy}`, EXIT.usage);
  }
  const otherUnit = timeUnitFault(seconds);
  if (otherUnit !== undefined) throw new Failure(otherUnit.detail, EXIT.usage);
  return seconds;
}
