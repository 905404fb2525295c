import { unzigzag } from './byte-writer.ts';

/** `ByteWriter` never writes a longer varint. */
const VARINT_BYTES_MAX = 8;

/** Reads the output of a `ByteWriter`. Throws a `RangeError` at the end of the view. */
export class ByteReader {
  constructor(
    readonly view: DataView,
    public at: number,
  ) {}

  u8(): number {
    return this.view.getUint8(this.at++);
  }

  varint(): number {
    let value = 0;
    let unit = 1;
    for (let i = 0; i < VARINT_BYTES_MAX; i++, unit *= 0x80) {
      const byte = this.u8();
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
    }
    throw new RangeError(`a varint is longer than ${VARINT_BYTES_MAX} bytes`);
  }

  signed(): number {
    return unzigzag(this.varint());
  }
}
