/**
 * A column of a chunk: float64 values, given back bit for bit. Drawn in docs/internals/formats/chunk.md.
 *
 * Most metrics are whole numbers or have a few decimals. Such a column keeps `value × 10^exponent`, divided
 * by what the distances of these integers have in common, as differences from a prediction: small numbers,
 * which Rice coding (Rice and Plaunt, 1971) writes in about as many bits as they have.
 */

/** Rows of a chunk at most. */
export const ROWS_MAX = 16_384;

/** The low two bits of a column's first byte. */
export const Form = {
  /** `first + i × slope`; most columns do not change at all. */
  line: 0,
  /** A number for each row in which the value changes. */
  steps: 1,
  /** A number for each row. */
  coded: 2,
  /** An {@link Other}, in place of the exponent. */
  other: 3,
} as const;

export const Other = {
  /** No row has a value. */
  absent: 0,
  /** As an earlier column of the chunk. */
  same: 1,
  /** Each value's bits, as far as they differ from those of the one before. */
  xor: 2,
  /** Eight bytes for each value. */
  raw: 3,
} as const;

/** Of the first byte: the common factor follows; of a line: its slope. */
export const FLAG_FACTOR = 0x40;
/** Of the first byte: a bit for each row follows, set where it has a value. */
export const FLAG_GAPS = 0x80;

/** 10^0 to 10^15: all that the first byte has room for. */
export const POWERS_OF_TEN: readonly number[] = Array.from({ length: 16 }, (_, i) => 10 ** i);
/** Integers up to this are kept, and distances from the first one up to {@link SPAN_MAX}. */
export const INTEGER_MAX = 2 ** 52;
/** Distances of distances of distances are exact. */
export const SPAN_MAX = 2 ** 49;
