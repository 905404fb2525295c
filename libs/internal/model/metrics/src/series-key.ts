/**
 * Series keys use the Prometheus syntax: `load1` or `cpu_seconds_total{cpu="0",mode="user"}`. Other UTF-8
 * names are quoted as in Prometheus 3: `{"disk.used.percent",mount="/"}`. The grammar is in
 * docs/reference/ingest-api.md.
 *
 * 1. The canonical form has labels sorted by name, no spaces, no labels with an empty value (equivalent to no
 *    label, as in Prometheus), quotes only around names that need them, and only the escapes `\\`, `\"` and
 *    `\n`. Two series are the same exactly when their canonical keys are equal.
 * 2. A canonical key contains no line feed, because line feeds separate keys in lists, including on disk.
 * 3. Parsing is one linear scan. No regular expression runs over a whole user-supplied key.
 */
import { Fault } from '@ringwatch/kernel';
import type { Labels } from './labels.ts';
import { hasControls, preview } from './plain-text.ts';

export interface SeriesKey {
  readonly name: string;
  /** Sorted by name; empty when there are none. No value is empty. */
  readonly labels: readonly (readonly [name: string, value: string])[];
}

/** The label in which Prometheus stores the metric name. */
const NAME_LABEL = '__name__';
const NEEDS_ESCAPE = /["\\\n]/;
const NAME_RULE = 'a name in braces must match [a-zA-Z_][a-zA-Z0-9_]* or be in double quotes';

/** Counters end in `_total`; everything else is a gauge. */
export function isCounter(key: string): boolean {
  return metricName(key).endsWith('_total');
}

/** Returns the unquoted metric name of a canonical series key. */
export function metricName(key: string): string {
  const brace = key.indexOf('{');
  if (brace !== 0) return brace < 0 ? key : key.slice(0, brace);
  return key[1] === '"' ? new Scanner(key, 1).quoted() : '';
}

/** Returns a canonical key with its metric name unquoted in front. Patterns are matched against this form. */
export function bareSeriesKey(key: string): string {
  if (!key.startsWith('{"')) return key;
  const scanner = new Scanner(key, 1);
  const name = scanner.quoted();
  return scanner.consume(',') ? `${name}{${scanner.rest()}` : name;
}

/** Formats a metric name and labels as a canonical key. The names must be valid. */
export function formatSeriesKey(name: string, labels: Labels = {}): string {
  const isBare = isMetricName(name);
  const parts = isBare ? [name] : ['{', quote(name)];
  for (const label of Object.keys(labels).sort()) {
    const value = labels[label] as string;
    if (value === '') continue;
    parts.push(
      parts.length === 1 ? '{' : ',',
      isLabelName(label) ? label : quote(label),
      '="',
      escape(value),
      '"',
    );
  }
  if (parts.length > 1) parts.push('}');
  return parts.join('');
}

/** The canonical form of `text`. @throws {Fault} `invalid_argument` as {@link parseSeriesKey}. */
export function canonicalSeriesKey(text: string): string {
  if (isMetricName(text) && text !== '__proto__') return text;
  const { name, labels } = parseSeriesKey(text);
  return formatSeriesKey(name, Object.fromEntries(labels));
}

/** Canonicalizes a series key from a query. Text that is not a valid key is returned unchanged. */
export function queriedSeriesKey(text: string): string {
  try {
    return canonicalSeriesKey(text);
  } catch {
    return text; // It is not a valid series key, but it may be a metric name.
  }
}

/**
 * Parses a key, canonical or not: `a.b` and `a.b{c="d"}` are accepted as well as `{"a.b",c="d"}`.
 * @throws {Fault} `invalid_argument` with reason `series_key_malformed`, `series_key_duplicate_label` or
 * `series_key_reserved`.
 */
export function parseSeriesKey(text: string): SeriesKey {
  if (!text.isWellFormed()) throw malformed(text, 'it is not well-formed Unicode');
  const brace = text.indexOf('{');
  const before = brace < 0 ? text : text.slice(0, brace);
  if (before.includes('}')) throw malformed(text, 'a closing brace has no matching opening brace');
  if (brace >= 0 && before.includes('"')) throw malformed(text, 'a quoted name must be inside the braces');
  const names = before === '' ? [] : [before];
  const labels = new Map<string, string>();
  if (brace >= 0) readBraces(new Scanner(text, brace + 1), names, labels);
  const [name, second] = names;
  if (name === undefined) throw malformed(text, 'there is no metric name');
  if (second !== undefined) throw malformed(text, 'there are two metric names');
  checkName(text, 'metric', name);
  for (const label of labels.keys()) checkName(text, 'label', label);
  const present = [...labels].filter(([, value]) => value !== '');
  return { name, labels: present.sort(([a], [b]) => (a < b ? -1 : 1)) };
}

/** Parses the items after the opening brace, up to the end of the text. */
function readBraces(scanner: Scanner, names: string[], labels: Map<string, string>): void {
  while (!scanner.consume('}')) {
    const isQuoted = scanner.isAt('"');
    const item = isQuoted ? scanner.quoted() : scanner.labelName();
    if (scanner.consume('=')) {
      if (!scanner.isAt('"')) throw malformed(scanner.text, 'a label value must be in double quotes');
      const value = scanner.quoted();
      if (labels.has(item)) throw duplicate(scanner.text, item);
      if (item === NAME_LABEL) names.push(value);
      else labels.set(item, value);
    } else if (isQuoted) names.push(item);
    else if (scanner.isAt(',') || scanner.isAt('}'))
      throw malformed(scanner.text, `the label ${preview(item)} has no value`);
    else throw malformed(scanner.text, NAME_RULE);
    if (!scanner.isAt('}') && !scanner.consume(',')) {
      throw malformed(
        scanner.text,
        'items in braces must be separated by commas and end with a closing brace',
      );
    }
  }
  if (!scanner.isAtEnd()) throw malformed(scanner.text, 'there is text after the closing brace');
}

/** A cursor over a key. It skips spaces before an item. */
class Scanner {
  constructor(
    readonly text: string,
    private at: number,
  ) {}

  isAt(char: string): boolean {
    while (this.text[this.at] === ' ') this.at++;
    return this.text[this.at] === char;
  }

  consume(char: string): boolean {
    if (!this.isAt(char)) return false;
    this.at++;
    return true;
  }

  rest(): string {
    return this.text.slice(this.at);
  }

  isAtEnd(): boolean {
    return this.at === this.text.length;
  }

  labelName(): string {
    const from = this.at;
    while (this.at < this.text.length && isNameChar(this.text.charCodeAt(this.at))) this.at++;
    const name = this.text.slice(from, this.at);
    if (isLabelName(name)) return name;
    throw malformed(this.text, NAME_RULE);
  }

  /** Reads and unescapes the quoted string at the cursor. */
  quoted(): string {
    let value = '';
    let from = ++this.at;
    for (; this.at < this.text.length; this.at++) {
      const c = this.text[this.at];
      if (c !== '"' && c !== '\\') continue;
      value += this.text.slice(from, this.at);
      if (c === '"') {
        this.at++;
        return value;
      }
      const escaped = this.text[++this.at];
      if (escaped === 'n') value += '\n';
      else if (escaped === '\\' || escaped === '"') value += escaped;
      else throw malformed(this.text, 'a backslash must be followed by a backslash, a double quote or n');
      from = this.at + 1;
    }
    throw malformed(this.text, 'a closing quote is missing');
  }
}

/** `[a-zA-Z_:][a-zA-Z0-9_:]*`: a name that needs no quotes. */
export function isMetricName(text: string): boolean {
  return isName(text, true);
}

/** `[a-zA-Z_][a-zA-Z0-9_]*`: a name that needs no quotes. */
export function isLabelName(text: string): boolean {
  return isName(text, false);
}

function isName(text: string, colon: boolean): boolean {
  if (text.length === 0 || isDigit(text.charCodeAt(0))) return false;
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    if (!isNameChar(c) && !(colon && c === 58)) return false;
  }
  return true;
}

function isNameChar(c: number): boolean {
  return (c >= 97 && c <= 122) || (c >= 65 && c <= 90) || c === 95 || isDigit(c);
}

function isDigit(c: number): boolean {
  return c >= 48 && c <= 57;
}

function quote(value: string): string {
  return `"${escape(value)}"`;
}

function escape(value: string): string {
  if (!NEEDS_ESCAPE.test(value)) return value;
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function checkName(text: string, kind: 'metric' | 'label', name: string): void {
  if (name === '') throw malformed(text, `a ${kind} name is empty`);
  if (hasControls(name)) throw malformed(text, `a ${kind} name has a control character or a line break`);
  // Consumers may use names as keys of plain objects, where `__proto__` would pollute the prototype.
  if (name !== '__proto__') return;
  throw new Fault('invalid_argument', `series key ${preview(text)}: the name ${name} is reserved`, {
    reason: 'series_key_reserved',
  });
}

function malformed(text: string, rule: string): Fault {
  return new Fault('invalid_argument', `series key ${preview(text)}: ${rule}`, {
    reason: 'series_key_malformed',
  });
}

function duplicate(text: string, label: string): Fault {
  return new Fault(
    'invalid_argument',
    `series key ${preview(text)}: the label ${preview(label)} occurs twice`,
    {
      reason: 'series_key_duplicate_label',
    },
  );
}
