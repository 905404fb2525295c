/** The newest rows of series that are written together. Appending a row is one copy. NaN means absent. */
import { CHUNK_SAMPLES_MAX, OPEN_SAMPLES, type ChunkStore } from './chunk-store.ts';
import type { SampleList } from './sample-buffer.ts';

/** The estimated size of a block's objects. */
const BLOCK_BYTES = 400;
/** A block that fills within this time grows, because its longer chunks then save more than it costs. */
const FREQUENT_MS = 80_000;

export class RowBlock {
  count = 0;
  /** The times of all rows, and then the rows. */
  #cells: Float64Array;
  #capacity = OPEN_SAMPLES;
  readonly #width: number;
  #isDense = true;

  /** @param ids the series of each column. */
  constructor(readonly ids: readonly number[]) {
    this.#width = ids.length;
    this.#cells = new Float64Array((1 + ids.length) * OPEN_SAMPLES);
  }

  get bytes(): number {
    return BLOCK_BYTES + this.#cells.byteLength;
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

  /** Doubles the capacity. @returns false if the rows must become chunks instead. */
  grow(): boolean {
    const capacity = 2 * this.#capacity;
    if (capacity > CHUNK_SAMPLES_MAX || this.lastMs - this.firstMs > FREQUENT_MS) return false;
    const cells = new Float64Array((1 + this.#width) * capacity);
    cells.set(this.#cells.subarray(0, this.#capacity));
    cells.set(this.#cells.subarray(this.#capacity), capacity);
    this.#cells = cells;
    this.#capacity = capacity;
    return true;
  }

  push(timeMs: number, values: Float64Array, valuesAt: number): void {
    const cells = this.#cells;
    const width = this.#width;
    const at = this.#capacity + this.count * width;
    cells[this.count] = timeMs;
    if (this.count === 0) this.#isDense = true;
    for (let column = 0; column < width; column++) {
      const value = values[valuesAt + column] as number;
      cells[at + column] = value;
      if (Number.isNaN(value)) this.#isDense = false;
    }
    this.count++;
  }

  /** The newest row up to `timeMs` that has a value in the column, or -1. */
  rowAt(column: number, timeMs: number): number {
    const cells = this.#cells;
    for (let row = this.count - 1; row >= 0; row--)
      if (
        (cells[row] as number) <= timeMs &&
        !Number.isNaN(cells[this.#capacity + row * this.#width + column])
      )
        return row;
    return -1;
  }

  /**
   * Stores each column as a chunk after `newestChunks[id]`, and updates that.
   * @returns false if it stored nothing, because a value is absent.
   */
  writeDense(chunks: ChunkStore, newestChunks: Float64Array): boolean {
    const { ids, count } = this;
    const cells = this.#cells;
    if (!this.#isDense) return false;
    const clock = chunks.writeClock(cells, 0, count);
    for (let column = 0; column < ids.length; column++) {
      const id = ids[column] as number;
      newestChunks[id] = chunks.writeValues(
        newestChunks[id] as number,
        clock,
        cells,
        this.#capacity + column,
        count,
        ids.length,
      );
    }
    return true;
  }

  /** Appends the samples of a column to `list`, from the row `first` on. */
  list(column: number, first: number, list: SampleList): void {
    list.reserve(this.count);
    const { stamps, values } = list;
    const { count } = this;
    const cells = this.#cells;
    const width = this.#width;
    const at = this.#capacity + column;
    let { length } = list;
    for (let row = first; row < count; row++) {
      const value = cells[at + row * width] as number;
      if (Number.isNaN(value)) continue;
      stamps[length] = cells[row] as number;
      values[length] = value;
      length++;
    }
    list.length = length;
  }
}
