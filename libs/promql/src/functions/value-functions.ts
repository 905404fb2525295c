/** The functions that change each value of an instant vector, given up to two scalar arguments. */

/** Undefined removes the sample. */
export type ValueFunction = (
  value: number,
  first: number | undefined,
  second: number | undefined,
) => number | undefined;

const DAY_MS = 86_400_000;

/** The value is a time in Unix seconds. All fields are in UTC. */
function ofDate(field: (date: Date) => number): ValueFunction {
  return (seconds) => field(new Date(Math.trunc(seconds) * 1_000));
}

function dayOfYear(date: Date): number {
  const first = new Date(0).setUTCFullYear(date.getUTCFullYear());
  return Math.floor((date.getTime() - first) / DAY_MS) + 1;
}

function daysInMonth(date: Date): number {
  date.setUTCMonth(date.getUTCMonth() + 1, 0);
  return date.getUTCDate();
}

export const VALUE_FUNCTIONS: Readonly<Record<string, ValueFunction>> = {
  abs: Math.abs,
  ceil: Math.ceil,
  floor: Math.floor,
  exp: Math.exp,
  sqrt: Math.sqrt,
  ln: Math.log,
  log2: Math.log2,
  log10: Math.log10,
  sgn: Math.sign,
  sin: Math.sin,
  cos: Math.cos,
  tan: Math.tan,
  asin: Math.asin,
  acos: Math.acos,
  atan: Math.atan,
  sinh: Math.sinh,
  cosh: Math.cosh,
  tanh: Math.tanh,
  asinh: Math.asinh,
  acosh: Math.acosh,
  atanh: Math.atanh,
  rad: (degrees) => (degrees * Math.PI) / 180,
  deg: (radians) => (radians * 180) / Math.PI,
  // Dividing by the inverse has less rounding error for multiples such as 0.1.
  round: (value, multiple = 1) => Math.floor(value * (1 / multiple) + 0.5) / (1 / multiple),
  clamp: (value, min = 0, max = 0) => (max < min ? undefined : Math.max(min, Math.min(max, value))),
  clamp_min: (value, min = 0) => Math.max(min, value),
  clamp_max: (value, max = 0) => Math.min(max, value),
  minute: ofDate((date) => date.getUTCMinutes()),
  hour: ofDate((date) => date.getUTCHours()),
  day_of_week: ofDate((date) => date.getUTCDay()),
  day_of_month: ofDate((date) => date.getUTCDate()),
  day_of_year: ofDate(dayOfYear),
  days_in_month: ofDate(daysInMonth),
  month: ofDate((date) => date.getUTCMonth() + 1),
  year: ofDate((date) => date.getUTCFullYear()),
};
