const INITIAL_BYTES = 64 * 1024;

/** Bytes that grow, to be used again and again: what is kept of them has to be copied. */
export class ByteWriter {
  bytes = new Uint8Array(INITIAL_BYTES);
  view = new DataView(this.bytes.buffer);
  at = 0;

  /** Makes room for `count` bytes more. */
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

  /** A whole number from 0 to 2^53: seven bits in each byte, the lowest first. */
  varint(value: number): void {
    const { bytes } = this;
    let { at } = this;
    let rest = value;
    // `|` takes the low 32 bits of any whole number, at a fraction of the cost of `%`.
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes[at++] = rest | 0x80;
    bytes[at] = rest;
    this.at = at + 1;
  }

  /** A whole number of either sign, up to 2^52. */
  signed(value: number): void {
    this.varint(zigzag(value));
  }
}

/** What {@link ByteWriter.varint} takes for `value`. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let limit = 0x80; value >= limit; limit *= 0x80) bytes++;
  return bytes;
}

/** 0, -1, 1, -2 … as 0, 1, 2, 3 …: small numbers of either sign stay small. */
export function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

export function unzigzag(coded: number): number {
  return (coded & 1) === 0 ? coded / 2 : -(coded + 1) / 2;
}
