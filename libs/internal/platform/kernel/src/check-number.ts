/**
 * Run-time validation of numeric options and arguments. Types do not cover values from JSON, the environment
 * or plain JavaScript, and NaN is a valid `number`, so each value is checked at the API boundary.
 */
import { Fault } from './fault.ts';

export interface NumberRange {
  /** Default 0. */
  readonly min?: number;
  /** Default `Number.MAX_SAFE_INTEGER`. */
  readonly max?: number;
}

/**
 * Returns `value` if it is an integer within the range.
 * @param name the option's name for the error message, such as `waitMs`.
 * @throws {Fault} `invalid_argument`, reason `number_out_of_range`.
 */
export function checkInteger(name: string, value: number, range: NumberRange = {}): number {
  if (Number.isSafeInteger(value)) return checkNumber(name, value, range);
  throw outOfRange(`${name} is not an integer: ${describe(value)}`);
}

/** Like {@link checkInteger}, but allows fractions. */
export function checkNumber(name: string, value: number, range: NumberRange = {}): number {
  const { min = 0, max = Number.MAX_SAFE_INTEGER } = range;
  if (!Number.isFinite(value)) throw outOfRange(`${name} is not a finite number: ${describe(value)}`);
  if (value < min || value > max) throw outOfRange(`${name} is ${value}, outside the range ${min}..${max}`);
  return value;
}

/**
 * Checks each defined option with {@link checkInteger} and returns `options`. Undefined means the default.
 */
export function checkIntegers<T extends object>(
  options: T,
  ranges: Readonly<Partial<Record<keyof T, NumberRange>>>,
): T {
  for (const [name, range] of Object.entries(ranges) as [string, NumberRange][]) {
    const value = (options as Readonly<Record<string, unknown>>)[name];
    if (value !== undefined) checkInteger(name, value as number, range);
  }
  return options;
}

function outOfRange(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'number_out_of_range' });
}

/** Describes a non-number by its type only, because its content may be long or secret. */
function describe(value: unknown): string {
  return typeof value === 'number' ? String(value) : value === null ? 'null' : `a ${typeof value}`;
}
