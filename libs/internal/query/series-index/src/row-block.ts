/** The newest rows of series that are written together. Appending a row is one copy. NaN means absent. */
import { CHUNK_SAMPLES, type ChunkStore } from './chunk-store.ts';
import type { SampleList } from './sample-buffer.ts';

/** The estimated size of a block's objects. */
const BLOCK_BYTES = 400;

export class RowBlock {
  count = 0;
  /** The times of all rows, and then the rows. */
  readonly #cells: Float64Array;
  readonly #width: number;
  #isDense = true;

  /** @param ids the series of each column. */
  constructor(readonly ids: readonly number[]) {
    this.#width = ids.length;
    this.#cells = new Float64Array((1 + ids.length) * CHUNK_SAMPLES);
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

  push(timeMs: number, values: Float64Array, valuesAt: number): void {
    const cells = this.#cells;
    const width = this.#width;
    const at = CHUNK_SAMPLES + this.count * width;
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
        !Number.isNaN(cells[CHUNK_SAMPLES + row * this.#width + column])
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
        CHUNK_SAMPLES + column,
        count,
        ids.length,
      );
    }
    return true;
  }

  /** Appends the samples of a column to `list`, from the row `first` on. */
  list(column: number, first: number, list: SampleList): void {
    list.reserve(CHUNK_SAMPLES);
    const { stamps, values } = list;
    const { count } = this;
    const cells = this.#cells;
    const width = this.#width;
    let { length } = list;
    for (let row = first; row < count; row++) {
      const value = cells[CHUNK_SAMPLES + row * width + column] as number;
      if (Number.isNaN(value)) continue;
      stamps[length] = cells[row] as number;
      values[length] = value;
      length++;
    }
    list.length = length;
  }
}
