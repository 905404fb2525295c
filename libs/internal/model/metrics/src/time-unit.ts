/** Detects times that are not in Unix seconds. Read as seconds, they lie thousands of years ahead. */
import { Fault } from '@ringwatch/kernel';

/** The largest plausible time: the year 5138 as seconds, but only 1973 as milliseconds. */
const SECONDS_MAX = 1e11;

/** Smaller units, in the order in which they are tried. */
const UNITS = [
  { name: 'milliseconds', perSecond: 1e3 },
  { name: 'microseconds', perSecond: 1e6 },
  { name: 'nanoseconds', perSecond: 1e9 },
] as const;

/**
 * Returns an `invalid_argument` fault with reason `time_unit` that names the likely unit, if `seconds` is too
 * large to be Unix seconds. Returns undefined for a plausible time and for a number that is not finite.
 */
export function timeUnitFault(seconds: number): Fault | undefined {
  if (!Number.isFinite(seconds) || Math.abs(seconds) <= SECONDS_MAX) return undefined;
  const fits = ({ perSecond }: { perSecond: number }): boolean =>
    Math.abs(seconds) / perSecond <= SECONDS_MAX;
  const { name, perSecond } = UNITS.find(fits) ?? UNITS[2];
  const meant = `${seconds} seems to be in ${name}; a time is in Unix seconds, as ${seconds / perSecond}`;
  return new Fault('invalid_argument', meant, { reason: 'time_unit' });
}
