/**
 * The values of the slots. About half of an exporter's series rarely change, so a slot stores one value
 * until a different value arrives, and only then acquires a column. Hot path.
 *
 * Row i of a page has the i-th value of each of its columns, so that a scrape writes consecutive memory.
 */
import { cellOf, PAGE_BITS, PAGE_CELLS, PAGE_SLOTS } from './slot-page.ts';
import { withCapacity } from './with-capacity.ts';

const NO_COLUMN = -1;

export class SlotValues {
  readonly #pages: Float64Array[] = [];
  readonly #free: number[] = [];
  /** By slot. */
  #firsts = new Float64Array(0);
  #columns = new Int32Array(0);

  get bytes(): number {
    const pageBytes = this.#pages.length * PAGE_CELLS * Float64Array.BYTES_PER_ELEMENT;
    return pageBytes + this.#firsts.byteLength + this.#columns.byteLength;
  }

  reserve(slots: number): void {
    this.#firsts = withCapacity(this.#firsts, slots);
    this.#columns = withCapacity(this.#columns, slots);
  }

  /** The rows of a slot must be set in order, from 0 on. */
  set(slot: number, row: number, value: number): void {
    if (row === 0) {
      this.#firsts[slot] = value;
      this.#columns[slot] = NO_COLUMN;
      return;
    }
    let column = this.#columns[slot] as number;
    if (column === NO_COLUMN) {
      if (Object.is(value, this.#firsts[slot])) return;
      column = this.#acquireColumn(slot, row);
    }
    this.#pageOf(column)[cellOf(column, row)] = value;
  }

  /** Copies the rows from `first` up to `end`, which is exclusive, to `into[at]` and on. */
  copy(slot: number, first: number, end: number, into: Float64Array, at: number): void {
    const column = this.#columns[slot] as number;
    const shift = at - first;
    if (column === NO_COLUMN) {
      const value = this.#firsts[slot] as number;
      for (let row = first; row < end; row++) into[shift + row] = value;
      return;
    }
    const page = this.#pageOf(column);
    for (let row = first; row < end; row++) into[shift + row] = page[cellOf(column, row)] as number;
  }

  release(slot: number): void {
    const column = this.#columns[slot] as number;
    if (column !== NO_COLUMN) this.#free.push(column);
  }

  #pageOf(column: number): Float64Array {
    return this.#pages[column >> PAGE_BITS] as Float64Array;
  }

  #acquireColumn(slot: number, rows: number): number {
    if (this.#free.length === 0) {
      const first = this.#pages.length * PAGE_SLOTS;
      this.#pages.push(new Float64Array(PAGE_CELLS));
      for (let column = first + PAGE_SLOTS - 1; column >= first; column--) this.#free.push(column);
    }
    const column = this.#free.pop() as number;
    const page = this.#pageOf(column);
    for (let row = 0; row < rows; row++) page[cellOf(column, row)] = this.#firsts[slot] as number;
    this.#columns[slot] = column;
    return column;
  }
}
