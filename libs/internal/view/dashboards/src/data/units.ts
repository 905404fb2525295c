/** The units of a document. Their ids are Grafana's, and any other text is written after the number. */

export interface UnitScale {
  /** `number` has decimal prefixes, `bytes` has binary prefixes, and `plain` has none. */
  readonly base: 'number' | 'plain' | 'bytes' | 'percent' | 'seconds' | 'instant' | 'celsius';
  /** Converts a value to the base unit. The base of `percent` is a ratio. */
  readonly factor: number;
  /** Joins the prefix, as in `kW`. */
  readonly symbol?: string;
  readonly before?: string;
  readonly after?: string;
  /** The texts for zero and for other values. */
  readonly words?: readonly [string, string];
  /** An instant is written as its distance from now, such as `5 min ago`. */
  readonly isRelative?: boolean;
}

const UNITS = new Map<string, UnitScale>();

function define(ids: string, base: UnitScale['base'], rest: Partial<UnitScale> = {}): void {
  for (const id of ids.split(' ')) UNITS.set(id, { base, factor: 1, ...rest });
}

/** Each id is `step` times the previous one. */
function defineMultiples(
  ids: string,
  step: number,
  base: UnitScale['base'],
  rest: Partial<UnitScale> = {},
): void {
  for (const [power, id] of ids.split(' ').entries())
    define(id, base, { ...rest, factor: (rest.factor ?? 1) * step ** power });
}

define('short sishort sci', 'number');
define('none string locale', 'plain');
define('percentunit', 'percent');
define('percent humidity', 'percent', { factor: 0.01 });
define('unixSeconds', 'instant');
define('dateTimeFromNow', 'instant', { factor: 0.001, isRelative: true });
define('perSecond', 'number', { after: '/s' });
define('celsius', 'celsius');
defineMultiples('bytes kbytes mbytes gbytes tbytes pbytes', 1_024, 'bytes');
defineMultiples('binBps KiBs MiBs GiBs TiBs PiBs', 1_024, 'bytes', { after: '/s' });
defineMultiples('decbytes deckbytes decmbytes decgbytes dectbytes decpbytes', 1_000, 'number', {
  symbol: 'B',
});
defineMultiples('Bps KBs MBs GBs TBs PBs', 1_000, 'number', { symbol: 'B/s' });
defineMultiples('bps Kbits Mbits Gbits Tbits Pbits', 1_000, 'number', { symbol: 'b/s' });
defineMultiples('binbps Kibits Mibits Gibits Tibits Pibits', 1_024, 'number', { symbol: 'b/s' });
defineMultiples('mwatt watt kwatt megwatt gwatt', 1_000, 'number', { symbol: 'W', factor: 0.001 });
defineMultiples('mvolt volt kvolt', 1_000, 'number', { symbol: 'V', factor: 0.001 });
defineMultiples('mamp amp kamp', 1_000, 'number', { symbol: 'A', factor: 0.001 });
defineMultiples('watth kwatth mwatth', 1_000, 'number', { symbol: 'Wh' });
defineMultiples('rothz rotkhz rotmhz rotghz', 1_000, 'number', { symbol: 'Hz' });
defineMultiples('mamph amph kamph', 1_000, 'number', { symbol: 'Ah', factor: 0.001 });
defineMultiples('mohm ohm kohm Mohm', 1_000, 'number', { symbol: 'Ω', factor: 0.001 });
defineMultiples('voltamp kvoltamp', 1_000, 'number', { symbol: 'VA' });
defineMultiples('Hs KHs MHs GHs THs PHs EHs', 1_000, 'number', { symbol: 'H/s' });
defineMultiples('flops kflops mflops gflops tflops pflops eflops', 1_000, 'number', { symbol: 'FLOPS' });
define('bits decbits', 'number', { symbol: 'b' });
define('hertz', 'number', { symbol: 'Hz' });
define('joule', 'number', { symbol: 'J' });
define('pps', 'number', { symbol: 'p/s' });
define('ns', 'seconds', { factor: 1e-9 });
define('µs us', 'seconds', { factor: 1e-6 });
define('ms dtdurationms clockms', 'seconds', { factor: 0.001 });
define('timeticks', 'seconds', { factor: 0.01 });
define('s dtdurations dthms dtdhms clocks', 'seconds');
define('m', 'seconds', { factor: 60 });
define('h', 'seconds', { factor: 3_600 });
define('d', 'seconds', { factor: 86_400 });
define('rotrpm', 'plain', { after: ' rpm' });
define('fahrenheit', 'plain', { after: ' °F' });
define('currencyUSD', 'number', { before: '$' });
define('currencyEUR', 'number', { before: '€' });
define('bool', 'plain', { words: ['False', 'True'] });
define('bool_yes_no', 'plain', { words: ['No', 'Yes'] });
define('bool_on_off', 'plain', { words: ['Off', 'On'] });
const COUNTED = {
  o: 'ops',
  req: 'req',
  r: 'reads',
  w: 'writes',
  io: 'I/O',
  c: 'counts',
  e: 'events',
  m: 'msg',
  rec: 'records',
  rows: 'rows',
};
for (const [id, noun] of Object.entries(COUNTED)) {
  define(`${id}ps`, 'number', { after: ` ${noun}/s` });
  define(`${id}pm`, 'number', { after: ` ${noun}/min` });
}

/** Bytes, bits and packets have no thousandths. */
const DIVISIBLE = /^(W|V|A|Wh|Ah|VA|Ω|J|Hz)$/;
const SMALL_PREFIXES = ['m', 'µ', 'n'];

function withSmallPrefix(scale: UnitScale, value: number): UnitScale {
  const power = Math.ceil(-Math.log10(Math.abs(value * scale.factor)) / 3);
  const prefix = SMALL_PREFIXES[power - 1];
  if (prefix === undefined || !DIVISIBLE.test(scale.symbol ?? '')) return scale;
  return { base: 'plain', factor: scale.factor * 1_000 ** power, symbol: `${prefix}${scale.symbol}` };
}

export function isScaledUnit(unit: string): boolean {
  return UNITS.has(unit);
}

/** @param value selects a prefix below 1, as in `4 mV`. An axis omits it, because its ticks share a scale. */
export function unitScaleOf(unit: string | undefined, value = 0): UnitScale {
  const id = unit || 'short';
  const known = UNITS.get(id);
  if (known !== undefined) return withSmallPrefix(known, value);
  if (/^(dateTime|time:)/.test(id)) return { base: 'instant', factor: 0.001 };
  const [, kind, text = id] = /^(prefix|currency|suffix|count|si):(.*)$/.exec(id) ?? [];
  if (kind === 'prefix' || kind === 'currency') return { base: 'plain', factor: 1, before: text };
  return { base: 'plain', factor: 1, after: ` ${text.trim()}` };
}
