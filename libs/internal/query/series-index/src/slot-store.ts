/** The newest samples of series that are written one by one, uncompressed, in a slot per series. Hot path. */
import { OPEN_SAMPLES } from './chunk-store.ts';
import type { SampleList } from './sample-buffer.ts';
import { PAGE_BITS, PAGE_BYTES, PAGE_SLOTS, SlotPage } from './slot-page.ts';
import { SlotValues } from './slot-values.ts';
import { withCapacity } from './with-capacity.ts';

const SERIES_BYTES = 13;
/** The time that one slot can span: 12 days. */
const SLOT_MS_MAX = 2 ** 30 - 1;

export class SlotStore {
  readonly #pages: SlotPage[] = [];
  readonly #values = new SlotValues();
  readonly #free: number[] = [];
  #pageBytes = 0;
  /** By series id. A series has a slot exactly while its count is positive. */
  #counts = new Uint8Array(0);
  #slots = new Int32Array(0);
  #firstsMs = new Float64Array(0);

  get bytes(): number {
    return this.#pageBytes + this.#values.bytes + this.#counts.length * SERIES_BYTES;
  }

  reserve(id: number): void {
    this.#counts = withCapacity(this.#counts, id + 1);
    this.#slots = withCapacity(this.#slots, id + 1);
    this.#firstsMs = withCapacity(this.#firstsMs, id + 1);
  }

  countOf(id: number): number {
    return this.#counts[id] as number;
  }

  /** Infinity if the series has no slot. */
  firstMsOf(id: number): number {
    return this.#counts[id] === 0 ? Infinity : (this.#firstsMs[id] as number);
  }

  hasRoom(id: number, timeMs: number): boolean {
    return this.countOf(id) < OPEN_SAMPLES && timeMs - this.firstMsOf(id) <= SLOT_MS_MAX;
  }

  push(id: number, stamp: number, value: number): void {
    const count = this.countOf(id);
    if (count === 0) this.#acquire(id, Math.floor(stamp));
    const slot = this.#slots[id] as number;
    const page = this.#pageOf(slot);
    const offset = 2 * (stamp - (this.#firstsMs[id] as number));
    this.#pageBytes += page.set(slot, count, offset);
    this.#values.set(slot, count, value);
    this.#counts[id] = count + 1;
  }

  /** Appends the slot's samples to `list`, from the newest sample up to `neededMs` on. */
  list(id: number, neededMs: number, list: SampleList): void {
    const count = this.countOf(id);
    if (count === 0) return;
    const slot = this.#slots[id] as number;
    const at = list.length;
    this.#pageOf(slot).list(slot, count, this.#firstsMs[id] as number, neededMs, list);
    this.#values.copy(slot, count - (list.length - at), count, list.values, at);
  }

  /** The next series that needs a slot gets this one. */
  release(id: number): void {
    if (this.#counts[id] === 0) return;
    const slot = this.#slots[id] as number;
    this.#pageOf(slot).release(this.countOf(id));
    this.#values.release(slot);
    this.#free.push(slot);
    this.#counts[id] = 0;
  }

  #pageOf(slot: number): SlotPage {
    return this.#pages[slot >> PAGE_BITS] as SlotPage;
  }

  #acquire(id: number, firstMs: number): void {
    if (this.#free.length === 0) {
      const first = this.#pages.length * PAGE_SLOTS;
      this.#pages.push(new SlotPage());
      this.#pageBytes += PAGE_BYTES;
      this.#values.reserve(first + PAGE_SLOTS);
      for (let slot = first + PAGE_SLOTS - 1; slot >= first; slot--) this.#free.push(slot);
    }
    this.#slots[id] = this.#free.pop() as number;
    this.#firstsMs[id] = firstMs;
  }
}
