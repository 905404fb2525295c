/** A strict ISO 8601 parser. `Date.parse` accepts "next 5" and 30 February, and guesses at 03/04/2027. */

export interface IsoTime {
  /** Unix seconds. A time without an offset is read as UTC. */
  readonly seconds: number;
  /** True for a time of day without `Z` or an offset. */
  readonly lacksOffset: boolean;
}

/** For error messages. */
export const ISO_TIME_EXAMPLE = '2026-01-31T12:00:00Z';

const DATE = /(\d{4}-\d\d-\d\d)/.source;
const TIME = /([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,18}))?)?/.source;
const OFFSET = /(Z|UTC|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)/.source;
const ISO_TIME = new RegExp(`^${DATE}(?:[T ]${TIME}(?: ?${OFFSET})?)?$`, 'i');

/**
 * Parses a calendar date with an optional time and offset. A space may replace the `T`, as in RFC 3339.
 * @returns undefined for any other text, and for a date that does not exist.
 */
export function parseIsoTime(text: string): IsoTime | undefined {
  const match = ISO_TIME.exec(text);
  if (match === null) return undefined;
  const [, date = '', hour, minute, second, fraction = '0', offset, sign, offsetHours, offsetMinutes] = match;
  const midnightMs = Date.parse(date);
  if (Number.isNaN(midnightMs) || !new Date(midnightMs).toISOString().startsWith(date)) return undefined;
  const offsetSeconds = (sign === '-' ? -1 : 1) * toSeconds(offsetHours, offsetMinutes);
  const whole = midnightMs / 1_000 + toSeconds(hour, minute, second) - offsetSeconds;
  // One decimal conversion gives the same double as the equivalent Unix time.
  const seconds = whole < 0 ? whole + Number(`0.${fraction}`) : Number(`${whole}.${fraction}`);
  return { seconds, lacksOffset: hour !== undefined && offset === undefined };
}

function toSeconds(hours = '0', minutes = '0', seconds = '0'): number {
  return Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
}
