/**
 * The recent samples of many series. The newest samples of a series lie uncompressed in a slot of fixed size,
 * and a full slot becomes a chunk. The first value of a timestamp wins. Hot path: no object per series.
 */
import { CHUNK_SAMPLES, ChunkStore, NO_CHUNK } from './chunk-store.ts';
import { SampleList, stampOf, type SampleBuffer, type Samples } from './sample-buffer.ts';
import { withCapacity } from './with-capacity.ts';

/** A series has a slot exactly while `count` is positive. Its other fields are then valid. */
const SERIES = { count: 0, slot: 1, baseMs: 2, lastMs: 3, chunk: 4, width: 5 } as const;
const PAGE_BITS = 6;
const PAGE_SLOTS = 1 << PAGE_BITS;
const PAGE_CELLS = PAGE_SLOTS * CHUNK_SAMPLES;
const PAGE_BYTES = PAGE_CELLS * (Int32Array.BYTES_PER_ELEMENT + Float64Array.BYTES_PER_ELEMENT);
/** The time that one slot can span: 12 days. */
const SLOT_MS_MAX = 2 ** 30 - 1;

/** Row i has the i-th sample of each slot, so that a scrape or report writes consecutive memory. */
interface Page {
  /** Twice the distance of each stamp from its series' `baseMs`. */
  readonly offsets: Int32Array;
  readonly values: Float64Array;
}

const list = new SampleList();
const sealedStamps = new Float64Array(CHUNK_SAMPLES);
const sealedValues = new Float64Array(CHUNK_SAMPLES);

export class SampleStore {
  readonly #chunks: ChunkStore;
  readonly #pages: Page[] = [];
  readonly #freeSlots: number[] = [];
  #series = new Float64Array(0);

  /** @param floorMs the start of a window. Older samples are not kept. */
  constructor(public floorMs: number) {
    this.#chunks = new ChunkStore(floorMs);
  }

  get bytes(): number {
    return this.#chunks.bytes + this.#pages.length * PAGE_BYTES + this.#series.byteLength;
  }

  /** Call it before any other use of the id. */
  reserve(id: number): void {
    this.#series = withCapacity(this.#series, (id + 1) * SERIES.width);
  }

  /** @returns false if the sample is too far out of order to be stored. */
  append(id: number, timeMs: number, value: number, isStale: boolean): boolean {
    if (timeMs < this.floorMs) return true;
    const at = id * SERIES.width;
    const stamp = stampOf(timeMs, isStale);
    if (this.#series[at + SERIES.count] !== 0 && timeMs <= (this.#series[at + SERIES.lastMs] as number))
      return this.#insert(at, stamp, value);
    this.#push(at, stamp, value);
    return true;
  }

  /**
   * Appends the values of one time to the series `ids`, from the position `from` on, as long as each is a
   * number, is the newest of its series, and fits in its slot. @returns the position at which it stopped.
   */
  appendRun(
    ids: readonly number[],
    from: number,
    timeMs: number,
    values: Float64Array,
    valuesAt: number,
  ): number {
    const series = this.#series;
    const pages = this.#pages;
    for (let i = from; i < ids.length; i++) {
      const at = (ids[i] as number) * SERIES.width;
      const value = values[valuesAt + i] as number;
      const count = (series[at + SERIES.count] as number) | 0;
      const offsetMs = timeMs - (series[at + SERIES.baseMs] as number);
      if (count === 0 || count === CHUNK_SAMPLES || offsetMs > SLOT_MS_MAX) return i;
      if (timeMs <= (series[at + SERIES.lastMs] as number) || Number.isNaN(value)) return i;
      const slot = (series[at + SERIES.slot] as number) | 0;
      const page = pages[slot >> PAGE_BITS] as Page;
      const cell = cellOf(slot, count);
      page.offsets[cell] = 2 * offsetMs;
      page.values[cell] = value;
      series[at + SERIES.count] = count + 1;
      series[at + SERIES.lastMs] = timeMs;
    }
    return ids.length;
  }

  /** Replaces all samples of a series. */
  replace(id: number, { timestamps, values, stale }: Samples): void {
    list.length = 0;
    list.reserve(values.length);
    list.stamps.set(timestamps);
    list.values.set(values);
    list.length = values.length;
    stale?.forEach((isStale, i) => {
      list.stamps[i] = stampOf(timestamps[i] as number, isStale === 1);
    });
    this.#rewrite(id * SERIES.width, NO_CHUNK);
  }

  /**
   * Returns the samples from `startMs` to `endMs`, both inclusive, or undefined if there is none.
   * @param instantMs only the newest of the samples up to this time is returned.
   */
  read(
    id: number,
    startMs: number,
    endMs: number,
    instantMs: number,
    buffer: SampleBuffer,
  ): Samples | undefined {
    const at = id * SERIES.width;
    if (this.#field(at, SERIES.count) === 0 || this.#field(at, SERIES.lastMs) < startMs) return undefined;
    const neededMs = Math.max(startMs, instantMs);
    const baseMs = this.#field(at, SERIES.baseMs);
    list.length = 0;
    if (baseMs > neededMs) this.#listChunks(at, startMs, neededMs, endMs);
    if (baseMs <= endMs) this.#listSlot(at, neededMs);
    const from = Math.max(list.search(startMs), list.search(instantMs + 1) - 1);
    const to = list.search(endMs + 1);
    return from < to ? buffer.copy(list, from, to) : undefined;
  }

  /** @param floorMs the start of a window. */
  evictBefore(floorMs: number): void {
    if (floorMs <= this.floorMs) return;
    this.floorMs = floorMs;
    this.#chunks.evictBefore(floorMs);
    for (let at = 0; at + SERIES.width <= this.#series.length; at += SERIES.width)
      if (this.#field(at, SERIES.lastMs) < floorMs) this.#release(at);
  }

  #field(at: number, field: number): number {
    return this.#series[at + field] as number;
  }

  #push(at: number, stamp: number, value: number): void {
    const series = this.#series;
    const timeMs = Math.floor(stamp);
    let count = (series[at + SERIES.count] as number) | 0;
    if (count === 0) this.#acquireSlot(at);
    else if (count === CHUNK_SAMPLES || timeMs - (series[at + SERIES.baseMs] as number) > SLOT_MS_MAX) {
      this.#seal(at, count);
      count = 0;
    }
    if (count === 0) series[at + SERIES.baseMs] = timeMs;
    const slot = series[at + SERIES.slot] as number;
    const page = this.#pages[slot >> PAGE_BITS] as Page;
    const cell = cellOf(slot, count);
    page.offsets[cell] = 2 * (stamp - (series[at + SERIES.baseMs] as number));
    page.values[cell] = value;
    series[at + SERIES.count] = count + 1;
    series[at + SERIES.lastMs] = timeMs;
  }

  /** Rewrites the slot, and the newest chunk if necessary, so the cost of a late sample is bounded. */
  #insert(at: number, stamp: number, value: number): boolean {
    const timeMs = Math.floor(stamp);
    let kept = this.#field(at, SERIES.chunk);
    list.length = 0;
    if (this.#chunks.lastStampOf(kept) >= timeMs) {
      const reopened = kept;
      kept = this.#chunks.previousOf(reopened);
      if (this.#chunks.lastStampOf(kept) >= timeMs) return false;
      this.#chunks.read(reopened, list);
    }
    this.#listSlot(at, -Infinity);
    const position = list.search(timeMs);
    if (Math.floor(list.stamps[position] as number) === timeMs) return true;
    list.reserve(1);
    list.stamps.copyWithin(position + 1, position, list.length);
    list.values.copyWithin(position + 1, position, list.length);
    list.stamps[position] = stamp;
    list.values[position] = value;
    list.length++;
    this.#rewrite(at, kept);
    return true;
  }

  /** Makes the listed samples the only samples that follow the chunk `kept`. */
  #rewrite(at: number, kept: number): void {
    this.#release(at);
    let chunk = kept;
    let first = list.search(this.floorMs);
    for (; list.length - first > CHUNK_SAMPLES; first += CHUNK_SAMPLES) {
      for (let i = 0; i < CHUNK_SAMPLES; i++) sealedStamps[i] = list.stamps[first + i] as number;
      chunk = this.#chunks.write(chunk, sealedStamps, CHUNK_SAMPLES, list.values, first);
    }
    for (let i = first; i < list.length; i++) {
      this.#push(at, list.stamps[i] as number, list.values[i] as number);
      if (i === first) this.#series[at + SERIES.chunk] = chunk;
    }
  }

  #seal(at: number, count: number): void {
    const slot = this.#field(at, SERIES.slot);
    const baseMs = this.#field(at, SERIES.baseMs);
    const { offsets, values } = this.#pages[slot >> PAGE_BITS] as Page;
    for (let row = 0; row < count; row++) {
      const cell = cellOf(slot, row);
      sealedStamps[row] = baseMs + (offsets[cell] as number) / 2;
      sealedValues[row] = values[cell] as number;
    }
    const previous = this.#field(at, SERIES.chunk);
    this.#series[at + SERIES.chunk] = this.#chunks.write(previous, sealedStamps, count, sealedValues, 0);
  }

  #listChunks(at: number, startMs: number, neededMs: number, endMs: number): void {
    const newestFirst: number[] = [];
    for (let chunk = this.#field(at, SERIES.chunk); ; chunk = this.#chunks.previousOf(chunk)) {
      const last = this.#chunks.lastStampOf(chunk);
      if (last === -Infinity || last < startMs) break;
      if (last >= endMs) newestFirst.length = 0;
      newestFirst.push(chunk);
      if (last <= neededMs) break;
    }
    for (let i = newestFirst.length - 1; i >= 0; i--) this.#chunks.read(newestFirst[i] as number, list);
  }

  /** Lists the slot's samples, from the newest sample up to `neededMs` on. */
  #listSlot(at: number, neededMs: number): void {
    const slot = this.#field(at, SERIES.slot);
    const baseMs = this.#field(at, SERIES.baseMs);
    const { offsets, values } = this.#pages[slot >> PAGE_BITS] as Page;
    const count = this.#field(at, SERIES.count) | 0;
    let row = baseMs > neededMs ? 0 : count - 1;
    while (row > 0 && baseMs + (offsets[cellOf(slot, row)] as number) / 2 > neededMs) row--;
    list.reserve(count - row);
    for (; row < count; row++) {
      const cell = cellOf(slot, row);
      list.stamps[list.length] = baseMs + (offsets[cell] as number) / 2;
      list.values[list.length] = values[cell] as number;
      list.length++;
    }
  }

  #acquireSlot(at: number): void {
    if (this.#freeSlots.length === 0) {
      const first = this.#pages.length * PAGE_SLOTS;
      this.#pages.push({ offsets: new Int32Array(PAGE_CELLS), values: new Float64Array(PAGE_CELLS) });
      for (let slot = first + PAGE_SLOTS - 1; slot >= first; slot--) this.#freeSlots.push(slot);
    }
    this.#series[at + SERIES.slot] = this.#freeSlots.pop() as number;
    this.#series[at + SERIES.chunk] = NO_CHUNK;
  }

  #release(at: number): void {
    if (this.#field(at, SERIES.count) === 0) return;
    this.#freeSlots.push(this.#field(at, SERIES.slot));
    this.#series[at + SERIES.count] = 0;
  }
}

function cellOf(slot: number, row: number): number {
  return (row << PAGE_BITS) | (slot & (PAGE_SLOTS - 1));
}
