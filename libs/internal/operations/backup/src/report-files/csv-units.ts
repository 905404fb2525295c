/** The units that Grafana appends to the values of a CSV download with "Formatted data". */

export interface Quantity {
  /** The text before the unit. */
  readonly number: string;
  readonly factor: number;
  /** Completes the sentence "values are imported …". */
  readonly result: string;
}

const QUANTITY = /^(.*\d)\s?([^\d\s.,][^\d]*)$/u;
const DATA = /^(?:([kKMGTP])(i?))?([Bb])(\/s)?$/;
const PREFIXES = 'KMGTP';
const SECONDS = { ns: 1e-9, µs: 1e-6, ms: 1e-3, s: 1, min: 60, hour: 3_600, day: 86_400, week: 604_800 };
const COUNTS = { K: 1e3, Mil: 1e6, Bil: 1e9, Tri: 1e12 };
const UNSCALED = ['%', '°C', '°F', 'ops/s', 'req/s', 'io/s', 'p/s'];

const UNITS = new Map<string, Omit<Quantity, 'number'>>([
  ...Object.entries(SECONDS).map(([unit, factor]) => [unit, { factor, result: 'in seconds' }] as const),
  ...Object.entries(COUNTS).map(([unit, factor]) => [unit, { factor, result: 'as plain numbers' }] as const),
  ...UNSCALED.map((unit) => [unit, { factor: 1, result: `in ${unit}` }] as const),
]);

/** Returns undefined unless the cell ends in a known unit. */
export function splitUnit(cell: string): Quantity | undefined {
  const [, number = '', unit = ''] = QUANTITY.exec(cell) ?? [];
  const known = UNITS.get(unit.replace(/(?<=min|hour|day|week)s$/, ''));
  if (known !== undefined) return { number, ...known };
  const [, prefix, binary, base, rate] = DATA.exec(unit) ?? [];
  if (base === undefined) return undefined;
  const power = prefix === undefined ? 0 : PREFIXES.indexOf(prefix.toUpperCase()) + 1;
  const result = `in ${base === 'B' ? 'bytes' : 'bits'}${rate === undefined ? '' : ' per second'}`;
  return { number, factor: (binary === 'i' ? 1_024 : 1_000) ** power, result };
}
