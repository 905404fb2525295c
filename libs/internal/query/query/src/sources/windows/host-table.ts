/**
 * Assembles one host's chunks and rows into columns that share one timestamp column.
 *
 * Hot path. Rows nearly always arrive in time order, and are then decoded once, into their final place.
 */
import { ROWS_MAX, type Chunk } from '@ringwatch/metrics';
import { RowRank } from '@ringwatch/replica';

interface TableMemory {
  /** The bytes that all columns of the table hold. */
  bytes: number;
  /** The rows that the table will have when the current part is added. Columns grow to it in one step. */
  expectedRows: number;
}

/** A growable column. It covers only the rows from `first` on, so a short-lived series stays small. */
export class Column {
  values = EMPTY;
  /** The row of `values[0]`, or -1 before the first write. */
  first = -1;
  length = 0;

  /** Makes room for `count` rows from `row` on, and marks skipped rows as absent. @returns their offset. */
  reserve(row: number, count: number, memory: TableMemory): number {
    if (this.first < 0) this.first = row;
    const at = row - this.first;
    if (at + count > this.values.length) {
      const grown = new Float64Array(
        Math.max(at + count, memory.expectedRows - this.first, this.values.length * 2),
      );
      grown.set(this.values.subarray(0, this.length));
      memory.bytes += grown.byteLength - this.values.byteLength;
      this.values = grown;
    }
    if (at > this.length) this.values.fill(Number.NaN, this.length, at);
    this.length = at + count;
    return at;
  }

  /** The value in `row`, or NaN if it is absent. */
  at(row: number): number {
    const at = row - this.first;
    return at >= 0 && at < this.length ? (this.values[at] as number) : Number.NaN;
  }
}

/** Where the selected columns of one schema go: `sources[i]` is decoded into `targets[i]`. */
export interface ColumnMap {
  /** Column numbers in a chunk. */
  readonly sources: readonly number[];
  /** Positions among the cells of a row. */
  readonly positions: readonly number[];
  readonly targets: readonly Column[];
}

const EMPTY: Float64Array = new Float64Array(0);
const scratch = new Float64Array(ROWS_MAX);
const scratchTimes = new Float64Array(ROWS_MAX);

export class HostTable {
  readonly memory: TableMemory = { bytes: 0, expectedRows: 0 };
  /** Unix seconds. */
  readonly times = new Column();
  readonly intervals = new Column();
  readonly #ranks = new Column();
  #rows = 0;
  #isOrdered = true;

  /** @param needs which of the built-in columns to decode. */
  constructor(private readonly needs: { readonly intervals: boolean; readonly ranks: boolean }) {}

  /** Announces that about `rows` rows are about to be added. */
  expect(rows: number): void {
    this.memory.expectedRows = this.#rows + rows;
  }

  /**
   * Adds the rows of a chunk with start <= timestamp < end. @returns their number.
   * @throws {Fault} `data_loss` for a corrupt column. The chunk's rows are then absent from the table.
   */
  addChunk(chunk: Chunk, map: ColumnMap, start: number, end: number): number {
    chunk.timestamps(scratchTimes);
    let [from, to] = [0, chunk.rows];
    while (from < to && (scratchTimes[from] as number) < start) from++;
    while (to > from && (scratchTimes[to - 1] as number) >= end) to--;
    if (from === to) return 0;
    try {
      for (const [i, target] of map.targets.entries())
        this.#copy(chunk.column(map.sources[i] as number, scratch), from, to, target);
      if (this.needs.intervals) this.#copy(chunk.intervals(scratch), from, to, this.intervals);
      if (this.needs.ranks) this.#copy(ranksOf(chunk), from, to, this.#ranks);
    } catch (error) {
      for (const target of map.targets)
        if (target.first >= 0) target.length = Math.min(target.length, this.#rows - target.first);
      throw error;
    }
    this.#noteOrder(scratchTimes[from] as number);
    this.#copy(scratchTimes, from, to, this.times);
    this.#rows += to - from;
    return to - from;
  }

  /** Adds `rows` rows of `stride` cells each, from offset `from` of `cells`. */
  addRows(
    cells: Float64Array,
    from: number,
    rows: number,
    stride: number,
    map: ColumnMap,
    rank: RowRank,
  ): void {
    const copy = (position: number, target: Column): void => {
      const at = target.reserve(this.#rows, rows, this.memory);
      const { values } = target;
      for (let row = 0; row < rows; row++) values[at + row] = cells[from + row * stride + position] as number;
    };
    for (const [i, target] of map.targets.entries()) copy(2 + (map.positions[i] as number), target);
    if (this.needs.intervals) copy(1, this.intervals);
    // Without conflicts, the only rows that share a timestamp are a row of the log and its stored copy.
    const at = this.#ranks.reserve(this.#rows, rows, this.memory);
    this.#ranks.values.fill(rank, at, at + rows);
    this.#noteOrder(cells[from] as number);
    for (let row = 1; row < rows; row++)
      this.#isOrdered &&=
        (cells[from + row * stride] as number) > (cells[from + (row - 1) * stride] as number);
    copy(0, this.times);
    this.#rows += rows;
  }

  /** The rows in time order, with the winner of each timestamp; undefined if that is all rows as they are. */
  order(): readonly number[] | undefined {
    if (this.#isOrdered) return undefined;
    const times = this.times.values;
    const rankOf = (row: number): number => {
      const rank = this.#ranks.at(row);
      return Number.isNaN(rank) ? RowRank.store : rank;
    };
    const rows: number[] = [];
    for (let row = 0; row < this.#rows; row++) rows.push(row);
    // An array's sort is nearly linear on nearly sorted rows; a typed array's is not.
    rows.sort((a, b) => (times[a] as number) - (times[b] as number) || rankOf(a) - rankOf(b) || a - b);
    return rows.filter((row, i) => i === 0 || times[row] !== times[rows[i - 1] as number]);
  }

  /** The values of `column` in the rows of {@link order}. Absent values are NaN. */
  valuesOf(column: Column, order: readonly number[] | undefined): Float64Array {
    if (order !== undefined) {
      const ordered = new Float64Array(order.length);
      for (let i = 0; i < order.length; i++) ordered[i] = column.at(order[i] as number);
      return ordered;
    }
    if (column.first === 0 && column.length === this.#rows) return column.values.subarray(0, this.#rows);
    const values = new Float64Array(this.#rows).fill(Number.NaN);
    if (column.length > 0) values.set(column.values.subarray(0, column.length), column.first);
    return values;
  }

  #noteOrder(firstTime: number): void {
    if (this.#rows > 0 && firstTime <= (this.times.values[this.#rows - 1] as number)) this.#isOrdered = false;
  }

  #copy(source: Float64Array, from: number, to: number, target: Column): void {
    const at = target.reserve(this.#rows, to - from, this.memory) - from;
    const { values } = target;
    for (let row = from; row < to; row++) values[at + row] = source[row] as number;
  }
}

function ranksOf(chunk: Chunk): Float64Array {
  chunk.marks(scratch);
  for (let row = 0; row < chunk.rows; row++)
    scratch[row] = ((scratch[row] as number) & 1) === 1 ? RowRank.storeLate : RowRank.store;
  return scratch;
}
