/**
 * The times of neighbouring slots. Row i has the i-th sample of each slot, so that a scrape writes
 * consecutive memory. An offset is twice the distance of a stamp from the first time of its slot.
 *
 * The series of one target have equal offsets, so a page stores one offset per row until two slots disagree.
 */
import { OPEN_SAMPLES } from './chunk-store.ts';
import type { SampleList } from './sample-buffer.ts';

export const PAGE_BITS = 6;
export const PAGE_SLOTS = 1 << PAGE_BITS;
export const PAGE_CELLS = PAGE_SLOTS * OPEN_SAMPLES;
/** The size of a new page. */
export const PAGE_BYTES = OPEN_SAMPLES * 5;

export class SlotPage {
  readonly #rowOffsets = new Int32Array(OPEN_SAMPLES);
  /** The number of slots that have a sample in each row. */
  readonly #rowUsers = new Uint8Array(OPEN_SAMPLES);
  /** Once it exists, it replaces the two arrays of rows. */
  #cellOffsets: Int32Array | undefined;

  /** @returns the bytes by which the page has grown. */
  set(slot: number, row: number, offset: number): number {
    const cell = cellOf(slot, row);
    if (this.#cellOffsets !== undefined) {
      this.#cellOffsets[cell] = offset;
      return 0;
    }
    const users = this.#rowUsers[row] as number;
    if (users === 0 || this.#rowOffsets[row] === offset) {
      this.#rowOffsets[row] = offset;
      this.#rowUsers[row] = users + 1;
      return 0;
    }
    this.#cellOffsets = this.#expandOffsets();
    this.#cellOffsets[cell] = offset;
    return this.#cellOffsets.byteLength;
  }

  /** Appends the stamps of a slot with `count` samples to `list`, from the newest up to `neededMs` on. */
  list(slot: number, count: number, firstMs: number, neededMs: number, list: SampleList): void {
    const column = cellOf(slot, 0);
    const isByCell = this.#cellOffsets !== undefined;
    const offsets = this.#cellOffsets ?? this.#rowOffsets;
    const firstOffset = isByCell ? column : 0;
    const shift = isByCell ? PAGE_BITS : 0;
    let row = firstMs > neededMs ? 0 : count - 1;
    while (row > 0 && firstMs + (offsets[firstOffset + (row << shift)] as number) / 2 > neededMs) row--;
    list.reserve(count - row);
    const { stamps } = list;
    let { length } = list;
    for (; row < count; row++, length++)
      stamps[length] = firstMs + (offsets[firstOffset + (row << shift)] as number) * 0.5;
    list.length = length;
  }

  /** Records that a slot with `count` samples is empty again. */
  release(count: number): void {
    if (this.#cellOffsets !== undefined) return;
    for (let row = 0; row < count; row++) this.#rowUsers[row] = (this.#rowUsers[row] as number) - 1;
  }

  #expandOffsets(): Int32Array {
    const offsets = new Int32Array(PAGE_CELLS);
    for (const [row, offset] of this.#rowOffsets.entries())
      offsets.fill(offset, row * PAGE_SLOTS, (row + 1) * PAGE_SLOTS);
    return offsets;
  }
}

export function cellOf(slot: number, row: number): number {
  return (row << PAGE_BITS) | (slot & (PAGE_SLOTS - 1));
}
