/**
 * Series keys are Prometheus-shaped: `load1`, `cpu_seconds_total{cpu="0",mode="user"}`, and for any other
 * UTF-8 name, as Prometheus 3 writes it, `{"disk.used.percent",mount="/"}`. docs/reference/ingest-api.md has
 * the grammar.
 *
 * 1. The canonical form has its labels sorted by name, no spaces, no labels with an empty value (as in
 *    Prometheus the same as no label), quotes only around names that need them, and only the escapes `\\`,
 *    `\"` and `\n`; two series are the same exactly when their canonical keys are equal.
 * 2. A canonical key has no line feed: lists of keys are joined by one, on disk too.
 * 3. Parsing is one linear scan: no regular expression runs over a whole key that a user sent.
 */
import { Fault } from '@ringwatch/kernel';
import type { Labels } from './labels.ts';
import { hasControls, preview } from './plain-text.ts';

export interface SeriesKey {
  readonly name: string;
  /** Sorted by name; empty when there are none. No value is empty. */
  readonly labels: readonly (readonly [name: string, value: string])[];
}

/** The label that Prometheus keeps a metric's name in. */
const NAME_LABEL = '__name__';
const NAME_RULE = 'a name in braces matches [a-zA-Z_][a-zA-Z0-9_]* or stands in double quotes';

/** Counters end in `_total`; everything else is a gauge. */
export function isCounter(key: string): boolean {
  return metricName(key).endsWith('_total');
}

/** The metric name of a canonical series key, without the quotes that it may stand in. */
export function metricName(key: string): string {
  const brace = key.indexOf('{');
  if (brace !== 0) return brace < 0 ? key : key.slice(0, brace);
  return key[1] === '"' ? new Scanner(key, 1).quoted() : '';
}

/** A canonical key as it would be if its metric name needed no quotes: what patterns are matched with. */
export function bareSeriesKey(key: string): string {
  if (!key.startsWith('{"')) return key;
  const scanner = new Scanner(key, 1);
  const name = scanner.quoted();
  return scanner.takes(',') ? `${name}{${scanner.rest()}` : name;
}

/** The canonical key of a metric with labels. The caller vouches that the names are good ones. */
export function formatSeriesKey(name: string, labels: Labels = {}): string {
  const names = Object.keys(labels).filter((label) => labels[label] !== '');
  const items = names
    .sort()
    .map((label) => `${isLabelName(label) ? label : quote(label)}=${quote(labels[label] as string)}`);
  const bare = isMetricName(name);
  if (!bare) items.unshift(quote(name));
  return `${bare ? name : ''}${items.length === 0 ? '' : `{${items.join(',')}}`}`;
}

/** The canonical form of `text`. @throws {Fault} `invalid_argument` as {@link parseSeriesKey}. */
export function canonicalSeriesKey(text: string): string {
  if (isMetricName(text) && text !== '__proto__') return text;
  const { name, labels } = parseSeriesKey(text);
  return formatSeriesKey(name, Object.fromEntries(labels));
}

/** What `text` asks for: a series, however its key is written; `text` as it is when it is no key. */
export function askedSeriesKey(text: string): string {
  try {
    return canonicalSeriesKey(text);
  } catch {
    return text; // No series has such a key, but a metric may have such a name.
  }
}

/**
 * Name and labels of a key, canonical or not: `a.b` and `a.b{c="d"}` are read as well as `{"a.b",c="d"}`.
 * @throws {Fault} `invalid_argument` with reason `series_key_malformed`, `series_key_duplicate_label` or
 * `series_key_reserved`.
 */
export function parseSeriesKey(text: string): SeriesKey {
  if (!text.isWellFormed()) throw malformed(text, 'it is not well-formed Unicode');
  const brace = text.indexOf('{');
  const before = brace < 0 ? text : text.slice(0, brace);
  if (before.includes('}')) throw malformed(text, 'a closing brace has no opening one');
  if (brace >= 0 && before.includes('"')) throw malformed(text, 'a name in quotes stands inside the braces');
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

/** Reads the items behind an opening brace, up to the end of the text. */
function readBraces(scanner: Scanner, names: string[], labels: Map<string, string>): void {
  while (!scanner.takes('}')) {
    const isQuoted = scanner.isAt('"');
    const item = isQuoted ? scanner.quoted() : scanner.labelName();
    if (scanner.takes('=')) {
      if (!scanner.isAt('"')) throw malformed(scanner.text, 'a label value stands in double quotes');
      const value = scanner.quoted();
      if (labels.has(item)) throw duplicate(scanner.text, item);
      if (item === NAME_LABEL) names.push(value);
      else labels.set(item, value);
    } else if (isQuoted) names.push(item);
    else if (scanner.isAt(',') || scanner.isAt('}'))
      throw malformed(scanner.text, `the label ${preview(item)} has no value`);
    else throw malformed(scanner.text, NAME_RULE);
    if (!scanner.isAt('}') && !scanner.takes(',')) {
      throw malformed(scanner.text, 'items in braces are separated by a comma and end with a brace');
    }
  }
  if (!scanner.isAtEnd()) throw malformed(scanner.text, 'there is text after the closing brace');
}

/** A position in a key. Spaces before an item do not count. */
class Scanner {
  constructor(
    readonly text: string,
    private at: number,
  ) {}

  isAt(char: string): boolean {
    while (this.text[this.at] === ' ') this.at++;
    return this.text[this.at] === char;
  }

  takes(char: string): boolean {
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

  /** The text in quotes that starts here. */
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
      else throw malformed(this.text, 'after a backslash comes a backslash, a double quote or an n');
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
  return `"${value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')}"`;
}

function checkName(text: string, kind: 'metric' | 'label', name: string): void {
  if (name === '') throw malformed(text, `a ${kind} name is empty`);
  if (hasControls(name)) throw malformed(text, `a ${kind} name has a control character or a line end`);
  // A consumer may keep names in plain objects: this one would reach their prototype.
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
    `series key ${preview(text)}: the label ${preview(label)} comes twice`,
    {
      reason: 'series_key_duplicate_label',
    },
  );
}
