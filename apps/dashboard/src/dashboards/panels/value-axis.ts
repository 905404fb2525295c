/** The value axis of a style. It is in the base unit, so that its ticks are round. */
import { unitScaleOf, type Style } from '@ringwatch/dashboards';
import type { ValueAxis } from '../../chart/chart-shape.ts';
import { TICKS_MAX, ticksOf, type Ends } from '../../format/axis.ts';
import { formatTicks, isBinary, type Unit } from '../../format/units.ts';
import { shownText } from '../../shell/shown-name.ts';
import { withAffixes } from './cell-format.ts';

const TICK_CHARACTERS_MAX = 20;
/** The rounding error that the logarithm of an exact power may have. */
const EXPONENT_ERROR = 1e-9;

export function axisOf(style: Style): ValueAxis {
  const { unit: id = 'short', min, max, softMin, softMax, centred, log = false, axisLabel } = style;
  const scale = unitScaleOf(id);
  const unit = scale.base === 'plain' ? 'number' : scale.base;
  const toEnd = (limit: number | undefined): number | undefined =>
    limit === undefined || (log && limit <= 0) ? undefined : limit * scale.factor;
  const ends: ValueAxis['ends'] = (linear, least, most) => {
    const automatic = log ? logarithmicEnds(least, most, unit) : linear;
    const soft = { low: toEnd(softMin) ?? Infinity, high: toEnd(softMax) ?? -Infinity };
    const low = toEnd(min) ?? (soft.low <= (least ?? automatic.low) ? soft.low : automatic.low);
    const high = toEnd(max) ?? (soft.high >= (most ?? automatic.high) ? soft.high : automatic.high);
    const limited = low < high ? { low, high } : automatic;
    const reach = Math.max(-limited.low, limited.high);
    return centred && !log ? { low: -reach, high: reach } : limited;
  };
  return {
    id: JSON.stringify([id, min, max, softMin, softMax, centred]),
    unit,
    label: axisLabel && shownText(axisLabel),
    isLogarithmic: log,
    ends,
    labels: (ticks) =>
      formatTicks(ticks, unit).map((text) => withAffixes(text, scale).slice(0, TICK_CHARACTERS_MAX)),
    ...(log && { ticks: (room, shown) => logarithmicTicks(shown, unit, room) }),
  };
}

function toExponent(value: number, unit: Unit): number {
  return isBinary(unit) ? Math.log2(value) : Math.log10(value);
}

/** A parsed power of ten has no rounding error. */
function toPower(exponent: number, unit: Unit): number {
  const power = isBinary(unit) ? 2 ** exponent : Number(`1e${exponent}`);
  return Math.min(Number.MAX_VALUE, Math.max(Number.MIN_VALUE, power));
}

/** Returns the powers that enclose the points. */
function logarithmicEnds(least: number | null, most: number | null, unit: Unit): Ends {
  const hasPoints = least !== null && most !== null && least > 0 && least <= most;
  if (!hasPoints) return { low: 1, high: 10 };
  const first = Math.floor(toExponent(least, unit));
  const last = Math.ceil(toExponent(most, unit));
  const margin = first === last ? 1 : 0;
  return { low: toPower(first - margin, unit), high: toPower(last + margin, unit) };
}

function logarithmicTicks(ends: Ends, unit: Unit, room: number): number[] {
  const first = Math.ceil(toExponent(ends.low, unit) - EXPONENT_ERROR);
  const last = Math.floor(toExponent(ends.high, unit) + EXPONENT_ERROR);
  if (last <= first) return [...ticksOf(ends, unit, room)];
  const intervals = Math.min(TICKS_MAX - 1, Math.max(2, Math.ceil(room)));
  const stride = Math.ceil((last - first) / intervals);
  const length = Math.floor((last - first) / stride) + 1;
  return Array.from({ length }, (_, index) => toPower(first + index * stride, unit));
}
