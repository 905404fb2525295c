/** Reads the tokens of an expression on demand. The parser says which token it expects. */
import { ParseError } from '../errors.ts';
import { acceptsAbsent, type Matcher } from '../matcher.ts';
import { parseDuration, quote, RAW_BYTE } from '../text.ts';
import type { Position } from './ast.ts';

/** The levels of operators, parentheses and calls that an expression may have. */
export const NESTING_MAX = 500;

const SPACE = /(?:\s+|#[^\n]*)*/y;
const NUMBER = /(?:0x[\da-f_]+|(?:\d[\d_]*\.?[\d_]*|\.\d[\d_]*)(?:e[+-]?\d[\d_]*)?)[\w.]*/iy;
const DECIMAL = /^(?:\d+(?:_\d+)*(?:\.(?:\d+(?:_\d+)*)?)?|\.\d+(?:_\d+)*)(?:e[+-]?\d+(?:_\d+)*)?$/i;
const HEXADECIMAL = /^0x(?:_?[\da-f])+$/i;
const ESCAPE = /\\(?:([abfnrtv\\"'])|x([\da-fA-F]{2})|([0-3][0-7]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8}))/y;
const ESCAPED: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
/** A metric name, a function or a keyword. */
export const IDENTIFIER = /[a-zA-Z_:][\w:]*/y;
export const LABEL_NAME = /[a-zA-Z_]\w*/y;

export class Scanner {
  #at = 0;
  #depth = 0;
  /** The last position that was computed. Positions are requested in ascending order. */
  #known = { at: 0, line: 1, column: 1 };

  /** @param checkMatcher validates each matcher, and returns whether it accepts an absent label. */
  constructor(
    private readonly text: string,
    readonly checkMatcher: (matcher: Matcher) => boolean = acceptsAbsent,
  ) {}

  get isAtEnd(): boolean {
    this.#skipSpace();
    return this.#at === this.text.length;
  }

  /** The position of the next token. */
  position(): Position {
    this.#skipSpace();
    let { line, column } = this.#known;
    for (const character of this.text.slice(this.#known.at, this.#at)) {
      const code = character.codePointAt(0) as number;
      if (character === '\n') [line, column] = [line + 1, 1];
      else column += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    }
    this.#known = { at: this.#at, line, column };
    return { line, column };
  }

  /** The next token if it matches the sticky `pattern`. It is not consumed. */
  peek(pattern: RegExp): string | undefined {
    this.#skipSpace();
    pattern.lastIndex = this.#at;
    return pattern.exec(this.text)?.[0];
  }

  read(pattern: RegExp): string | undefined {
    const token = this.peek(pattern);
    this.#at += token?.length ?? 0;
    return token;
  }

  /** Consumes the punctuation `token` if it comes next. */
  accept(token: string): boolean {
    this.#skipSpace();
    const isNext = this.text.startsWith(token, this.#at);
    if (isNext) this.#at += token.length;
    return isNext;
  }

  /** Consumes the next word if it is one of the keywords, in any case. */
  acceptKeyword<K extends string>(...keywords: readonly K[]): K | undefined {
    const word = this.peek(IDENTIFIER)?.toLowerCase();
    const keyword = keywords.find((candidate) => candidate === word);
    this.#at += keyword?.length ?? 0;
    return keyword;
  }

  expect(token: string, context: string): void {
    if (!this.accept(token)) throw this.unexpected(context, quote(token));
  }

  /** Runs `parse` one level deeper. */
  nested<T>(parse: () => T): T {
    if (++this.#depth > NESTING_MAX) throw tooDeep(this.position());
    const result = parse();
    this.#depth--;
    return result;
  }

  /** Reads a number or a duration, if one comes next. A duration is given in seconds. */
  readNumber(): { readonly value: number; readonly hasUnit: boolean } | undefined {
    const token = this.peek(NUMBER);
    if (token === undefined) return undefined;
    const isNumber = DECIMAL.test(token) || HEXADECIMAL.test(token);
    const durationMs = isNumber ? undefined : parseDuration(token);
    const digits = token.replaceAll('_', '').replace(/^0(?=[0-7]+$)/, '0o');
    const value = durationMs === undefined ? Number(digits) : durationMs / 1_000;
    if (!isNumber && durationMs === undefined)
      throw this.error(`bad number or duration syntax: ${quote(token.slice(0, 40))}`);
    if (!Number.isFinite(value)) throw this.error(`the number ${quote(token.slice(0, 40))} is out of range`);
    this.#at += token.length;
    return { value, hasUnit: !isNumber };
  }

  /** Reads a string literal, if one comes next. */
  readString(): string | undefined {
    const start = this.position();
    const delimiter = this.read(/["'`]/y);
    if (delimiter === undefined) return undefined;
    let value = '';
    for (let character = this.text[this.#at]; character !== delimiter; character = this.text[this.#at]) {
      if (character === undefined || (character === '\n' && delimiter !== '`'))
        throw new ParseError(start, `unterminated ${delimiter === '`' ? 'raw' : 'quoted'} string`);
      if (character === '\\' && delimiter !== '`') value += this.#readEscape(start);
      else value += this.text[this.#at++];
    }
    this.#at++;
    return value.replaceAll(/[\udc80-\udcff]+/gu, decodeRawBytes);
  }

  error(message: string): ParseError {
    return new ParseError(this.position(), message);
  }

  /** An error about the next token. */
  unexpected(context = '', expected = ''): ParseError {
    const token = this.peek(/[\w:.]{1,40}|[^]/uy);
    const found = token === undefined ? 'end of input' : quote(token);
    return this.error(
      `unexpected ${found}${context && ` in ${context}`}${expected && `, expected ${expected}`}`,
    );
  }

  #readEscape(start: Position): string {
    ESCAPE.lastIndex = this.#at;
    const [token, simple, hex, octal, short, long] = ESCAPE.exec(this.text) ?? [];
    const code =
      octal === undefined ? Number.parseInt(hex ?? short ?? long ?? '0', 16) : Number.parseInt(octal, 8);
    if (token === undefined || code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) {
      const sequence = this.text.slice(this.#at, this.#at + 2);
      throw new ParseError(start, `unknown escape sequence ${sequence}; write a backslash as \\\\`);
    }
    this.#at += token.length;
    if (simple !== undefined) return ESCAPED[simple] ?? simple;
    return String.fromCodePoint((hex ?? octal) !== undefined && code >= 0x80 ? RAW_BYTE + code : code);
  }

  #skipSpace(): void {
    SPACE.lastIndex = this.#at;
    SPACE.test(this.text);
    this.#at = SPACE.lastIndex;
  }
}

export function tooDeep(position: Position): ParseError {
  return new ParseError(
    position,
    `the expression is nested more than ${NESTING_MAX} levels deep; simplify it`,
  );
}

/** Byte escapes that together are valid UTF-8 stand for that text. */
function decodeRawBytes(raw: string): string {
  try {
    const bytes = Uint8Array.from(raw, (character) => character.charCodeAt(0) - RAW_BYTE);
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return raw;
  }
}
