/**
 * Looks up positions in the field `mappings` of a source map (ECMA-426), in one pass and without an index.
 *
 * A bundle has about 600,000 segments. Node's `SourceMap` and `@jridgewell/trace-mapping` allocate an array
 * for each segment, which takes 90 MB and blocks a server's main thread for up to a second.
 */

/** Lines and columns start at 0. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export interface Origin extends Position {
  /** An index into the map's `sources`. */
  readonly source: number;
}

const COMMA = ','.charCodeAt(0);
const SEMICOLON = ';'.charCodeAt(0);
const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const DIGITS = Int8Array.from({ length: 128 }, (_, code) => BASE64.indexOf(String.fromCharCode(code)));
const CONTINUATION = 32;
const VALUE_BITS = 5;
const VALUE_MASK = 31;
/** A number has at most 32 bits, including its sign. */
const SHIFT_MAX = 30;

/**
 * Returns the origin of the last segment at or before each position of the bundle, if there is one.
 * @throws {SyntaxError} if the mappings up to the last position have an invalid number.
 */
export function findOrigins(mappings: string, positions: readonly Position[]): Map<Position, Origin> {
  const origins = new Map<Position, Origin>();
  const reader = new SegmentReader(mappings);
  for (const position of positions.toSorted((a, b) => a.line - b.line || a.column - b.column)) {
    reader.advanceTo(position);
    const { origin } = reader;
    if (origin !== undefined) origins.set(position, origin);
  }
  return origins;
}

/** Between calls, the reader has read the bundle position of the next segment, but not its origin. */
class SegmentReader {
  readonly #text: string;
  #offset = 0;
  #hasNext: boolean;
  #nextLine = 0;
  #nextColumn = 0;
  #hasOrigin = false;
  #source = 0;
  #line = 0;
  #column = 0;

  constructor(text: string) {
    this.#text = text;
    this.#hasNext = this.#readNextPosition();
  }

  /** Undefined before the first segment, and for code that the bundler has generated. */
  get origin(): Origin | undefined {
    return this.#hasOrigin ? { source: this.#source, line: this.#line, column: this.#column } : undefined;
  }

  advanceTo({ line, column }: Position): void {
    while (this.#hasNext) {
      if (this.#nextLine > line) return;
      if (this.#nextLine === line && this.#nextColumn > column) return;
      this.#readOrigin();
      this.#hasNext = this.#readNextPosition();
    }
  }

  #readNextPosition(): boolean {
    for (; this.#isSeparator(); this.#offset++) {
      if (this.#text.charCodeAt(this.#offset) !== SEMICOLON) continue;
      this.#nextLine++;
      this.#nextColumn = 0;
    }
    if (this.#offset >= this.#text.length) return false;
    this.#nextColumn += this.#readNumber();
    return true;
  }

  #readOrigin(): void {
    this.#hasOrigin = this.#hasField();
    if (!this.#hasOrigin) return;
    this.#source += this.#readNumber();
    this.#line += this.#readNumber();
    this.#column += this.#readNumber();
    // The fifth field is a name, which a stack trace already has.
    if (this.#hasField()) this.#readNumber();
  }

  #hasField(): boolean {
    return this.#offset < this.#text.length && !this.#isSeparator();
  }

  #isSeparator(): boolean {
    const code = this.#text.charCodeAt(this.#offset);
    return code === COMMA || code === SEMICOLON;
  }

  /** Reads a base64 varint, whose lowest bit is the sign. */
  #readNumber(): number {
    let value = 0;
    for (let shift = 0; shift <= SHIFT_MAX; shift += VALUE_BITS) {
      const digit = DIGITS[this.#text.charCodeAt(this.#offset)] ?? -1;
      if (digit < 0) break;
      this.#offset++;
      value |= (digit & VALUE_MASK) << shift;
      if (digit >= CONTINUATION) continue;
      const magnitude = value >>> 1;
      return (value & 1) === 0 ? magnitude : -magnitude;
    }
    throw new SyntaxError(`cannot read the source map: invalid number at offset ${this.#offset}`);
  }
}
