/** Formats floats as Go's `strconv.FormatFloat` does. `toFixed` differs: it rounds exact ties up. */

/** The number 0.DIGITS × 10^point. `digits` has no trailing zeros, and is empty for zero. */
interface Decimal {
  readonly digits: string;
  readonly point: number;
}

const ZERO: Decimal = { digits: '', point: 0 };
const bits = new DataView(new ArrayBuffer(8));

function trimmed(digits: string, point: number): Decimal {
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return end === 0 ? ZERO : { digits: digits.slice(0, end), point };
}

function shortestDecimal(size: number): Decimal {
  const [mantissa = '', exponent] = size.toExponential().split('e');
  return trimmed(mantissa.replace('.', ''), Number(exponent) + 1);
}

function exactDecimal(size: number): Decimal {
  if (size === 0) return ZERO;
  bits.setFloat64(0, size);
  const word = bits.getBigUint64(0);
  const [biased, fraction] = [Number(word >> 52n), BigInt.asUintN(52, word)];
  const mantissa = biased === 0 ? fraction : fraction | (1n << 52n);
  const power = Math.max(biased, 1) - 1075;
  const digits = String(power >= 0 ? mantissa << BigInt(power) : mantissa * 5n ** BigInt(-power));
  return trimmed(digits, digits.length + Math.min(power, 0));
}

/** Keeps the first `count` digits. An exact tie rounds to the even digit. */
function rounded({ digits, point }: Decimal, count: number): Decimal {
  if (count < 0) return ZERO;
  const [kept, rest] = [digits.slice(0, count), digits.slice(count)];
  const isUp = rest === '5' ? Number(kept.at(-1) ?? 0) % 2 === 1 : rest > '5';
  if (!isUp) return trimmed(kept, point);
  const raised = String(BigInt(kept) + 1n);
  return trimmed(raised, point + raised.length - kept.length);
}

function fixedForm({ digits, point }: Decimal, decimals: number): string {
  const whole = point > 0 ? digits.slice(0, point).padEnd(point, '0') : '0';
  const fraction = point > 0 ? digits.slice(point) : '0'.repeat(-point) + digits;
  return decimals > 0 ? `${whole}.${fraction.padEnd(decimals, '0')}` : whole;
}

function exponentForm({ digits, point }: Decimal, decimals: number): string {
  const power = digits === '' ? 0 : point - 1;
  const exponent = String(Math.abs(power)).padStart(2, '0');
  return `${fixedForm({ digits, point: 1 }, decimals)}e${power < 0 ? '-' : '+'}${exponent}`;
}

function formatSize(size: number, verb: 'e' | 'f' | 'g', precision: number | undefined): string {
  if (verb !== 'g') {
    const [exact, decimals] = [exactDecimal(size), precision ?? 6];
    if (verb === 'e') return exponentForm(rounded(exact, decimals + 1), decimals);
    return fixedForm(rounded(exact, exact.point + decimals), decimals);
  }
  const count = Math.max(precision ?? 6, 1);
  const decimal = precision === undefined ? shortestDecimal(size) : rounded(exactDecimal(size), count);
  const power = decimal.point - 1;
  if (power < -4 || power >= count) return exponentForm(decimal, decimal.digits.length - 1);
  return fixedForm(decimal, decimal.digits.length - decimal.point);
}

/** Without a precision, `e` and `f` print 6 decimals, and `g` the fewest digits that identify the value. */
export function formatFloat(value: number, verb: 'e' | 'f' | 'g', precision?: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  return (value < 0 || Object.is(value, -0) ? '-' : '') + formatSize(Math.abs(value), verb, precision);
}
