const INITIAL_BYTES = 64 * 1024;

/** A growable, reusable buffer. Callers must copy any bytes that they keep. */
export class ByteWriter {
  bytes = new Uint8Array(INITIAL_BYTES);
  view = new DataView(this.bytes.buffer);
  at = 0;

  /** Ensures capacity for `count` more bytes. */
  reserve(count: number): void {
    if (this.at + count <= this.bytes.length) return;
    const bytes = new Uint8Array(Math.max(this.bytes.length * 2, this.at + count));
    bytes.set(this.bytes.subarray(0, this.at));
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }

  u8(value: number): void {
    this.bytes[this.at++] = value;
  }

  /** Writes an integer from 0 to 2^53 as an unsigned LEB128 varint. */
  varint(value: number): void {
    const { bytes } = this;
    let { at } = this;
    let rest = value;
    // `|` extracts the low 32 bits of any integer and is much cheaper than `%`.
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes[at++] = rest | 0x80;
    bytes[at] = rest;
    this.at = at + 1;
  }

  /** Writes a signed integer of magnitude up to 2^52 as a zigzag varint. */
  signed(value: number): void {
    this.varint(zigzag(value));
  }
}

/** Returns the number of bytes that {@link ByteWriter.varint} writes for `value`. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let limit = 0x80; value >= limit; limit *= 0x80) bytes++;
  return bytes;
}

/** Zigzag encoding maps 0, -1, 1, -2 … to 0, 1, 2, 3 …, so that small magnitudes stay small. */
export function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

export function unzigzag(coded: number): number {
  return (coded & 1) === 0 ? coded / 2 : -(coded + 1) / 2;
}
