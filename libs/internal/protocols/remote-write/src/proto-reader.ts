/**
 * A protobuf reader that allocates nothing. It does not throw: the first error is kept in `problem`, and the
 * cursor moves to the end of the message, which ends the caller's loop.
 */

export const VARINT = 0;
export const FIXED64 = 1;
export const BYTES = 2;
const FIXED32 = 5;

/** Returns the tag that precedes a field on the wire. */
export function tagOf(field: number, wireType: number): number {
  return field * 8 + wireType;
}

export class ProtoReader {
  readonly view: DataView;
  at = 0;
  /** The end of the message that is being read. */
  end: number;
  problem: string | undefined = undefined;

  constructor(readonly bytes: Buffer) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.end = bytes.length;
  }

  /** Whether the current message has another field. */
  get hasField(): boolean {
    return this.at < this.end && this.problem === undefined;
  }

  /** Reads a varint as an int64. Values beyond 2^53 lose precision. */
  varint(): number {
    const first = this.bytes[this.at] as number;
    if (this.at >= this.end || first >= 0x80) return this.#longVarint();
    this.at++;
    return first;
  }

  /** Reads the length of a field. @returns the offset at which the field ends. */
  fieldEnd(): number {
    const length = this.varint();
    if (length >= 0 && length <= this.end - this.at) return this.at + (length | 0);
    this.fail('a field is longer than its message');
    return this.end;
  }

  /** Descends into a message field. @returns the end of the outer message, for {@link leave}. */
  enter(): number {
    const outerEnd = this.end;
    this.end = this.fieldEnd();
    return outerEnd;
  }

  leave(outerEnd: number): void {
    this.at = this.end;
    this.end = outerEnd;
  }

  /** Skips a field of a fixed size. @returns its offset, or -1 if it is truncated. */
  fixed(size: number): number {
    if (size <= this.end - this.at) return (this.at += size) - size;
    this.fail('a number is truncated');
    return -1;
  }

  /**
   * Skips a field that the caller does not read.
   * @param known one bit per field number that the caller reads, so that a wrong wire type is an error.
   */
  skip(tag: number, known: number): void {
    const field = Math.floor(tag / 8);
    const wireType = tag & 7;
    if (field < 1 || field >= 2 ** 29) this.fail('a field number is invalid');
    else if (field < 31 && (known >>> field) & 1) this.fail(`field ${field} has the wrong wire type`);
    else if (wireType === VARINT) this.varint();
    else if (wireType === BYTES) this.at = this.fieldEnd();
    else if (wireType === FIXED64 || wireType === FIXED32) this.fixed(wireType === FIXED64 ? 8 : 4);
    else this.fail(`wire type ${wireType} is not supported`);
  }

  /** Skips the fields at the cursor that have this one-byte tag and are shorter than 128 bytes. */
  skipShortFields(tag: number): void {
    const { bytes, end } = this;
    let { at } = this;
    while (at + 2 <= end && bytes[at] === tag) {
      const length = bytes[at + 1] as number;
      if (length >= 0x80 || at + 2 + length > end) break;
      at += 2 + length;
    }
    this.at = at;
  }

  /** Reads a string field. Invalid UTF-8 is replaced. */
  text(): string {
    const end = this.fieldEnd();
    const text = this.bytes.toString('utf8', this.at, end);
    this.at = end;
    return text;
  }

  fail(problem: string): void {
    this.problem ??= `${problem} at byte ${this.at}`;
    this.at = this.end;
  }

  #longVarint(): number {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70 && this.at < this.end; shift += 7) {
      const byte = this.bytes[this.at++] as number;
      const bits = byte & 0x7f;
      if (shift < 32) low |= bits << shift;
      if (shift >= 28) high |= shift === 28 ? bits >>> 4 : bits << (shift - 32);
      if (byte < 0x80) return high === 0 && low >= 0 ? low : high * 2 ** 32 + (low >>> 0);
    }
    this.fail('a varint is truncated or too long');
    return 0;
  }
}

/** Returns the mask of field numbers for {@link ProtoReader.skip}. */
export function fieldsOf(...fields: readonly number[]): number {
  return fields.reduce((mask, field) => mask | (1 << field), 0);
}
