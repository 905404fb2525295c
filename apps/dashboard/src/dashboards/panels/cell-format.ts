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
import type { ValueAxis } from '../../chart/chart-shape.ts';
import type { Ends } from '../../format/axis.ts';
import { formatAge, formatExact, formatTicks } from '../../format/units.ts';
import { shownText } from '../../shell/shown-name.ts';

const NO_BOUNDS: Bounds = { min: 0, max: 0 };

function withAffixes(text: string, { symbol, before = '', after = '' }: UnitScale): string {
  const space = symbol !== undefined && /\d$/.test(text) ? ' ' : '';
  return `${before}${text}${space}${symbol ?? ''}${after}`;
}

function formatFromNow(timeMs: number): string {
  const ageMs = Date.now() - timeMs;
  return ageMs < 0 ? `in ${formatAge(-ageMs)}` : `${formatAge(ageMs)} ago`;
}

export function formatNumber(value: number, { unit, decimals }: Style): string {
  const scale = unitScaleOf(unit);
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

/** The axis is in the base unit, so that its ticks are round. */
export function axisOf({ unit: id = 'short', min, max }: Style): ValueAxis {
  const scale = unitScaleOf(id);
  const unit = scale.base === 'plain' ? 'number' : scale.base;
  const labels = (ticks: readonly number[]): string[] =>
    formatTicks(ticks, unit).map((text) => withAffixes(text, scale).slice(0, 20));
  const ends = (automatic: Ends): Ends => {
    const low = min === undefined ? automatic.low : min * scale.factor;
    const high = max === undefined ? automatic.high : max * scale.factor;
    return low < high ? { low, high } : automatic;
  };
  return { id: JSON.stringify([id, min, max]), unit, ends, labels };
}
