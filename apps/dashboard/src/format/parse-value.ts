import type { Unit } from './units.ts';

const VALUE = /^([-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)(.*)$/i;
const PREFIXED = /^(?:([kmgt])(i)?)?b?(?:\/s)?$/i;
const SECONDS = new Map(Object.entries({ ms: 1e-3, s: 1, m: 60, min: 60, h: 3_600, d: 86_400 }));

/**
 * Parses a value as the page shows it: `50` or `50%` for a percentage, `10k`, `1.5GiB`, `20MB/s`, `250ms`.
 * @returns the value in the metric's own unit, or undefined if the text is not such a value.
 */
export function parseValue(text: string, unit: Unit): number | undefined {
  const [, digits, suffix = ''] = VALUE.exec(text) ?? [];
  const value = scaled(Number(digits), suffix, unit);
  return Number.isFinite(value) ? value : undefined;
}

function scaled(value: number, suffix: string, unit: Unit): number {
  if (suffix === '%' || (suffix === '' && unit === 'percent')) return value / 100;
  if (suffix !== '' && unit === 'seconds') return value * (SECONDS.get(suffix) ?? Number.NaN);
  const found = unit === 'percent' ? null : PREFIXED.exec(suffix);
  if (found === null) return Number.NaN;
  const [, prefix, binary] = found;
  const power = prefix === undefined ? 0 : 'kmgt'.indexOf(prefix.toLowerCase()) + 1;
  return value * (binary === undefined ? 1_000 : 1_024) ** power;
}
