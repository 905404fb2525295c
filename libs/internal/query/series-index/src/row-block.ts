/**
 * The newest rows of series that are written together, uncompressed. About half of a host's series do not
 * change, so a column has one value until a different value arrives. NaN means absent. Hot path.
 */
import { CHUNK_SAMPLES_MAX, OPEN_SAMPLES, type ChunkStore } from './chunk-store.ts';
import type { SampleList } from './sample-buffer.ts';

/** The estimated size of a block's objects. */
const BLOCK_BYTES = 600;
/** A block that fills within this time grows, because its longer chunks then save more than it costs. */
const FREQUENT_MS = 100_000;
/** In place of a lane: the column has only its first value. */
const CONSTANT = 0;

export class RowBlock {
  count = 0;
  /** Lanes of `#capacity` cells: the times, and then the values of the columns that have changed. */
  #cells = new Float64Array(OPEN_SAMPLES);
  #capacity = OPEN_SAMPLES;
  #lanesUsed = 1;
  /** By column. */
  readonly #lanes: Int32Array;
  readonly #firsts: Float64Array;
  #isDense = true;
  /** The first chunks of hosts differ in length, so that a fleet's blocks do not fill at the same time. */
  #rowsMax: number;

  /** @param ids the series of each column. */
  constructor(readonly ids: readonly number[]) {
    this.#lanes = new Int32Array(ids.length);
    this.#firsts = new Float64Array(ids.length);
    const quarter = Math.imul(ids[0] as number, 0x9e3779b1) >>> 30;
    this.#rowsMax = CHUNK_SAMPLES_MAX - quarter * OPEN_SAMPLES;
  }

  get bytes(): number {
    return BLOCK_BYTES + this.#cells.byteLength + this.#lanes.byteLength + this.#firsts.byteLength;
  }

  get firstMs(): number {
    return this.#cells[0] as number;
  }

  get lastMs(): number {
    return this.#cells[this.count - 1] as number;
  }

  get isFull(): boolean {
    return this.count === this.#capacity;
  }

  /** @returns false if the rows must become chunks instead. */
  grow(): boolean {
    if (this.#capacity === this.#rowsMax || this.lastMs - this.firstMs > FREQUENT_MS) return false;
    this.#resize(this.#lanesUsed, this.#capacity + OPEN_SAMPLES);
    return true;
  }

  clear(): void {
    this.count = 0;
    this.#resize(this.#lanesUsed, OPEN_SAMPLES);
    this.#lanes.fill(CONSTANT);
    this.#lanesUsed = 1;
    this.#isDense = true;
    this.#rowsMax = CHUNK_SAMPLES_MAX;
  }

  push(timeMs: number, values: Float64Array, valuesAt: number): void {
    const lanes = this.#lanes;
    const firsts = this.#firsts;
    const capacity = this.#capacity;
    const row = this.count;
    // A new lane must copy this row too.
    this.count++;
    if (row === 0) firsts.set(values.subarray(valuesAt, valuesAt + firsts.length));
    this.#cells[row] = timeMs;
    for (let column = 0; column < lanes.length; column++) {
      const value = values[valuesAt + column] as number;
      if (Number.isNaN(value)) this.#isDense = false;
      let lane = lanes[column] as number;
      if (lane === CONSTANT) {
        if (Object.is(value, firsts[column])) continue;
        lane = this.#addLane(column);
      }
      this.#cells[lane * capacity + row] = value;
    }
  }

  /** The newest row up to `timeMs` that has a value in the column, or -1. */
  rowAt(column: number, timeMs: number): number {
    const cells = this.#cells;
    for (let row = this.count - 1; row >= 0; row--)
      if ((cells[row] as number) <= timeMs && !Number.isNaN(this.#valueAt(column, row))) return row;
    return -1;
  }

  /**
   * Stores each column as a chunk after `newestChunks[id]`, and updates that.
   * @returns false if it stored nothing, because a value is absent.
   */
  writeDense(chunks: ChunkStore, newestChunks: Float64Array): boolean {
    const { ids, count } = this;
    if (!this.#isDense) return false;
    const clock = chunks.writeClock(this.#cells, 0, count);
    for (const [column, id] of ids.entries()) {
      const previous = newestChunks[id] as number;
      const lane = this.#lanes[column] as number;
      newestChunks[id] =
        lane === CONSTANT
          ? chunks.writeValues(previous, clock, this.#firsts, column, count, 0)
          : chunks.writeValues(previous, clock, this.#cells, lane * this.#capacity, count);
    }
    return true;
  }

  /** Appends the samples of a column to `list`, from the row `first` on. */
  list(column: number, first: number, list: SampleList): void {
    list.reserve(this.count);
    const { stamps, values } = list;
    const { count } = this;
    const cells = this.#cells;
    let { length } = list;
    for (let row = first; row < count; row++) {
      const value = this.#valueAt(column, row);
      if (Number.isNaN(value)) continue;
      stamps[length] = cells[row] as number;
      values[length] = value;
      length++;
    }
    list.length = length;
  }

  #valueAt(column: number, row: number): number {
    const lane = this.#lanes[column] as number;
    return (lane === CONSTANT ? this.#firsts[column] : this.#cells[lane * this.#capacity + row]) as number;
  }

  #addLane(column: number): number {
    const lane = this.#lanesUsed;
    const capacity = this.#capacity;
    if (lane * capacity === this.#cells.length) this.#resize(lane + Math.ceil(lane / 4) + 4, capacity);
    this.#cells.fill(this.#firsts[column] as number, lane * capacity, lane * capacity + this.count);
    this.#lanes[column] = lane;
    this.#lanesUsed++;
    return lane;
  }

  #resize(lanes: number, capacity: number): void {
    const old = this.#cells;
    if (capacity === this.#capacity && lanes * capacity === old.length) return;
    const cells = new Float64Array(lanes * capacity);
    for (let lane = 0; lane < this.#lanesUsed; lane++)
      for (let row = 0; row < this.count; row++)
        cells[lane * capacity + row] = old[lane * this.#capacity + row] as number;
    // The old buffer would otherwise keep its memory until a full collection.
    old.buffer.transfer(0);
    this.#cells = cells;
    this.#capacity = capacity;
  }
}
