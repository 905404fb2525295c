/**
 * The lossless encodings of a chunk's float64 columns (docs/internals/formats/chunk.md).
 *
 * Most metrics are integers or have few decimals. Such a column is scaled to the integers `value ×
 * 10^exponent`, and these are divided by the greatest common divisor of their deltas. The column stores the
 * residuals from a prediction. Residuals are small, and Rice coding (Rice and Plaunt, 1971) writes them in
 * about as many bits as their magnitude needs.
 */

/** Maximum number of rows in a chunk. */
export const ROWS_MAX = 16_384;

/** The column encoding, stored in the low two bits of a column's first byte. */
export const Form = {
  /** `first + i × slope`. Most columns are constant, with slope 0. */
  line: 0,
  /** Run-length encoding: one delta for each row in which the value changes. */
  steps: 1,
  /** One Rice-coded residual per row. */
  coded: 2,
  /** A non-integer encoding. The exponent bits hold an {@link Other}. */
  other: 3,
} as const;

export const Other = {
  /** No row has a value. */
  absent: 0,
  /** Identical to an earlier column of the chunk. */
  same: 1,
  /** Each value is XORed with the previous value. */
  xor: 2,
  /** Uncompressed: eight bytes per value. */
  raw: 3,
} as const;

/** Flag in the first byte: a common factor follows, or the slope for {@link Form.line}. */
export const FLAG_FACTOR = 0x40;
/** Flag in the first byte: a presence bitmap follows, with a set bit for each row that has a value. */
export const FLAG_GAPS = 0x80;

/** 10^0 to 10^15, the range of the 4-bit exponent in the first byte. */
export const POWERS_OF_TEN: readonly number[] = Array.from({ length: 16 }, (_, i) => 10 ** i);
/** Maximum magnitude of a scaled integer. Its distance from the first is limited by {@link SPAN_MAX}. */
export const INTEGER_MAX = 2 ** 52;
/** Keeps third-order differences exact in float64. */
export const SPAN_MAX = 2 ** 49;
