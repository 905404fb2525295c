/** Compares the values of imported panels with Grafana's own library: quantity, unit and digits. */
import { createRequire } from 'node:module';
import { readDashboardFile } from '@ringwatch/dashboards';
import { expect, test } from 'vitest';
import { formatNumber } from '../dashboards/panels/cell-format.ts';

// Only a bundler can load the library's ES modules.
const grafana: typeof import('@grafana/data') = createRequire(import.meta.url)('@grafana/data');
const UNITS = grafana.getValueFormats().flatMap(({ submenu }) => submenu.map(({ value }) => value));
const CUSTOM_UNITS = ['suffix: pods', 'prefix:~', 'si:mF', 'si:J', 'count:pods', 'currency:¤', 'pods'];
/** Dates, clocks and words are no number with a unit. Most currencies have their ISO code as the symbol. */
const NOT_QUANTITIES = /^(dateTime|dt|clock|bool|currency(?!USD|EUR|:))/;
const PREFIXES: [string, number][] = [
  ...'f,p,n,µ,m,,k,M,G,T,P,E,Z,Y'.split(',').map((name, i): [string, number] => [name, 1e3 ** (i - 5)]),
  ...'Ki Mi Gi Ti Pi Ei Zi'.split(' ').map((name, i): [string, number] => [name, 1024 ** (i + 1)]),
  ...Object.entries({ K: 1e3, Mil: 1e6, Bil: 1e9 }),
];
const SECONDS: Record<string, number> = {
  min: 60,
  h: 3_600,
  hour: 3_600,
  d: 86_400,
  day: 86_400,
  week: 604_800,
  year: 31_556_900,
};
/** The page's spelling of Grafana's symbols. */
const SYMBOLS: Record<string, string> = {
  '%H': '%',
  dbm: 'dBm',
  si: 'psi',
  c: 'counts',
  rd: 'reads',
  wr: 'writes',
  io: 'I/O',
  evt: 'events',
  evts: 'events',
  rec: 'records',
  msgs: 'msg',
};

function importStat(unit: string | undefined, decimals?: number) {
  const panel = { type: 'stat', targets: [{ expr: 'up' }], fieldConfig: { defaults: { unit, decimals } } };
  const bytes = new TextEncoder().encode(JSON.stringify({ panels: [panel] }));
  const { dashboard, notes } = readDashboardFile(bytes, 'a.json').dashboards[0]!;
  return {
    notes,
    ours: (value: number) => formatNumber(value, dashboard.rows[0]!.panels[0]!.style ?? {}),
    theirs: (value: number) =>
      grafana.formattedValueToString(grafana.getValueFormat(unit ?? 'none')(value, decimals)),
  };
}

/** Returns each way to read a text: `5 mm` is 5 of `mm`, or 0.005 of `m`. */
function readQuantities(text: string): { size: number; symbol: string }[] {
  const [, before, digits, after = ''] =
    /^(\D*)([\d.]+(?:e[+-]?\d+)?)(.*)$/.exec(text.replaceAll(/[ ,]/g, '')) ?? [];
  const seconds = SECONDS[after.replace(/s$/, '')];
  const readings = PREFIXES.filter(([name]) => after.startsWith(name)).map(([name, factor]) => {
    const symbol = `${before}${after.slice(name.length)}`.replace(/\/m$/, '/min');
    return {
      size: Number(digits) * factor,
      symbol: symbol.replace(/^[^/]+/, (noun) => SYMBOLS[noun] ?? noun),
    };
  });
  return seconds === undefined ? readings : [...readings, { size: Number(digits) * seconds, symbol: 's' }];
}

function isSameQuantity(ours: string, theirs: string): boolean {
  return readQuantities(ours).some((a) =>
    readQuantities(theirs).some((b) => a.symbol === b.symbol && Math.abs(a.size / b.size - 1) < 0.002),
  );
}

test('every unit of Grafana shows the same quantity, or the import reports it', () => {
  const units = [...UNITS, ...CUSTOM_UNITS].filter((unit) => !NOT_QUANTITIES.test(unit));
  const converted = units.filter((unit) => importStat(unit).notes.length === 0);
  const differences = converted.flatMap((unit) => {
    const { ours, theirs } = importStat(unit, 4);
    const value = [1.5, 0.25, 75, 1_499, 2_500_000].find((each) => !isSameQuantity(ours(each), theirs(each)));
    return value === undefined ? [] : `${unit}: ${ours(value)} instead of ${theirs(value)}`;
  });
  expect(differences).toEqual([]);
  expect(units.filter((unit) => !converted.includes(unit))).toEqual(['hex0x', 'hex']);
});

test('other currencies have their code', () => {
  const currencies = UNITS.filter((unit) => /^currency(?!USD|EUR)/.test(unit));
  expect(currencies.map((unit) => importStat(unit).ours(5))).toEqual(
    currencies.map((unit) => unit.replace('currency', '5 ')),
  );
});

test.each(['bool', 'bool_yes_no', 'bool_on_off'])('the unit %s has the same words', (unit) => {
  const { ours, theirs } = importStat(unit);
  expect([0, 1, 2].map(ours)).toEqual([0, 1, 2].map(theirs));
});

const digitsOf = (text: string): string | undefined => /-?[\d.]+/.exec(text)?.[0];
const VALUES = [0.004, 0.25, 0.9961, 1, 5, 12.345, -42.42, 99.5, 1_499];
const COMMON = [
  undefined,
  'short',
  'percent',
  'percentunit',
  'bytes',
  'Bps',
  'reqps',
  'celsius',
  'ms',
  'volt',
];

test.each(COMMON)('fixed decimals give the same number in the unit %s', (unit) => {
  // Below 1, Grafana writes millibytes, and the page writes microseconds.
  const values = VALUES.filter((value) => Math.abs(value) >= 1 || (unit !== 'Bps' && unit !== 'ms'));
  for (const decimals of [0, 1, 3]) {
    const { ours, theirs } = importStat(unit, decimals);
    expect(values.map(ours).map(digitsOf)).toEqual(values.map(theirs).map(digitsOf));
  }
});

test.each(COMMON)('automatic decimals are at least as exact in the unit %s', (unit) => {
  const { ours, theirs } = importStat(unit);
  const exact = importStat(unit, 10);
  const errorOf = (text: string, full: string) =>
    Math.abs(Number(digitsOf(text)) / Number(digitsOf(full)) - 1);
  const coarser = VALUES.filter(
    (value) => errorOf(ours(value), exact.ours(value)) > errorOf(theirs(value), exact.theirs(value)) + 1e-9,
  );
  expect(coarser).toEqual([]);
});

test('a stat without a unit keeps its digits', () => {
  expect(importStat(undefined).ours(0.9961)).toBe('0.996');
  expect(importStat(undefined, 0).ours(1_499)).toBe('1499');
  expect(importStat('percentunit').ours(0.996)).toBe('99.6 %');
});
