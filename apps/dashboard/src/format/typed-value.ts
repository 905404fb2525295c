/** The values of form fields, such as `600MiB`, `90%` and `2s`. A text is read as a whole, or refused. */
import { parseValue, SECONDS_PER_UNIT, splitSuffix } from './parse-value.ts';
import type { Unit } from './units.ts';

export type TypedValue =
  | {
      readonly kind: 'value';
      /** In the base unit. A percentage is a ratio. */
      readonly value: number;
      /** Undefined for a number without a unit. */
      readonly unit: Unit | undefined;
    }
  | { readonly kind: 'refused'; readonly reason: string };

interface Notation {
  readonly noun: string;
  readonly example: string;
  readonly suffixes: readonly string[];
}

const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'kB', 'MB', 'GB', 'TB', 'PB'];
const NOTATIONS: Readonly<Record<Unit, Notation>> = {
  percent: { noun: 'a percentage', example: '90%', suffixes: ['%'] },
  bytes: { noun: 'a size', example: '600MiB', suffixes: SIZES },
  'bytes-per-second': {
    noun: 'a rate of bytes',
    example: '20MiB/s',
    suffixes: SIZES.map((size) => `${size}/s`),
  },
  seconds: { noun: 'a duration', example: '2s', suffixes: ['s', 'ms', 'µs', 'ns', 'm', 'h', 'd'] },
  'per-second': { noun: 'a rate', example: '50/s', suffixes: ['/s'] },
  celsius: { noun: 'a temperature', example: '80°C', suffixes: ['°C'] },
  instant: { noun: 'a Unix time', example: '1800000000', suffixes: [] },
  number: { noun: 'a number', example: '1.5 or 10k', suffixes: [] },
};
const ANY_VALUE = { noun: 'a value', example: '1.5, 10k, 90%, 600MiB, 20MB/s or 2s' };
/** `Mb` and `Gb` usually mean bits. */
const BITS = /^[KMGTP]i?b(?:\/s)?$/;
/** The suffixes that are not durations. The first match counts. */
const SUFFIX_UNITS: readonly (readonly [RegExp, Unit])[] = [
  [/^%$/, 'percent'],
  [/^°?C$/, 'celsius'],
  [/^[kKMGTP]?$/, 'number'],
  [/^[kKMGTP]?\/s$/, 'per-second'],
  [/^(?:[kmgtp]i?)?b$|^[kmgtp]i$/i, 'bytes'],
  [/^(?:[kmgtp]i?)?b\/s$/i, 'bytes-per-second'],
];
/** A value with more digits is easier to read without a unit. */
const WRITTEN_DIGITS_MAX = 6;
const QUOTED_LENGTH_MAX = 40;

export function exampleOf(unit: Unit | undefined): string {
  return (unit === undefined ? ANY_VALUE : NOTATIONS[unit]).example;
}

/**
 * Reads a number with an optional unit. A number without a unit is returned as it is.
 * @param expected the only unit that is accepted. Undefined accepts any unit.
 */
export function readValue(typed: string, expected?: Unit): TypedValue {
  // Input methods for Chinese and Japanese produce full-width digits and signs.
  const text = typed.replaceAll(/[！-～]/g, (sign) => sign.normalize('NFKC')).trim();
  const unit = unitOfSuffix(splitSuffix(text)?.suffix, expected);
  const value = unit && parseValue(text, unit);
  if (value !== undefined && unit === 'number') return { kind: 'value', value, unit: undefined };
  if (value !== undefined && unit === (expected ?? unit)) return { kind: 'value', value, unit };
  const { noun, example } = expected === undefined ? ANY_VALUE : NOTATIONS[expected];
  const quoted = text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}…` : text;
  return { kind: 'refused', reason: `"${quoted}" is not ${noun}. Enter one such as ${example}.` };
}

/** Returns the shortest text that {@link readValue} reads as exactly `value`, with a unit if possible. */
export function writeValue(value: number, unit: Unit | undefined): string {
  if (unit === undefined) return String(value);
  const exact = NOTATIONS[unit].suffixes.flatMap((suffix) => {
    const number = Number((value / (parseValue(`1${suffix}`, unit) ?? 1)).toPrecision(WRITTEN_DIGITS_MAX));
    const isExact = parseValue(`${number}${suffix}`, unit) === value;
    const isFraction = Math.abs(number) < 1 && suffix !== NOTATIONS[unit].suffixes[0];
    return isExact && !isFraction ? [{ digits: String(number), suffix }] : [];
  });
  const [best] = exact.toSorted((a, b) => a.digits.length - b.digits.length);
  return best === undefined ? String(value) : best.digits + best.suffix;
}

function unitOfSuffix(suffix: string | undefined, expected: Unit | undefined): Unit | undefined {
  if (suffix === undefined || BITS.test(suffix)) return undefined;
  if (SECONDS_PER_UNIT.has(suffix)) return 'seconds';
  const unit = SUFFIX_UNITS.find(([pattern]) => pattern.test(suffix))?.[1];
  return unit === 'bytes' && expected === 'bytes-per-second' ? expected : unit;
}
