/** Writes values in the units of a document, with the page's formatter. */
import {
  appearanceOf,
  unitScaleOf,
  type Bounds,
  type Cell,
  type Style,
  type StyledField,
  type UnitScale,
} from '@ringwatch/dashboards';
import { formatAge, formatExact } from '../../format/units.ts';
import { shownText } from '../../shell/shown-name.ts';

const NO_BOUNDS: Bounds = { min: 0, max: 0 };

export function withAffixes(text: string, { symbol, before = '', after = '' }: UnitScale): string {
  const space = symbol !== undefined && /\d$/.test(text) ? ' ' : '';
  return `${before}${text}${space}${symbol ?? ''}${after}`;
}

function formatFromNow(timeMs: number): string {
  const ageMs = Date.now() - timeMs;
  return ageMs < 0 ? `in ${formatAge(-ageMs)}` : `${formatAge(ageMs)} ago`;
}

export function formatNumber(value: number, { unit, decimals }: Style): string {
  const scale = unitScaleOf(unit, value);
  if (!Number.isFinite(value)) return String(value).replace('Infinity', '∞');
  if (scale.words) return scale.words[value === 0 ? 0 : 1];
  if (scale.isRelative) return formatFromNow(value * scale.factor * 1_000);
  return withAffixes(formatExact(value * scale.factor, scale.base, decimals), scale);
}

/** Returns the mapped text of a value, or the value with its unit. */
export function formatCell(cell: Cell, { style, type }: Pick<StyledField, 'style' | 'type'>): string {
  const { text } = appearanceOf(cell, style, NO_BOUNDS);
  if (text !== undefined) return shownText(text);
  if (cell === null) return '–';
  if (typeof cell === 'number') return formatNumber(cell, type === 'time' ? { unit: 'dateTime' } : style);
  // A label such as a version stays as it is, unless it has a real unit.
  const hasUnit = !['short', 'none', 'string'].includes(style.unit ?? 'none');
  return hasUnit && /^-?\d+(\.\d+)?$/.test(cell) ? formatNumber(Number(cell), style) : shownText(cell);
}
