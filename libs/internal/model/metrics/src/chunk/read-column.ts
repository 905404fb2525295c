/** Decodes a column written by write-column.ts. Uses no Node APIs. */
import type { ByteReader } from './byte-reader.ts';
import { FLAG_FACTOR, FLAG_GAPS, Form, Other, POWERS_OF_TEN } from './column-format.ts';
import { Predictor, restore } from './prediction.ts';
import { readRice, riceTag } from './rice.ts';
import { readXor } from './xor.ts';

/**
 * Decodes `rows` values into the start of `values`. Absent values are NaN.
 * @returns undefined, or the index of an identical earlier column, in which case `values` is unchanged.
 * @throws {RangeError} if the column is truncated or malformed.
 */
export function readColumn(from: ByteReader, values: Float64Array, rows: number): number | undefined {
  const head = from.u8();
  const form = head & 3;
  const kind = (head >> 2) & 0xf;
  if (form === Form.other && kind === Other.same) return from.varint();
  const gapsAt = from.at;
  const hasGaps = (head & FLAG_GAPS) !== 0;
  const count = hasGaps ? countPresent(from, rows) : rows;
  if (form === Form.other) readFloats(from, kind, values, count);
  else readIntegers(from, head, values, count);
  if (hasGaps) spread(from.view, gapsAt, values, rows, count);
  return undefined;
}

function countPresent(from: ByteReader, rows: number): number {
  let count = 0;
  for (let at = 0; at < rows; at += 8) for (let bits = from.u8(); bits !== 0; bits &= bits - 1) count++;
  if (count > rows) throw new RangeError('the presence bitmap has more values than rows');
  return count;
}

/** Moves the first `count` values to the rows set in the presence bitmap, working backwards. */
function spread(view: DataView, gapsAt: number, values: Float64Array, rows: number, count: number): void {
  let next = count;
  for (let row = rows - 1; row >= 0; row--) {
    const isPresent = (view.getUint8(gapsAt + (row >> 3)) & (1 << (row & 7))) !== 0;
    values[row] = isPresent && next > 0 ? (values[--next] as number) : Number.NaN;
  }
}

function readFloats(from: ByteReader, kind: number, values: Float64Array, count: number): void {
  switch (kind) {
    case Other.absent:
      values.fill(Number.NaN, 0, count);
      return;
    case Other.xor:
      from.at = readXor(from.view, from.at, values, count);
      return;
    case Other.raw:
      for (let i = 0; i < count; i++, from.at += 8) values[i] = from.view.getFloat64(from.at, true);
      return;
  }
  throw new RangeError('unknown column encoding');
}

function readIntegers(from: ByteReader, head: number, values: Float64Array, count: number): void {
  const first = from.signed();
  const hasFactor = (head & FLAG_FACTOR) !== 0;
  const scale = POWERS_OF_TEN[(head >> 2) & 0xf] as number;
  if ((head & 3) === Form.line) {
    const slope = hasFactor ? from.signed() : 0;
    if (slope === 0) values.fill(first / scale, 0, count);
    else for (let i = 0; i < count; i++) values[i] = (first + i * slope) / scale;
    return;
  }
  const factor = hasFactor ? from.varint() : 1;
  if ((head & 3) === Form.steps) readSteps(from, values, count);
  else readCoded(from, values, count);
  for (let i = 0; i < count; i++) values[i] = (first + (values[i] as number) * factor) / scale;
}

function readSteps(from: ByteReader, integers: Float64Array, count: number): void {
  let [integer, row] = [0, 0];
  for (let rows = from.varint(); rows !== 0; rows = from.varint()) {
    const end = Math.min(row + rows, count);
    integers.fill(integer, row, end);
    row = end;
    integer += from.signed();
  }
  integers.fill(integer, row, count);
}

function readCoded(from: ByteReader, integers: Float64Array, count: number): void {
  const predictor = riceTag(from.view, from.at);
  from.at = readRice(from.view, from.at, integers, count);
  restore(integers, count, { predictor, start: predictor === Predictor.last ? 0 : from.signed() });
  integers[0] = 0;
}
