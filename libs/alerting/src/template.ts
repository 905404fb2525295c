/**
 * Templates of labels and annotations: the part of Go's `text/template` that prints the labels and the value
 * of an alert. Label values are only ever data, never a template or a `printf` format.
 */
import { Fault } from '@ringwatch/kernel';
import type { Position } from '@ringwatch/promql';
import type { AlertLabels } from './rule.ts';
import { HUMANIZERS, type Humanizer } from './template-humanize.ts';
import { compilePrintf, formatValue, type TemplateValue } from './template-printf.ts';

export interface TemplateData {
  readonly labels: AlertLabels;
  readonly value: number;
}

/** Never throws. As in Prometheus, a failed expansion yields `<error expanding template: …>`. */
export type Template = (data: TemplateData) => string;

/** A template that is invalid, or that uses an unsupported feature. */
export class TemplateError extends Fault {
  readonly position: Position;

  constructor(position: Position, message: string) {
    super('invalid_argument', `${position.line}:${position.column}: template error: ${message}`, {
      reason: 'template_invalid',
    });
    this.position = position;
  }
}

interface Term {
  readonly at: number;
  readonly evaluate: (data: TemplateData) => TemplateValue;
  /** The value of a string literal. */
  readonly literal?: string;
}

const DEPTH_MAX = 16;
const OUTPUT_CHARS_MAX = 16_384;
const SPACE = /[ \t\r\n]+/y;
const OPEN_TRIM = /-[ \t\r\n]/y;
const CLOSE = /[ \t\r\n]+-\}\}[ \t\r\n]*|[ \t\r\n]*\}\}/y;
const COMMENT = /\/\*.*?\*\//sy;
const COMMENT_CLOSE = /[ \t\r\n]-\}\}[ \t\r\n]*|\}\}/y;
const COMMAND_END = /[ \t\r\n]*(?:[|)]|\}\}|$)|[ \t\r\n]+-\}\}/y;
const WORD = /[-+$.\p{L}\p{Nd}_]+/uy;
const FUNCTION = /[\p{L}_][\p{L}\p{Nd}_]*/uy;
const LABEL = /^(?:\$labels|\$?\.Labels)(?:\.([\p{L}_][\p{L}\p{Nd}_]*))?$/u;
const FLOAT = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const STRING = /"(?:[^"\\\n]|\\.)*"|`[^`]*`/y;
const ESCAPE = /\\(?:x[0-7][\da-fA-F]|u(?![dD][89a-fA-F])[\da-fA-F]{4}|.)/g;
const [ESCAPE_LETTERS, ESCAPED] = ['abfnrtv"\\', '\u0007\b\f\n\r\t\v"\\'];
const SUPPORTED = `use $labels.NAME, $value, printf, ${[...HUMANIZERS.keys()].join(', ')}`;

/** Ends the expansion of a template. */
class ExpansionError extends Error {}

function bounded(text: string): string {
  if (text.length <= OUTPUT_CHARS_MAX) return text;
  throw new ExpansionError(`the output exceeds the limit of ${OUTPUT_CHARS_MAX} characters`);
}

function humanized(name: string, humanizer: Humanizer, value: TemplateValue): string {
  let number = typeof value === 'number' || typeof value === 'bigint' ? Number(value) : undefined;
  if (typeof value === 'string') {
    if (FLOAT.test(value) && Number.isFinite(Number(value))) number = Number(value);
    else if (/^[+-]?inf(?:inity)?$/i.test(value)) number = value.startsWith('-') ? -Infinity : Infinity;
    else if (/^nan$/i.test(value)) number = Number.NaN;
  }
  const text = number === undefined ? undefined : humanizer(number);
  if (text !== undefined) return text;
  throw new ExpansionError(`${name} cannot convert "${formatValue(value).slice(0, 64)}"`);
}

class Parser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Splits the template into literal text and actions. */
  parts(): (string | Term)[] {
    const parts: (string | Term)[] = [];
    for (let open = this.#text.indexOf('{{'); open >= 0; open = this.#text.indexOf('{{', this.#at)) {
      const [start, text] = [this.#at, this.#text];
      let end = open;
      this.#at = open + 2;
      if (this.#read(OPEN_TRIM) !== undefined) {
        while (end > start && ' \t\r\n'.includes(text.charAt(end - 1))) end--;
      }
      parts.push(text.slice(start, end));
      const isComment = this.#read(COMMENT) !== undefined;
      if (!isComment) parts.push(this.#pipeline(0));
      if (this.#read(isComment ? COMMENT_CLOSE : CLOSE) !== undefined) continue;
      this.#read(SPACE);
      if (this.#at === text.length) this.#fail(open, 'unclosed action: add "}}"');
      this.#unexpected('"}}"');
    }
    return [...parts, this.#text.slice(this.#at)];
  }

  #read(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text)?.[0];
    this.#at += match?.length ?? 0;
    return match;
  }

  #fail(at: number, message: string): never {
    const lines = this.#text.slice(0, at).split('\n');
    throw new TemplateError({ line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 }, message);
  }

  #unexpected(expected: string): never {
    const found = this.#text.codePointAt(this.#at);
    const name =
      found === undefined ? 'the end of the template' : JSON.stringify(String.fromCodePoint(found));
    this.#fail(this.#at, `expected ${expected}, found ${name}`);
  }

  #pipeline(depth: number): Term {
    let term = this.#command(depth, undefined);
    while (this.#read(/[ \t\r\n]*\|/y) !== undefined) term = this.#command(depth, term);
    return term;
  }

  /** `piped` is the result of the previous command, which becomes the last argument. */
  #command(depth: number, piped: Term | undefined): Term {
    this.#read(SPACE);
    const at = this.#at;
    const name = this.#read(FUNCTION);
    if (name === undefined)
      return piped === undefined ? this.#operand(depth) : this.#unexpected('a function');
    const humanizer = HUMANIZERS.get(name);
    if (humanizer === undefined && name !== 'printf')
      this.#fail(at, `"${name}" is not supported: ${SUPPORTED}`);
    const terms: Term[] = [];
    for (;;) {
      COMMAND_END.lastIndex = this.#at;
      if (COMMAND_END.test(this.#text)) break;
      if (this.#read(SPACE) === undefined) this.#unexpected('a space');
      terms.push(this.#operand(depth));
    }
    const [first, ...rest] = piped === undefined ? terms : [...terms, piped];
    if (humanizer !== undefined) {
      if (first === undefined || rest.length > 0) this.#fail(at, `${name} takes exactly one argument`);
      return { at, evaluate: (data) => humanized(name, humanizer, first.evaluate(data)) };
    }
    if (first?.literal === undefined)
      this.#fail(first?.at ?? at, 'the format of printf must be a quoted string');
    const print = compilePrintf(first.literal, rest.length, (message) => this.#fail(first.at, message));
    return { at, evaluate: (data) => bounded(print(rest.map((term) => term.evaluate(data)))) };
  }

  #operand(depth: number): Term {
    const at = this.#at;
    if (this.#read(/\(/y) !== undefined) {
      if (depth === DEPTH_MAX) this.#fail(at, `parentheses are nested deeper than the limit of ${DEPTH_MAX}`);
      const term = this.#pipeline(depth + 1);
      this.#read(SPACE);
      return this.#read(/\)/y) === undefined ? this.#unexpected('")"') : term;
    }
    const quoted = this.#read(STRING);
    if (quoted !== undefined) {
      const literal = this.#unquote(at, quoted);
      return { at, literal, evaluate: () => literal };
    }
    if (this.#read(/["`]/y) !== undefined) this.#fail(at, 'unterminated string');
    return { at, evaluate: this.#word(at, this.#read(WORD) ?? this.#unexpected('a value')) };
  }

  #unquote(at: number, quoted: string): string {
    const body = quoted.slice(1, -1);
    if (quoted.startsWith('`')) return body.replaceAll('\r', '');
    return body.replaceAll(ESCAPE, (escape, offset: number) => {
      if (escape.length > 2) return String.fromCodePoint(Number.parseInt(escape.slice(2), 16));
      const character = ESCAPED[ESCAPE_LETTERS.indexOf(escape.charAt(1))];
      return character ?? this.#fail(at + 1 + offset, `the escape sequence ${escape} is not supported`);
    });
  }

  #word(at: number, word: string): Term['evaluate'] {
    if (/^(?:\$value|\$?\.Value)$/.test(word)) return ({ value }) => value;
    const [match, name] = LABEL.exec(word) ?? [];
    if (name !== undefined) return ({ labels }) => (Object.hasOwn(labels, name) ? (labels[name] ?? '') : '');
    if (match !== undefined) return ({ labels }) => labels;
    if (/^[+-]?(?:0|[1-9]\d{0,17})$/.test(word)) return () => BigInt(word);
    if (FLOAT.test(word) && /[.e]/i.test(word) && Number.isFinite(Number(word))) return () => Number(word);
    this.#fail(at, `"${word.slice(0, 64)}" is not supported: ${SUPPORTED}`);
  }
}

export function isLiteral(text: string): boolean {
  return !text.includes('{{');
}

/** @throws {TemplateError} with the position of the first error. */
export function compileTemplate(text: string): Template {
  if (isLiteral(text)) return () => text;
  const parts = new Parser(text).parts();
  return (data) => {
    try {
      let output = '';
      for (const part of parts) {
        output = bounded(output + (typeof part === 'string' ? part : formatValue(part.evaluate(data))));
      }
      return output;
    } catch (error) {
      if (error instanceof ExpansionError) return `<error expanding template: ${error.message}>`;
      throw error;
    }
  };
}
