/** Bit-level I/O, most significant bit first. */
/** Maximum bits per read or write, so that they fit into 32 bits together with a partial byte. */
export const STEP_BITS = 24;

/** The view must have capacity for the output plus 3 bytes. */
export class BitWriter {
  constructor(
    private readonly view: DataView,
    /** Offset of the byte that is being written. */
    public at: number,
    /** The bits already written to that byte, left-aligned in 32 bits. `begunBits` is their count. */
    public begun = 0,
    public begunBits = 0,
  ) {}

  /** The offset after the last byte that holds any bits. */
  get end(): number {
    return this.at + (this.begunBits > 0 ? 1 : 0);
  }

  /** Writes `value` in `bits` bits, at most {@link STEP_BITS}. */
  put(value: number, bits: number): void {
    if (bits === 0) return;
    const word = this.begun | ((value << (32 - bits)) >>> this.begunBits);
    this.view.setInt32(this.at, word);
    const written = this.begunBits + bits;
    this.at += written >> 3;
    this.begun = word << (written & 24);
    this.begunBits = written & 7;
  }

  /** Like {@link put}, for up to 48 bits. */
  putLong(value: number, bits: number): void {
    const low = Math.min(bits, STEP_BITS);
    this.put(Math.floor(value / 2 ** low), bits - low);
    this.put(value % 2 ** low, low);
  }
}

/** Throws a `RangeError` at the end of the view. The last bits must be followed by 3 more bytes. */
export class BitReader {
  constructor(
    private readonly view: DataView,
    /** Offset of the next bit, in bits. */
    public at: number,
  ) {}

  /** Reads up to {@link STEP_BITS} bits. */
  take(bits: number): number {
    if (bits === 0) return 0;
    const word = this.view.getInt32(this.at >>> 3) << (this.at & 7);
    this.at += bits;
    return word >>> (32 - bits);
  }

  /** Reads up to 48 bits. */
  takeLong(bits: number): number {
    if (bits <= STEP_BITS) return this.take(bits);
    const high = this.take(bits - STEP_BITS);
    return high * (1 << STEP_BITS) + this.take(STEP_BITS);
  }
}
