/**
 * Locates and explains a JSON syntax error (RFC 8259). The messages of `JSON.parse` vary between engines,
 * often lack a position, and quote the input, which may hold a secret. These messages never quote it.
 */

export interface JsonSyntaxError {
  readonly offset: number;
  readonly problem: string;
}

const WHITESPACE = /[ \t\r\n]*/y;
const SCALAR = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** Unescaped characters and valid escapes. The bounded repetition keeps the regex stack small. */
const STRING_CONTENT = /(?:[ !#-[\]-\uFFFF]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4}){1,1000}/y;

/** Frequent mistakes, recognised by the text at the error. */
const MISTAKES = [
  [/\/[/*]|#/y, 'JSON has no comments'],
  [/['\u2018\u2019\u201C-\u201E]/y, 'strings need straight double quotes'],
  [/-?(?:nan|inf)/iy, 'JSON has no NaN or Infinity'],
  [/True|False|None|TRUE|FALSE|NULL/y, 'true, false and null are lower case'],
  [/[\u00A0\u2000-\u200B\u202F\u3000\uFEFF]/y, 'found a non-ASCII space or an invisible character'],
] as const;

/** Returns the first syntax error, or undefined if `text` is valid JSON. The scan does not recurse. */
export function findSyntaxError(text: string): JsonSyntaxError | undefined {
  return new SyntaxScanner(text).scan();
}

class SyntaxScanner {
  readonly #text: string;
  /** The closing bracket of each open container. */
  readonly #closers: string[] = [];
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  scan(): JsonSyntaxError | undefined {
    if (this.#peek() === undefined) return this.#error('it is empty');
    do {
      const error = this.#value() ?? this.#separator();
      if (error !== undefined) return error;
    } while (this.#closers.length > 0);
    const next = this.#peek();
    if (next === '{') return this.#error('a second value follows the first; use an array, or NDJSON');
    return next === undefined ? undefined : this.#expected('the end of the text');
  }

  /** Consumes opening brackets and their first keys, up to and including a scalar or an empty container. */
  #value(): JsonSyntaxError | undefined {
    for (let char = this.#peek(); char === '[' || char === '{'; char = this.#peek()) {
      const closer = char === '[' ? ']' : '}';
      this.#offset++;
      if (this.#accept(closer)) return undefined;
      this.#closers.push(closer);
      const error = closer === '}' ? this.#key() : undefined;
      if (error !== undefined) return error;
    }
    if (this.#peek() === '"') return this.#string();
    return this.#skip(SCALAR) ? undefined : this.#expected('a value');
  }

  /** Consumes closing brackets, then the comma and key that precede the next value. */
  #separator(): JsonSyntaxError | undefined {
    for (let closer = this.#closers.at(-1); closer !== undefined; closer = this.#closers.at(-1)) {
      if (this.#accept(closer)) {
        this.#closers.pop();
        continue;
      }
      const offset = this.#offset;
      if (!this.#accept(',')) return this.#expected(`"," or "${closer}"`);
      if (this.#peek() === closer) return { offset, problem: `remove the trailing comma before "${closer}"` };
      return closer === '}' ? this.#key() : undefined;
    }
    return undefined;
  }

  #key(): JsonSyntaxError | undefined {
    if (this.#peek() !== '"') return this.#expected('a key in double quotes');
    return this.#string() ?? (this.#accept(':') ? undefined : this.#expected('":"'));
  }

  #string(): JsonSyntaxError | undefined {
    this.#offset++;
    while (this.#skip(STRING_CONTENT));
    const char = this.#text[this.#offset];
    if (char === undefined) return this.#expected('a closing quote');
    if (char === '\\') return this.#error('invalid escape sequence; write a backslash as \\\\');
    if (char !== '"') return this.#error('a string has an unescaped control character or no closing quote');
    this.#offset++;
    return undefined;
  }

  /** Skips whitespace and returns the next character. */
  #peek(): string | undefined {
    if (this.#text.charCodeAt(this.#offset) <= 0x20) this.#skip(WHITESPACE);
    return this.#text[this.#offset];
  }

  #accept(char: string): boolean {
    if (this.#peek() !== char) return false;
    this.#offset++;
    return true;
  }

  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#offset;
    if (!pattern.test(this.#text)) return false;
    this.#offset = pattern.lastIndex;
    return true;
  }

  #expected(token: string): JsonSyntaxError {
    const offset = this.#offset;
    if (offset >= this.#text.length) return { offset, problem: `expected ${token}, but the text ends` };
    const mistake = MISTAKES.find(([pattern]) => this.#skip(pattern))?.[1];
    return { offset, problem: `expected ${token}${mistake === undefined ? '' : ` (${mistake})`}` };
  }

  #error(problem: string): JsonSyntaxError {
    return { offset: this.#offset, problem };
  }
}
