/**
 * Encodes columns in chunks that can be decoded one by one. Hot path: scratch space is shared by all calls.
 */
import { ByteWriter, writeColumn } from '@ringwatch/metrics';
import { readPart, type ChunkSlice, type PartRows } from '@ringwatch/top-k';
import type { Segment } from './block-index.ts';
import { check, decodeDocument, encodeDocument, openPart, withChecksum } from './part.ts';
import {
  bisect,
  isAscending,
  msPerUnit,
  sliceRows,
  VALUE_TYPES,
  type RangeSeconds,
  type Rows,
  type SeriesId,
  type ValueType,
} from './series.ts';

/** The first byte of a column that equals an earlier column. */
const SAME_COLUMN = 7;
const VARINT_BYTES = 8;

type Columns = Rows['columns'];

const head = new ByteWriter();
const body = new ByteWriter();

/** Returns a part with the times, their shared columns, and the start of each chunk. */
export function encodeClock({ origin, valueType }: SeriesId, { times, columns }: Rows): Buffer {
  const { shared, chunkRows } = VALUE_TYPES[valueType];
  head.at = 0;
  let previousMs = Math.floor((times[0] as number) * msPerUnit(origin));
  for (let row = chunkRows; row < times.length; row += chunkRows) {
    const startMs = Math.floor((times[row] as number) * msPerUnit(origin));
    head.varint(startMs - previousMs);
    previousMs = startMs;
  }
  return finishPart([times, ...columns.slice(0, shared)], times.length, chunkRows);
}

export function encodeValues({ valueType }: SeriesId, { times, columns, texts }: Rows): Buffer {
  const { shared, chunkRows } = VALUE_TYPES[valueType];
  head.at = 0;
  if (valueType === 'report') {
    const distinct = new Map([...new Set(texts)].map((text, i) => [text, i]));
    const document = encodeDocument([[...distinct.keys()], texts?.map((text) => distinct.get(text))]);
    head.varint(document.length);
    append(document);
  }
  return finishPart(columns.slice(shared), times.length, chunkRows);
}

function finishPart(columns: Columns, rows: number, chunkRows: number): Buffer {
  for (let from = 0; from < rows; from += chunkRows) {
    writeChunk(columns, from, Math.min(rows, from + chunkRows));
    head.reserve(VARINT_BYTES);
    head.varint(body.at);
    append(body.bytes.subarray(0, body.at));
  }
  return withChecksum(head.bytes.subarray(0, head.at));
}

function append(bytes: Uint8Array): void {
  head.reserve(bytes.length);
  head.bytes.set(bytes, head.at);
  head.at += bytes.length;
}

function writeChunk(columns: Columns, from: number, to: number): void {
  let mask = 0;
  for (let i = 0; i < columns.length; i++) if (!isZero(columns[i], from, to)) mask |= 1 << i;
  body.at = 0;
  body.u8(mask);
  for (let i = 0; i < columns.length; i++) {
    if ((mask & (1 << i)) === 0) continue;
    const column = columns[i] as Float64Array;
    const same = columns.findIndex((other) => other !== undefined && areEqual(column, other, from, to));
    if (same === i) writeColumn(body, column, to - from, from);
    else {
      body.reserve(2);
      body.u8(SAME_COLUMN);
      body.u8(same);
    }
  }
}

function isZero(column: Columns[number], from: number, to: number): boolean {
  if (column === undefined) return true;
  for (let row = from; row < to; row++) if (!Object.is(column[row], 0)) return false;
  return true;
}

function areEqual(a: Float64Array, b: Float64Array, from: number, to: number): boolean {
  if (a === b) return true;
  for (let row = from; row < to; row++) if (!Object.is(a[row], b[row])) return false;
  return true;
}

export interface RowRange extends RangeSeconds {
  /** Returns false if the caller needs no row between two times in Unix seconds. */
  readonly wants?: ((from: number, to: number) => boolean) | undefined;
}

/** The rows of a clock within a range. */
export interface DecodedClock extends Rows {
  readonly slices: readonly ChunkSlice[];
}

/** The columns into which the segments of one series are decoded. They are allocated on demand. */
export interface DecodeTarget {
  readonly length: number;
  readonly columns: (Float64Array | undefined)[];
  readonly skipsTexts?: boolean | undefined;
}

/** @throws {RangeError} */
export function decodeClock(
  part: Uint8Array,
  { origin, valueType, clock }: Segment,
  range: RowRange,
): DecodedClock {
  const { shared, chunkRows } = VALUE_TYPES[valueType];
  const reader = openPart(part);
  const whole: ChunkSlice[] = [];
  let startMs = clock.firstMs;
  for (let chunk = 0; chunk * chunkRows < clock.rows; chunk++) {
    const rows = Math.min(chunkRows, clock.rows - chunk * chunkRows);
    const endMs = (chunk + 1) * chunkRows < clock.rows ? startMs + reader.varint() : clock.lastMs;
    if (overlaps(range, startMs, endMs + 1)) whole.push({ chunk, rows, from: 0, to: rows });
    startMs = endMs;
  }
  const target: DecodeTarget = { length: whole.reduce((sum, { rows }) => sum + rows, 0), columns: [] };
  readChunks({ bytes: part.subarray(reader.at), slices: whole }, target, {
    row: 0,
    column: 0,
    width: 1 + shared,
  });
  const [times = new Float64Array(target.length), ...columns] = target.columns;
  check(isAscending(times), 'the times of a series are not ascending');
  const unitsPerSecond = 1_000 / msPerUnit(origin);
  const from = bisect(times.length, (row) => (times[row] as number) / unitsPerSecond >= range.start);
  const to = bisect(times.length, (row) => (times[row] as number) / unitsPerSecond >= range.end);
  const slices = whole
    .map((slice, i) => ({
      ...slice,
      from: Math.max(0, from - i * chunkRows),
      to: Math.min(slice.rows, to - i * chunkRows),
    }))
    .filter((slice) => slice.from < slice.to);
  return { ...sliceRows({ times, columns }, from, to), slices };
}

/** The margins cover the rounding of the times of reports. */
export function overlaps({ start, end, wants }: RowRange, firstMs: number, lastMs: number): boolean {
  const from = (firstMs - 0.01) / 1_000;
  const to = (lastMs + 0.01) / 1_000;
  return from < end && to >= start && (wants?.(from, to) ?? true);
}

/** Decodes the rows of a clock into the target, from `row` on. @returns their texts. @throws {RangeError} */
export function decodeValues(
  part: Uint8Array,
  valueType: ValueType,
  { slices }: DecodedClock,
  target: DecodeTarget,
  row: number,
): string[] | undefined {
  const { shared, width, chunkRows } = VALUE_TYPES[valueType];
  const reader = openPart(part);
  const size = valueType === 'report' ? reader.varint() : 0;
  const textsAt = reader.at;
  readChunks({ bytes: part.subarray(textsAt + size), slices }, target, {
    row,
    column: shared,
    width: width - shared,
  });
  if (valueType !== 'report' || target.skipsTexts === true) return undefined;
  const [distinct, numbers] = decodeDocument(part.subarray(textsAt, textsAt + size)) as [string[], number[]];
  const texts: string[] = [];
  for (const { chunk, from, to } of slices)
    for (let at = chunk * chunkRows + from; at < chunk * chunkRows + to; at++)
      texts.push(String(distinct[numbers[at] as number]));
  return texts;
}

function readChunks(
  part: PartRows,
  { columns, length }: DecodeTarget,
  place: { readonly row: number; readonly column: number; readonly width: number },
): void {
  readPart(part, { width: place.width, wanted: place.width }, (i, values) => {
    const column = columns[place.column + i] ?? new Float64Array(length);
    columns[place.column + i] = column;
    column.set(values, place.row);
  });
}
