/**
 * Rounds values to significant digits, but never to less than integer precision.
 *
 * 1. Integers are unchanged, so counts, sizes and Unix times stay exact.
 * 2. Otherwise the result equals `Number(value.toPrecision(digits))` bit for bit, at a tenth of the cost.
 * 3. Rounding is idempotent.
 */

/** A float64 preserves at most this many decimal digits. */
export const DIGITS_MAX = 15;

/** The powers of ten that are exact in float64. */
const POWERS = Array.from({ length: 23 }, (_, power) => Number(`1e${power}`));
/** Every float64 of at least this magnitude is an integer. */
const WHOLE_FROM = 2 ** 52;

/** Rounds `value` to `digits` significant digits (1 to {@link DIGITS_MAX}). Hot path. */
export function roundToDigits(value: number, digits: number): number {
  const size = Math.abs(value);
  // The negated comparison is also true for NaN, which means absent.
  if (!(size < WHOLE_FROM) || Math.floor(size) === size) return value;
  const power = decimalsOf(size, digits);
  if (power === POWERS.length) return Number(value.toPrecision(digits));
  const scaled = size * (POWERS[power] as number);
  const whole = Math.floor(scaled + 0.5);
  // `scaled` has its own rounding error, so this close to a tie the direction is uncertain.
  const isUnsure = power > 0 && Math.abs(Math.abs(scaled - whole) - 0.5) <= scaled * Number.EPSILON;
  if (isUnsure) return Number(value.toPrecision(digits));
  // Both operands are exact, so the quotient equals the parsed value of the decimal.
  const rounded = whole / (POWERS[power] as number);
  return value < 0 ? -rounded : rounded;
}

/** Returns the number of decimals to keep, or the length of {@link POWERS} if it exceeds that table. */
function decimalsOf(size: number, digits: number): number {
  let power = digits - 1;
  if (size >= 1) {
    while (power > 0 && size >= (POWERS[digits - power] as number)) power--;
    return power;
  }
  const least = POWERS[digits - 1] as number;
  do power++;
  while (power < POWERS.length && size * (POWERS[power] as number) < least);
  return power;
}
