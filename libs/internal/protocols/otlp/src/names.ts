/**
 * Translates OpenTelemetry names as Prometheus 3 does with its default strategy,
 * `UnderscoreEscapingWithSuffixes`. The rules are in docs/guides/opentelemetry.md.
 */

const UNITS = new Map(
  Object.entries({
    ns: 'nanoseconds',
    us: 'microseconds',
    ms: 'milliseconds',
    s: 'seconds',
    min: 'minutes',
    h: 'hours',
    d: 'days',
    By: 'bytes',
    KBy: 'kilobytes',
    MBy: 'megabytes',
    GBy: 'gigabytes',
    TBy: 'terabytes',
    KiBy: 'kibibytes',
    MiBy: 'mebibytes',
    GiBy: 'gibibytes',
    // Prometheus spells it this way, and the names must be equal.
    TiBy: 'tibibytes',
    A: 'amperes',
    Cel: 'celsius',
    g: 'grams',
    Hz: 'hertz',
    J: 'joules',
    m: 'meters',
    V: 'volts',
    W: 'watts',
    '%': 'percent',
    '1': '',
  }),
);

const DIVISORS = new Map(
  Object.entries({ s: 'second', m: 'minute', h: 'hour', d: 'day', w: 'week', mo: 'month', y: 'year' }),
);

/** The word that ends the name of a counter, or of a gauge whose unit is `1`. */
export type NameSuffix = 'total' | 'ratio';

/** Returns '' if `name` has no character that a Prometheus name allows. */
export function metricNameOf(name: string, unit: string, suffix: NameSuffix | undefined): string {
  const words = wordsOf(name);
  if (words.length === 0) return '';
  const units = unitPartsOf(unit).filter((part) => !words.includes(part));
  const stem = [...words, ...units].filter((word) => word !== suffix);
  return [...stem, ...(suffix === undefined ? [] : [suffix])].join('_').replace(/^\d/, '_$&');
}

/** Spells out a UCUM unit: `By/s` becomes `bytes_per_second`. */
export function unitNameOf(unit: string): string {
  return unitPartsOf(unit).join('_');
}

export function labelNameOf(attribute: string): string {
  const name = attribute.replaceAll(/[^a-zA-Z0-9]/gu, '_');
  if (/^\d/.test(name)) return `key_${name}`;
  return /^_(?!_)/.test(name) ? `key${name}` : name;
}

/** Returns the unit and its divisor, such as `bytes` and `per_second`, if they are not empty. */
function unitPartsOf(unit: string): string[] {
  const slash = unit.indexOf('/');
  const base = spellOut(slash < 0 ? unit : unit.slice(0, slash), UNITS);
  const divisor = slash < 0 ? '' : spellOut(unit.slice(slash + 1), DIVISORS);
  return [base, divisor && `per_${divisor}`].filter((part) => part !== '');
}

/** A unit with an annotation, such as `{request}`, is dropped. */
function spellOut(text: string, names: ReadonlyMap<string, string>): string {
  const symbol = text.trim();
  return /[{}]/.test(symbol) ? '' : (names.get(symbol) ?? wordsOf(symbol).join('_'));
}

function wordsOf(text: string): string[] {
  return text.match(/[a-zA-Z0-9:]+/g) ?? [];
}
