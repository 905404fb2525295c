/**
 * Formats numbers for display. Axes, legends, cards and tables share one formatter per unit.
 *
 * 1. A value keeps its significant digits at any magnitude. Outside the range of the unit prefixes it gets an
 *    exponent (`5.90e-8`), and it never shows as `0.00`.
 * 2. Units roll over after rounding: 1,048,575 bytes are `1.00 MiB`, not `1024 KiB`.
 * 3. Distinct ticks have distinct labels ({@link formatTicks}).
 * 4. A ratio near 1 or 100 % keeps the first digit of its distance from it: `99.96 %`, not `100 %`.
 */
import { formatInstant, instantTicks, isInstant } from './instant.ts';

export type Unit =
  | 'percent'
  | 'bytes'
  | 'bytes-per-second'
  | 'seconds'
  | 'instant'
  | 'per-second'
  | 'celsius'
  | 'number';

const ABSENT = '–';
/** 17 significant digits distinguish any two doubles. */
const DIGITS_MAX = 17;
/** The maximum that `toFixed` accepts. */
const DECIMALS_MAX = 100;
/** Smaller numbers use an exponent if there is no smaller unit. */
const PLAIN_MIN = 0.001;
/** Larger percentages use an exponent. */
const PERCENT_MAX = 1_000_000;
/** A smaller relative difference between two values is a floating-point error. */
const NOISE = 1e-10;
/** The relative distances from 1 or 100 that guarantee 4 covers. */
const NEAR_WHOLE = { least: 5e-7, most: 0.01 };
/** The significant digits of a value in a saved dashboard. */
const EXACT_DIGITS = 3;

/** One multiple of a unit. It equals `size` base units and is used for values of at least `from`. */
interface Step {
  readonly name: string;
  readonly size: number;
  readonly from: number;
}

interface Ladder {
  readonly steps: readonly Step[];
  /** Values of at least this size use an exponent instead of the largest multiple. */
  readonly end: number;
}

const BYTES = ladder(1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']);
const COUNTS = ladder(1000, ['', 'k', 'M', 'G', 'T', 'P', 'E']);
const SECONDS: Ladder = {
  steps: [
    { name: 'ns', size: 1e-9, from: 0 },
    { name: 'µs', size: 1e-6, from: 1e-6 },
    { name: 'ms', size: 1e-3, from: 1e-3 },
    { name: 's', size: 1, from: 1 },
    { name: 'min', size: 60, from: 120 },
    { name: 'h', size: 3_600, from: 3_600 },
    { name: 'd', size: 86_400, from: 172_800 },
  ],
  end: 86_400 * 1e6,
};

/** How a number is written. */
interface Style {
  /** Keeps trailing zeros, so that a changing value keeps its width. */
  readonly steady: boolean;
  /** The least number of significant digits. Each unit also has its own minimum. */
  readonly digitsMin: number;
  /** Replaces the significant digits with a fixed number of decimals. */
  readonly decimals?: number | undefined;
}

/**
 * Formats `value` with its unit. Percentages are given as ratios (0.25 is 25 %), and an absent value is a
 * dash. Trailing zeros are kept (`1.10`) so that a changing value keeps its width, except for integers and
 * zero.
 */
export function formatValue(value: number | null | undefined, unit: Unit, digitsMin = 0): string {
  return format(value, unit, { steady: true, digitsMin });
}

/** Returns the distance between two values, or 0 if it is only a floating-point error. */
export function spreadOf(min: number, max: number): number {
  const spread = max - min;
  return spread > Math.max(-min, max) * NOISE ? spread : 0;
}

/** Returns the significant digits that tell the values of a chart apart. */
export function digitsAmong(columns: readonly (readonly (number | null)[])[]): number {
  let min = Infinity;
  let max = -Infinity;
  for (const column of columns) {
    for (const value of column) {
      min = Math.min(min, value ?? min);
      max = Math.max(max, value ?? max);
    }
  }
  const spread = spreadOf(min, max);
  return spread > 0 ? Math.ceil(Math.log10(Math.max(-min, max) / spread)) + 1 : 0;
}

/** Formats `value` with fixed decimals, or with at least three significant digits. */
export function formatExact(
  value: number,
  unit: Unit | 'plain',
  decimals: number | undefined,
  digitsMin = 0,
): string {
  const style = { steady: decimals !== undefined, digitsMin: Math.max(EXACT_DIGITS, digitsMin), decimals };
  return unit === 'plain' ? plain(value, 3, nearWhole(value, style)) : format(value, unit, style);
}

/** Formats `value` for a scale, without trailing zeros. */
export function formatTick(value: number, unit: Unit): string {
  return format(value, unit, { steady: false, digitsMin: 0 });
}

/** Formats axis labels with enough digits to make distinct ticks distinct. */
export function formatTicks(ticks: readonly number[], unit: Unit): readonly string[] {
  if (unit === 'instant') {
    return instantTicks(ticks) ?? formatTicks(ticks, 'seconds'); // Never mix dates and durations.
  }
  const different = new Set(ticks).size;
  let labels: readonly string[] = [];
  // Distinct labels are not enough: the ticks 1.005 and 1.015 must not read 1 and 1.02.
  const least = digitsAmong([ticks]) + 1;
  for (let digitsMin = Math.min(least, DIGITS_MAX); digitsMin <= DIGITS_MAX; digitsMin++) {
    labels = ticks.map((tick) => format(tick, unit, { steady: false, digitsMin }));
    if (new Set(labels).size === different) break;
  }
  return labels;
}

function format(value: number | null | undefined, unit: Unit, style: Style): string {
  if (value === null || value === undefined || !Number.isFinite(value)) return ABSENT;
  switch (unit) {
    case 'percent':
      return `${percent(value, style)} %`;
    case 'bytes':
      return isSmallWhole(value, style) ? `${value || 0} B` : onLadder(value, BYTES, style);
    case 'bytes-per-second':
      return `${onLadder(value, BYTES, style)}/s`;
    case 'seconds':
      return value === 0
        ? '0 s'
        : onLadder(value, SECONDS, { ...style, steady: style.decimals !== undefined });
    case 'instant':
      return isInstant(value) ? formatInstant(value) : format(value, 'seconds', style);
    case 'per-second':
      return `${onLadder(value, COUNTS, style)}/s`;
    case 'celsius':
      return `${plain(value, 3, style)} °C`;
    case 'number':
      return isSmallWhole(value, style)
        ? String(value || 0)
        : onLadder(value, COUNTS, nearWhole(value, style));
  }
}

/** Adds the digits that show the distance of `value` from 1 or 100. */
function nearWhole(value: number, style: Style): Style {
  const whole = value < 10 ? 1 : 100;
  const distance = Math.abs(value / whole - 1);
  if (distance < NEAR_WHOLE.least || distance > NEAR_WHOLE.most) return style;
  const digits = Math.ceil(-Math.log10(Number(distance.toPrecision(1)))) + (value > whole ? 1 : 0);
  return { ...style, digitsMin: Math.max(style.digitsMin, digits) };
}

/** Returns true for units with binary (1024-based) prefixes. */
export function isBinary(unit: Unit): boolean {
  return unit === 'bytes' || unit === 'bytes-per-second';
}

/** Infers a metric's unit from its name, following the Prometheus naming conventions. */
export function unitOf(metricName: string): Unit {
  const counter = metricName.endsWith('_total');
  const name = counter ? metricName.slice(0, -'_total'.length) : metricName;
  if (name.endsWith('_bytes')) return counter ? 'bytes-per-second' : 'bytes';
  if (!counter && /_time(stamp)?_seconds$/.test(name)) return 'instant';
  // Seconds per second are a share of time.
  if (name.endsWith('_seconds')) return counter ? 'percent' : 'seconds';
  if (name.endsWith('_ratio')) return 'percent';
  if (name.endsWith('_celsius')) return 'celsius';
  return counter ? 'per-second' : 'number';
}

/** Formats a duration: `4 s`, `12 min`, `3 h`, `5 d`. */
export function formatAge(ms: number): string {
  const s = Math.max(0, ms) / 1000;
  if (s < 60) return `${Math.floor(s)} s`;
  if (s < 3_600) return `${Math.floor(s / 60)} min`;
  if (s < 86_400) return `${Math.floor(s / 3_600)} h`;
  return `${Math.floor(s / 86_400)} d`;
}

function ladder(base: number, names: readonly string[]): Ladder {
  const steps = names.map((name, i) => ({ name, size: base ** i, from: i === 0 ? 0 : base ** i }));
  return { steps, end: base ** names.length };
}

/** Formats `value` in the largest multiple that it reaches after rounding, or with an exponent beyond it. */
function onLadder(value: number, { steps, end }: Ladder, style: Style): string {
  const size = Math.abs(value);
  let at = steps.findLastIndex(({ from }) => size >= from);
  const next = steps[at + 1];
  let step = steps[at] as Step;
  let rest = value / step.size;
  const digits = (): number => (step.name === 'B' ? 2 : 3);
  if (next !== undefined && Math.abs(rounded(rest, digits(), style)) * step.size >= next.from) {
    step = steps[++at] as Step;
    rest = (Math.sign(value) * step.from) / step.size;
  }
  const beyond = size >= end || Math.abs(rounded(rest, digits(), style)) * step.size >= end;
  if (beyond) return withName(exponent(value, style), steps.find((each) => each.size === 1) as Step);
  return withName(plain(rest, digits(), style), step);
}

function withName(number: string, { name }: Step): string {
  return name === '' ? number : `${number} ${name}`;
}

function percent(ratio: number, style: Style): string {
  const shown = ratio < 2 ? nearWhole(ratio, style) : style;
  if (Math.abs(ratio) * 100 < PERCENT_MAX) return plain(ratio * 100, 2, shown);
  // Add 2 to the exponent instead of multiplying by 100, which could overflow.
  return exponent(ratio, style).replace(/\d+$/, (power) => String(Number(power) + 2));
}

/**
 * Formats `digits` significant digits, or at most two below 1 (`1.23`, `0.12`). Integer digits are never
 * dropped, and very small values use an exponent.
 */
function plain(value: number, digits: number, style: Style): string {
  const size = Math.abs(value);
  if (size === 0) return '0';
  if (size < PLAIN_MIN && style.decimals === undefined) return exponent(value, style);
  const text = rounded(value, digits, style).toFixed(decimalsOf(value, digits, style));
  return style.steady ? text : String(Number(text));
}

function rounded(value: number, digits: number, style: Style): number {
  return Number(value.toFixed(decimalsOf(value, digits, style)));
}

/** Returns the decimals for `digits` significant digits after rounding: 9.996 becomes 10.0, so it has one. */
function decimalsOf(value: number, digits: number, { digitsMin, decimals }: Style): number {
  if (decimals !== undefined) return decimals;
  const size = Math.abs(value);
  const wanted = Math.min(DIGITS_MAX, Math.max(digitsMin, size < 1 ? Math.min(digits, 2) : digits));
  const power = Math.floor(Math.log10(Number(size.toPrecision(wanted)) || 1));
  return Math.min(DECIMALS_MAX, Math.max(0, wanted - 1 - power));
}

/** `5.90e-8`, `1.00e22`. */
function exponent(value: number, { steady, digitsMin }: Style): string {
  const text = value.toExponential(Math.min(DIGITS_MAX, Math.max(3, digitsMin)) - 1);
  return (steady ? text : text.replace(/\.?0+e/, 'e')).replace('e+', 'e');
}

/** Most unitless values are counts, which need no decimals. */
function isSmallWhole(value: number, { decimals }: Style): boolean {
  return !decimals && Number.isInteger(value) && Math.abs(value) < 1000;
}
