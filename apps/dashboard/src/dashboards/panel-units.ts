/** Maps the units of Explore and of typed values to those of panels, and back. */
import { scale } from '../format/parse-value.ts';
import { readValue, writeValue, type TypedValue } from '../format/typed-value.ts';
import type { Unit } from '../format/units.ts';

export const UNIT_IDS: Readonly<Record<Unit, string>> = {
  number: 'short',
  percent: 'percentunit',
  bytes: 'bytes',
  'bytes-per-second': 'binBps',
  'per-second': 'perSecond',
  seconds: 's',
  instant: 'unixSeconds',
  celsius: 'celsius',
};

/** A unit that Explore lacks becomes a plain number. */
export function exploreUnitOf(id: string | undefined): Unit {
  const units = Object.keys(UNIT_IDS) as Unit[];
  return units.find((unit) => UNIT_IDS[unit] === id) ?? 'number';
}

/** The further units of panels that a typed unit converts to, with their multiple of its base unit. */
const CONVERTED: ReadonlyMap<string | undefined, readonly [Unit, factor: number]> = new Map([
  ['percent', ['percent', 100]],
  ['ms', ['seconds', 1_000]],
  ['decbytes', ['bytes', 1]],
  ['Bps', ['bytes-per-second', 1]],
  ['reqps', ['per-second', 1]],
  ['ops', ['per-second', 1]],
]);

/** Reads a value in the scale of a panel's unit. `90%` is 0.9 for `percentunit`, and 90 for `percent`. */
export function readPanelValue(text: string, id: string | undefined): TypedValue {
  const [unit, factor] = CONVERTED.get(id) ?? [exploreUnitOf(id), 1];
  const typed = readValue(text, unit);
  if (typed.kind === 'refused' || typed.unit === undefined) return typed;
  return { ...typed, value: scale(typed.value, factor) };
}

export function writePanelValue(value: number, id: string | undefined): string {
  return writeValue(value, exploreUnitOf(id));
}
