/**
 * Formats times for keys and fields as Unix seconds in plain decimal notation (`1700000000`,
 * `1700000000.25`). There is never an exponent or a trailing zero, so that any consumer can build a report's
 * key.
 */
import { Fault } from '@ringwatch/kernel';

/** The year 5138. A larger value is a time in milliseconds that was sent by mistake. */
export const SECONDS_MAX = 1e11;
/** Below this JavaScript prints an exponent. */
const FRACTION_MIN = 1e-6;
const PLAIN = /^(?:0|[1-9]\d*)(?:\.\d+)?$/;

/**
 * Formats `seconds` in plain decimal notation. Two numbers give the same text only if they are equal.
 * @throws {Fault} `invalid_argument` unless it is 0 or in [1e-6, {@link SECONDS_MAX}].
 */
export function formatSeconds(seconds: number): string {
  const plain = seconds === 0 || (seconds >= FRACTION_MIN && seconds <= SECONDS_MAX);
  if (!plain) {
    throw new Fault('invalid_argument', `timestamp ${seconds} is not in Unix seconds (0 to ${SECONDS_MAX})`, {
      reason: 'timestamp_out_of_range',
    });
  }
  return String(seconds); // String(-0) is '0' too.
}

/** The number that formats to `text`, or undefined when none does. */
export function parseSeconds(text: string): number | undefined {
  if (!PLAIN.test(text)) return undefined;
  const seconds = Number(text);
  return seconds <= SECONDS_MAX && String(seconds) === text ? seconds : undefined;
}

/** `2026-11-20`: the UTC day that `seconds` falls into. */
export function utcDay(seconds: number): string {
  return new Date(Math.floor(seconds) * 1_000).toISOString().slice(0, 10);
}
