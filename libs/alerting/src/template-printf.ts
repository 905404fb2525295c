/** Go's `fmt.Sprintf` for the values of a template, including its output for a mismatched argument. */
import { compareText } from '@ringwatch/promql';
import type { AlertLabels } from './rule.ts';
import { formatFloat } from './template-float.ts';

/** A Go `string`, `float64`, `int` or `map[string]string`. */
export type TemplateValue = string | number | bigint | AlertLabels;

interface Directive {
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
  readonly verb: string;
}

const WIDTH_MAX = 256;
const DIRECTIVE = /%([-+ 0#]*)(\d*)(?:\.(\d*))?(.?)/gsu;
const VERBS = 'vsqdeEfFgG';
const PLAIN: Directive = { flags: '', width: 0, precision: undefined, verb: 'v' };
const [ESCAPED, ESCAPE_LETTERS] = ['\u0007\b\f\n\r\t\v"\\', 'abfnrtv"\\'];

function padded(text: string, { flags, width }: Directive, mayUseZeros = true): string {
  if (width === 0) return text;
  const missing = Math.max(width - Array.from(text).length, 0);
  if (flags.includes('-')) return text + ' '.repeat(missing);
  return (mayUseZeros && flags.includes('0') ? '0' : ' ').repeat(missing) + text;
}

/** Adds the sign that the flags request. Leading zeros go between the sign and the digits. */
function signed(text: string, directive: Directive, mayUseZeros: boolean): string {
  const { flags, width } = directive;
  const digits = text.replace(/^[-+]/, '');
  const positive = flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : digits === 'Inf' ? '+' : '';
  const sign = text.startsWith('-') ? '-' : positive;
  const usesZeros = mayUseZeros && flags.includes('0') && !flags.includes('-');
  return padded(sign + digits.padStart(usesZeros ? width - sign.length : 0, '0'), directive, false);
}

function quoted(text: string, isAsciiOnly: boolean): string {
  const special = isAsciiOnly ? /["\\]|[^ -~]/gu : /["\\]|[^ \p{L}\p{M}\p{N}\p{P}\p{S}]/gu;
  const escaped = text.replaceAll(special, (character) => {
    const letter = ESCAPE_LETTERS[ESCAPED.indexOf(character)];
    const code = character.codePointAt(0) ?? 0;
    const [prefix, length] = code < 0x80 ? ['x', 2] : code < 0x1_00_00 ? ['u', 4] : ['U', 8];
    return `\\${letter ?? prefix + code.toString(16).padStart(length, '0')}`;
  });
  return `"${escaped}"`;
}

function formatString(value: string, directive: Directive): string | undefined {
  const { flags, precision, verb } = directive;
  if (!'vsq'.includes(verb)) return undefined;
  const text = precision === undefined ? value : Array.from(value).slice(0, precision).join('');
  return padded(verb === 'q' ? quoted(text, flags.includes('+')) : text, directive);
}

function formatNumber(value: number, directive: Directive): string | undefined {
  const verb = directive.verb === 'v' ? 'g' : directive.verb.toLowerCase();
  if (verb !== 'e' && verb !== 'f' && verb !== 'g') return undefined;
  const text = formatFloat(value, verb, directive.precision);
  const cased = 'EG'.includes(directive.verb) ? text.replace('e', 'E') : text;
  return signed(cased, directive, Number.isFinite(value));
}

function formatInteger(value: bigint, directive: Directive): string | undefined {
  const { precision, verb } = directive;
  if (verb !== 'v' && verb !== 'd') return undefined;
  if (precision === 0 && value === 0n) return padded('', directive, false);
  const digits = String(value < 0n ? -value : value).padStart(precision ?? 0, '0');
  return signed((value < 0n ? '-' : '') + digits, directive, precision === undefined);
}

function typeName(value: TemplateValue): string {
  if (typeof value === 'object') return 'map[string]string';
  return typeof value === 'string' ? 'string' : typeof value === 'number' ? 'float64' : 'int';
}

/** Formats one value. The default directive is `%v`, with which a template prints the result of an action. */
export function formatValue(value: TemplateValue, directive = PLAIN): string {
  if (typeof value === 'object') {
    const pairs = Object.entries(value).sort(([a], [b]) => compareText(a, b));
    const entries = pairs.map((pair) => pair.map((text) => formatValue(text, directive)).join(':'));
    return `map[${entries.join(' ')}]`;
  }
  let text: string | undefined;
  if (typeof value === 'string') text = formatString(value, directive);
  else text = typeof value === 'number' ? formatNumber(value, directive) : formatInteger(value, directive);
  return text ?? `%!${directive.verb}(${typeName(value)}=${formatValue(value, { ...directive, verb: 'v' })})`;
}

/** Compiles `format` for `count` arguments. `fail` is called for a directive that is not supported. */
export function compilePrintf(
  format: string,
  count: number,
  fail: (message: string) => never,
): (values: readonly TemplateValue[]) => string {
  const directives: { readonly before: string; readonly directive: Directive }[] = [];
  let [text, end] = ['', 0];
  for (const { 0: whole, 1: flags = '', 2: width, 3: digits, 4: verb = '', index } of format.matchAll(
    DIRECTIVE,
  )) {
    text += format.slice(end, index);
    end = index + whole.length;
    const precision = digits === undefined ? undefined : Number(digits);
    if (Math.max(Number(width), precision ?? 0) > WIDTH_MAX) {
      fail(`the width or precision of printf directive "${whole}" exceeds the limit of ${WIDTH_MAX}`);
    }
    if (verb === '%') text += '%';
    else if (verb === '')
      text += whole.endsWith('.') ? fail(`incomplete directive "${whole}"`) : '%!(NOVERB)';
    else if (directives.length === count && !'*['.includes(verb)) text += `%!${verb}(MISSING)`;
    else if (!VERBS.includes(verb) || flags.includes('#')) {
      fail(`printf directive "${whole}" is not supported: use %v, %s, %q, %d, %e, %f or %g`);
    } else {
      // In %+v, the plus selects field names and not a sign.
      const used = verb === 'v' ? flags.replaceAll('+', '') : flags;
      directives.push({ before: text, directive: { flags: used, width: Number(width), precision, verb } });
      text = '';
    }
  }
  const tail = text + format.slice(end);
  return (values) => {
    const parts = directives.map(
      ({ before, directive }, at) => before + formatValue(values[at] ?? '', directive),
    );
    const extra = values.slice(parts.length).map((value) => `${typeName(value)}=${formatValue(value)}`);
    return parts.join('') + tail + (extra.length > 0 ? `%!(EXTRA ${extra.join(', ')})` : '');
  };
}
