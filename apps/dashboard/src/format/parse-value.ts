import type { Unit } from './units.ts';

const VALUE = /^([-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)\s*(.*)$/i;
const PREFIXED = /^(?:([kmgtp])(i)?)?b?(?:\/s)?$/i;
export const SECONDS_PER_UNIT: ReadonlyMap<string, number> = new Map(
  Object.entries({
    ns: 1e-9,
    us: 1e-6,
    µs: 1e-6,
    ms: 1e-3,
    s: 1,
    m: 60,
    min: 60,
    h: 3_600,
    d: 86_400,
    w: 604_800,
  }),
);
/** A double holds this many decimal digits exactly. */
const EXACT_DIGITS = 15;

/** Splits `1.5 GiB` into its number and its suffix. Returns undefined if it has no number. */
export function splitSuffix(text: string): { readonly number: number; readonly suffix: string } | undefined {
  const [, digits, suffix = ''] = VALUE.exec(text) ?? [];
  return digits === undefined ? undefined : { number: Number(digits), suffix };
}

/**
 * Parses a value as the page shows it: `50` or `50%` for a percentage, `10k`, `1.5GiB`, `20MB/s`, `250ms`.
 * @returns the value in the metric's own unit, or undefined if the text is not such a value.
 */
export function parseValue(text: string, unit: Unit): number | undefined {
  const parts = splitSuffix(text);
  if (parts === undefined) return undefined;
  const value = scale(parts.number, factorOf(parts.suffix, unit));
  return Number.isFinite(value) ? value : undefined;
}

/** Multiplies without the rounding error of binary fractions, so that 0.07 times 100 is 7. */
export function scale(value: number, factor: number): number {
  const product = value * factor;
  return factor === 1 || Number.isInteger(product) ? product : Number(product.toPrecision(EXACT_DIGITS));
}

function factorOf(suffix: string, unit: Unit): number {
  if (suffix === '%' || (suffix === '' && unit === 'percent')) return 0.01;
  if (suffix !== '' && unit === 'seconds') return SECONDS_PER_UNIT.get(suffix) ?? Number.NaN;
  if (unit === 'celsius' && /^°?C$/.test(suffix)) return 1;
  const found = unit === 'percent' ? null : PREFIXED.exec(suffix);
  if (found === null) return Number.NaN;
  const [, prefix, binary] = found;
  const power = prefix === undefined ? 0 : 'kmgtp'.indexOf(prefix.toLowerCase()) + 1;
  return (binary === undefined ? 1_000 : 1_024) ** power;
}
