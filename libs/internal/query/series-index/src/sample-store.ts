/**
 * The recent samples of many series. A series has a chain of chunks, and then its newest samples either in a
 * slot or in a column of a row block. The first value of a timestamp wins. Hot path: no object per series.
 */
import { CHUNK_SAMPLES_MAX, ChunkStore, NO_CHUNK, OPEN_SAMPLES } from './chunk-store.ts';
import { RowBlock } from './row-block.ts';
import {
  ReadList,
  SampleList,
  stampOf,
  type SampleBuffer,
  type Samples,
  type TimeSpan,
} from './sample-buffer.ts';
import { SlotStore } from './slot-store.ts';
import { withCapacity } from './with-capacity.ts';

const SERIES_BYTES = 28;

/** The clocks of consecutive chunks, from the position `first` of their timestamps on. */
interface WrittenClocks {
  readonly first: number;
  readonly clocks: readonly number[];
}

const list = new SampleList();
const readList = new ReadList();
/** The samples of the next chunk. */
const sealed = new SampleList();

export class SampleStore {
  readonly #chunks = new ChunkStore();
  readonly #slots = new SlotStore();
  /** By series id. A block has at least one row. */
  readonly #blocks: (RowBlock | undefined)[] = [];
  #columns = new Int32Array(0);
  #newestChunks = new Float64Array(0);
  /** The time of the last sample in the chunks and the slot. */
  #lastsMs = new Float64Array(0);
  #blockBytes = 0;
  #writtenClocks = new WeakMap<Float64Array, WrittenClocks>();

  /**
   * @param floorMs the start of a window. Older samples are not kept.
   * @param onRow called for each series of a block's first and last row.
   */
  constructor(
    public floorMs: number,
    private readonly onRow: (id: number, timeMs: number) => void,
  ) {}

  get bytes(): number {
    return this.#chunks.bytes + this.#slots.bytes + this.#blockBytes + this.#columns.length * SERIES_BYTES;
  }

  /** Call it once for each id, in ascending order, before any other use of the id. */
  reserve(id: number): void {
    this.#slots.reserve(id);
    this.#blocks.push(undefined);
    this.#columns = withCapacity(this.#columns, id + 1);
    this.#newestChunks = withCapacity(this.#newestChunks, id + 1);
    this.#lastsMs = withCapacity(this.#lastsMs, id + 1);
    this.#newestChunks[id] = NO_CHUNK;
    this.#lastsMs[id] = -Infinity;
  }

  /** The time of the series' last sample or row, even if it is evicted. */
  lastMsOf(id: number): number {
    return this.#blocks[id]?.lastMs ?? (this.#lastsMs[id] as number);
  }

  /** @returns false if the sample is too far out of order to be stored. */
  append(id: number, timeMs: number, value: number, isStale: boolean): boolean {
    if (timeMs < this.floorMs) return true;
    this.#closeBlockOf(id);
    const stamp = stampOf(timeMs, isStale);
    if (timeMs <= (this.#lastsMs[id] as number)) return this.#insert(id, stamp, value);
    this.#push(id, stamp, value);
    return true;
  }

  /**
   * Appends one value to each of `ids`, which must be the same array for all rows of one schema.
   * @returns false, and stores nothing, if the values must be appended one by one.
   */
  appendRow(ids: readonly number[], timeMs: number, values: Float64Array, valuesAt: number): boolean {
    if (ids.length === 0 || timeMs < this.floorMs) return false;
    const current = this.#blocks[ids[0] as number];
    const block = current?.ids === ids && timeMs > current.lastMs ? current : this.#openBlock(ids, timeMs);
    if (block === undefined) return false;
    const { bytes } = block;
    if (block.isFull && !block.grow()) this.#sealBlock(block);
    block.push(timeMs, values, valuesAt);
    this.#blockBytes += block.bytes - bytes;
    return true;
  }

  /** Replaces the samples of a series in a span. It rewrites only the chunks that reach into the span. */
  splice(id: number, { startMs, endMs }: TimeSpan, samples: Samples): void {
    const chunks = this.#chunks;
    const later = chunks.findAfter(this.#newestChunks[id] as number, endMs);
    const isAtEnd = later === NO_CHUNK;
    if (isAtEnd) this.#closeBlockOf(id);
    const last = isAtEnd ? (this.#newestChunks[id] as number) : chunks.previousOf(later);
    let kept = last;
    while (chunks.lastStampOf(kept) >= startMs) kept = chunks.previousOf(kept);
    list.length = 0;
    chunks.list(last, startMs, -Infinity, Infinity, list);
    if (isAtEnd) this.#slots.list(id, -Infinity, list);
    list.splice(list.search(startMs), list.search(endMs + 1), samples);
    if (isAtEnd) this.#rewrite(id, kept);
    else chunks.link(later, this.#writeListed(kept, list.search(this.floorMs), list.length));
  }

  /** Adds samples that are older than all samples of the series, without rewriting those. */
  prepend(id: number, samples: Samples): void {
    const lastMs = samples.timestamps.at(-1) as number;
    if (lastMs >= (this.#blocks[id]?.firstMs ?? Infinity)) this.#closeBlockOf(id);
    const chunk = this.#writeAll(samples);
    this.#newestChunks[id] = this.#chunks.prepend(this.#newestChunks[id] as number, chunk);
    this.#lastsMs[id] = Math.max(this.#lastsMs[id] as number, lastMs);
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
    if (this.lastMsOf(id) < startMs) return undefined;
    const neededMs = Math.max(startMs, instantMs);
    const block = this.#blocks[id];
    readList.clear();
    if (block === undefined) {
      const firstMs = this.#slots.firstMsOf(id);
      if (firstMs > neededMs) this.#listChunks(id, startMs, neededMs, endMs);
      if (firstMs <= endMs) this.#slots.list(id, neededMs, readList);
    } else {
      const column = this.#columns[id] as number;
      const row = block.rowAt(column, neededMs);
      if (row < 0) this.#listChunks(id, startMs, neededMs, endMs);
      if (block.firstMs <= endMs) block.list(column, Math.max(0, row), readList);
    }
    const from = Math.max(readList.search(startMs), readList.search(instantMs + 1) - 1);
    const to = readList.search(endMs + 1);
    return from < to ? buffer.copy(readList, from, to) : undefined;
  }

  /** @param floorMs the start of a window. */
  evictBefore(floorMs: number): void {
    if (floorMs <= this.floorMs) return;
    this.floorMs = floorMs;
    this.#writtenClocks = new WeakMap();
    this.#chunks.evictBefore(floorMs);
    for (let id = 0; id < this.#blocks.length; id++) {
      if (this.lastMsOf(id) >= floorMs) continue;
      this.#closeBlockOf(id);
      this.#slots.release(id);
    }
  }

  /** @param floorMs the start of a window. */
  lowerFloor(floorMs: number): void {
    this.floorMs = floorMs;
    this.#writtenClocks = new WeakMap();
  }

  #push(id: number, stamp: number, value: number): void {
    const timeMs = Math.floor(stamp);
    if (!this.#slots.hasRoom(id, timeMs)) this.#sealSlot(id);
    this.#slots.push(id, stamp, value);
    this.#lastsMs[id] = timeMs;
  }

  /** Rewrites the slot, and the newest chunk if necessary, so the cost of a late sample is bounded. */
  #insert(id: number, stamp: number, value: number): boolean {
    const timeMs = Math.floor(stamp);
    let kept = this.#newestChunks[id] as number;
    list.length = 0;
    if (this.#chunks.lastStampOf(kept) >= timeMs) {
      const reopened = kept;
      kept = this.#chunks.previousOf(reopened);
      if (this.#chunks.lastStampOf(kept) >= timeMs) return false;
      this.#chunks.read(reopened, list);
    }
    this.#slots.list(id, -Infinity, list);
    const position = list.search(timeMs);
    if (Math.floor(list.stamps[position] as number) === timeMs) return true;
    list.reserve(1);
    list.stamps.copyWithin(position + 1, position, list.length);
    list.values.copyWithin(position + 1, position, list.length);
    list.stamps[position] = stamp;
    list.values[position] = value;
    list.length++;
    this.#rewrite(id, kept);
    return true;
  }

  /** Makes the listed samples the only samples that follow the chunk `kept`. */
  #rewrite(id: number, kept: number): void {
    this.#slots.release(id);
    const first = list.search(this.floorMs);
    const open = first + Math.trunc((list.length - first - 1) / OPEN_SAMPLES) * OPEN_SAMPLES;
    this.#newestChunks[id] = this.#writeListed(kept, first, open);
    this.#lastsMs[id] = Math.floor(this.#chunks.lastStampOf(this.#newestChunks[id]));
    this.#pushListed(id, open);
  }

  #pushListed(id: number, first: number): void {
    for (let i = first; i < list.length; i++)
      this.#push(id, list.stamps[i] as number, list.values[i] as number);
  }

  /** Writes the samples from the floor on. @returns the newest chunk. */
  #writeAll(samples: Samples): number {
    const { timestamps, values, stale } = samples;
    if (stale !== undefined) {
      list.length = 0;
      list.splice(0, 0, samples);
      return this.#writeListed(NO_CHUNK, list.search(this.floorMs), list.length);
    }
    const { first, clocks } = this.#writeClocks(timestamps);
    let chunk = NO_CHUNK;
    for (const [i, clock] of clocks.entries()) {
      const from = first + i * CHUNK_SAMPLES_MAX;
      chunk = this.#chunks.writeValues(
        chunk,
        clock,
        values,
        from,
        Math.min(CHUNK_SAMPLES_MAX, values.length - from),
      );
    }
    return chunk;
  }

  /** The series of a loaded host share their array of timestamps, which is then compared only once. */
  #writeClocks(timestamps: Float64Array): WrittenClocks {
    const known = this.#writtenClocks.get(timestamps);
    if (known !== undefined) return known;
    const { floorMs } = this;
    const found = timestamps.findIndex((timeMs) => timeMs >= floorMs);
    const first = found < 0 ? timestamps.length : found;
    const clocks: number[] = [];
    for (let from = first; from < timestamps.length; from += CHUNK_SAMPLES_MAX)
      clocks.push(
        this.#chunks.writeClock(timestamps, from, Math.min(CHUNK_SAMPLES_MAX, timestamps.length - from)),
      );
    const written = { first, clocks };
    if (clocks.length > 1) this.#writtenClocks.set(timestamps, written);
    return written;
  }

  /** @returns the newest chunk. */
  #writeListed(previous: number, from: number, to: number): number {
    let chunk = previous;
    for (let first = from; first < to; first += CHUNK_SAMPLES_MAX)
      chunk = this.#chunks.write(chunk, list, first, Math.min(CHUNK_SAMPLES_MAX, to - first));
    return chunk;
  }

  /** Waits until the slots are empty or one is full, so that alternating schemas make no tiny chunks. */
  #openBlock(ids: readonly number[], timeMs: number): RowBlock | undefined {
    let fullest = 0;
    for (const id of ids) {
      this.#closeBlockOf(id);
      if (timeMs <= this.lastMsOf(id)) return undefined;
      fullest = Math.max(fullest, this.#slots.countOf(id));
    }
    if (fullest % OPEN_SAMPLES !== 0 || new Set(ids).size < ids.length) return undefined;
    const block = new RowBlock(ids);
    this.#blockBytes += block.bytes;
    for (const [column, id] of ids.entries()) {
      this.#sealSlot(id);
      this.#blocks[id] = block;
      this.#columns[id] = column;
      this.onRow(id, timeMs);
    }
    return block;
  }

  /** Moves the rows of the series' block into slots. */
  #closeBlockOf(member: number): void {
    const block = this.#blocks[member];
    if (block === undefined) return;
    this.#blockBytes -= block.bytes;
    for (const [column, id] of block.ids.entries()) {
      this.#blocks[id] = undefined;
      list.length = 0;
      block.list(column, 0, list);
      this.#pushListed(id, list.search(this.floorMs));
      this.onRow(id, block.lastMs);
    }
  }

  #sealBlock(block: RowBlock): void {
    const { ids, lastMs } = block;
    const isDense = block.writeDense(this.#chunks, this.#newestChunks);
    if (isDense) for (const id of ids) this.#lastsMs[id] = lastMs;
    else
      for (let column = 0; column < ids.length; column++) {
        block.list(column, 0, sealed);
        this.#writeSealed(ids[column] as number);
      }
    block.clear();
  }

  #sealSlot(id: number): void {
    this.#slots.list(id, -Infinity, sealed);
    this.#slots.release(id);
    this.#writeSealed(id);
  }

  #writeSealed(id: number): void {
    const count = sealed.length;
    if (count === 0) return;
    sealed.length = 0;
    const lastMs = Math.floor(sealed.stamps[count - 1] as number);
    if (lastMs < this.floorMs) return;
    this.#newestChunks[id] = this.#chunks.write(this.#newestChunks[id] as number, sealed, 0, count);
    this.#lastsMs[id] = lastMs;
  }

  #listChunks(id: number, startMs: number, neededMs: number, endMs: number): void {
    this.#chunks.list(this.#newestChunks[id] as number, startMs, neededMs, endMs, readList);
  }
}
