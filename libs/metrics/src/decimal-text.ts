/**
 * Numbers as text, written into bytes: what `String(value)` gives, several times faster for the numbers that
 * metrics have, integers and those of up to six decimals.
 *
 * Fifteen digits tell any two doubles apart. So when a decimal number of no more digits is read as `value`,
 * no other one so short is, and it is the shortest that there is.
 *
 * Tested by decimal-text.spec.ts.
 */

/** The longest text of a number: `-0.0000012345678901234567`. */
export const NUMBER_BYTES_MAX = 25;

const POWERS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6] as const;
const DECIMALS_MAX = 6;
const EXACT_MAX = 1e15;
/** Digits that are written at a time: so many fit into an integer of 32 bits. */
const GROUP_DIGITS = 9;
const GROUP = 1e9;

const ZERO = 48;
const MINUS = 45;
const POINT = 46;

/** Writes `value` from `at` on. @returns where it ends. */
export function writeNumber(out: Uint8Array, at: number, value: number): number {
  const size = Math.abs(value);
  if (size < EXACT_MAX) {
    const from = value < 0 || Object.is(value, -0) ? writeByte(out, at, MINUS) : at;
    if (Math.floor(size) === size) return writeInteger(out, from, size);
    const end = writeDecimal(out, from, size);
    if (end > 0) return end;
  }
  const text = String(value);
  for (let i = 0; i < text.length; i++) out[at + i] = text.charCodeAt(i);
  return at + text.length;
}

/** @returns where it ends; 0 when the text is longer, or another one. */
function writeDecimal(out: Uint8Array, at: number, size: number): number {
  for (let decimals = 1; decimals <= DECIMALS_MAX; decimals++) {
    const power = POWERS[decimals] as number;
    const digits = Math.floor(size * power + 0.5);
    if (digits >= EXACT_MAX) return 0;
    if (digits / power !== size) continue;
    const whole = Math.floor(digits / power);
    const point = writeInteger(out, at, whole);
    return writeDigits(out, writeByte(out, point, POINT), digits - whole * power, decimals);
  }
  return 0;
}

function writeInteger(out: Uint8Array, at: number, integer: number): number {
  if (integer < GROUP) return writeDigits(out, at, integer, countDigits(integer));
  const high = Math.floor(integer / GROUP);
  return writeDigits(out, writeInteger(out, at, high), integer - high * GROUP, GROUP_DIGITS);
}

/** The last `count` digits of an integer below {@link GROUP}. */
function writeDigits(out: Uint8Array, at: number, integer: number, count: number): number {
  let rest = integer | 0;
  for (let i = at + count - 1; i >= at; i--) {
    const tens = (rest / 10) | 0;
    out[i] = ZERO + rest - tens * 10;
    rest = tens;
  }
  return at + count;
}

function countDigits(integer: number): number {
  let count = 1;
  for (let power = 10; power <= integer; power *= 10) count++;
  return count;
}

function writeByte(out: Uint8Array, at: number, byte: number): number {
  out[at] = byte;
  return at + 1;
}
