/**
 * Formats numbers directly into bytes. The output equals `String(value)` (except that -0 keeps its sign), and
 * it is several times faster for typical metric values: integers and numbers with up to six decimals.
 *
 * Distinct decimals of up to 15 digits parse to distinct doubles. If such a decimal parses to `value`, it is
 * therefore the unique shortest representation.
 *
 * Tested by decimal-text.spec.ts.
 */

/** Length of the longest output: `-0.0000012345678901234567`. */
export const NUMBER_BYTES_MAX = 25;

const POWERS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6] as const;
const DECIMALS_MAX = 6;
const EXACT_MAX = 1e15;
/** Digits are written in groups that fit a 32-bit integer. */
const GROUP_DIGITS = 9;
const GROUP = 1e9;

const ZERO = 48;
const MINUS = 45;
const POINT = 46;
/** The digit pairs `00` to `99`, with the first digit in the high byte. */
const PAIRS = Uint16Array.from({ length: 100 }, (_, n) => ((ZERO + n / 10) << 8) | (ZERO + (n % 10)));

/** Writes `value` at offset `at` and returns the end offset. */
export function writeNumber(out: DataView, at: number, value: number): number {
  const size = Math.abs(value);
  if (size < EXACT_MAX) {
    const from = value < 0 || Object.is(value, -0) ? writeByte(out, at, MINUS) : at;
    const whole = Math.floor(size);
    const decimals = whole === size ? 0 : countDecimals(size);
    if (decimals >= 0) {
      const point = writeInteger(out, from, whole);
      if (decimals === 0) return point;
      const fraction = Math.floor((size - whole) * (POWERS[decimals] as number) + 0.5);
      return writeDigits(out, writeByte(out, point, POINT), fraction, decimals);
    }
  }
  return writeAscii(out, at, String(value));
}

/** Writes ASCII `text` at offset `at` and returns the end offset. */
export function writeAscii(out: DataView, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) out.setUint8(at + i, text.charCodeAt(i));
  return at + text.length;
}

/** Returns the number of decimals of a non-integer, or -1 if the fast path cannot represent it exactly. */
function countDecimals(size: number): number {
  for (let decimals = 2; decimals <= DECIMALS_MAX; decimals += 2) {
    const power = POWERS[decimals] as number;
    const digits = Math.floor(size * power + 0.5);
    if (digits >= EXACT_MAX) return -1;
    if (digits / power === size) return Math.floor(digits / 10) * 10 === digits ? decimals - 1 : decimals;
  }
  return -1;
}

function writeInteger(out: DataView, at: number, integer: number): number {
  if (integer < GROUP) return writeDigits(out, at, integer, countDigits(integer | 0));
  const high = Math.floor(integer / GROUP);
  const middle = writeDigits(out, at, high, countDigits(high | 0));
  return writeDigits(out, middle, integer - high * GROUP, GROUP_DIGITS);
}

/** Writes an integer below {@link GROUP}, zero-padded to `count` digits. */
function writeDigits(out: DataView, at: number, integer: number, count: number): number {
  let rest = integer | 0;
  let end = at + count;
  for (; end - at > 1; end -= 2) {
    const hundreds = (rest / 100) | 0;
    out.setUint16(end - 2, PAIRS[rest - hundreds * 100] as number);
    rest = hundreds;
  }
  if (end > at) out.setUint8(at, ZERO + rest);
  return at + count;
}

function countDigits(integer: number): number {
  if (integer < 1e4) return integer < 100 ? (integer < 10 ? 1 : 2) : integer < 1e3 ? 3 : 4;
  if (integer < 1e6) return integer < 1e5 ? 5 : 6;
  return integer < 1e8 ? (integer < 1e7 ? 7 : 8) : 9;
}

function writeByte(out: DataView, at: number, byte: number): number {
  out.setUint8(at, byte);
  return at + 1;
}
