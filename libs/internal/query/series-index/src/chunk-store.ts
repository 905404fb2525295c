/**
 * Compressed runs of one series' samples, in the encoding of delta-column.ts. A chunk lies in the window
 * of its last sample, and whole windows are evicted.
 *
 *     chunk   f64 address of the series' previous chunk | u32 offset of its clock | column of values
 *     clock   f64 last stamp | f64 first stamp | u8 samples | column of stamps
 *
 * The series of one scrape or report have equal stamps, and then share a clock. Hot path.
 */
import { ByteReader, ByteWriter } from '@ringwatch/metrics';
import { COLUMN_VALUES_MAX, readDeltaColumn, writeDeltaColumn } from './delta-column.ts';
import type { SampleList } from './sample-buffer.ts';

export const WINDOW_MS = 600_000;
export const CHUNK_SAMPLES_MAX = COLUMN_VALUES_MAX;
/** The samples of a series that wait uncompressed for their chunk. Only frequent rows make longer chunks. */
export const OPEN_SAMPLES = 32;
export const NO_CHUNK = -1;

/** An address is the number of a window times this, plus an offset. */
const WINDOW_ADDRESSES = 2 ** 32;
const CHUNK = { previous: 0, clock: 8, values: 12 } as const;
const CLOCK = { last: 0, first: 8, count: 16, stamps: 17 } as const;
/** The decoders read whole words, which may extend past the end of a column. */
const READ_AHEAD_BYTES = 8;
/** A prime, so that regular timestamps spread over the entries. */
const CACHED_CLOCKS = 127;

/** An offset is the number of a block, shifted by this, plus a position. Blocks are never copied. */
const BLOCK_BITS = 16;
const FIRST_BLOCK_BITS = 9;

interface Window {
  /** Never reused, because the chunks of later windows keep the addresses of evicted chunks. */
  readonly number: number;
  /** Each is twice as large as the previous block, up to the largest size. */
  readonly blocks: DataView[];
  /** The bytes that the last block holds. */
  used: number;
}

interface Clock {
  address: number;
  count: number;
  first: number;
  last: number;
  /** Identifies the content of `stamps`. 0 until they are decoded. */
  serial: number;
  readonly stamps: Float64Array;
}

/** A chunk that {@link ChunkStore.list} has found. */
interface Found {
  view: DataView;
  at: number;
  clockAddress: number;
  /** Another chunk may have replaced the content of this cache entry since. */
  clock: Clock;
}

const writer = new ByteWriter();
let serials = 0;

export class ChunkStore {
  bytes = 0;
  /** By number. */
  readonly #windows = new Map<number, Window>();
  /** By their start. */
  readonly #windowsByTime = new Map<number, Window>();
  #nextNumber = 0;
  /** Newest first. The next series usually has the same clocks, in the same order. */
  #found: Found[] = [];
  /** The decoded clocks, by the hash of their last stamp. */
  readonly #clocks = Array.from({ length: CACHED_CLOCKS }, (): Clock | undefined => undefined);

  /** Stores `count` samples, from the position `from` on. @returns the chunk's address. */
  write(previous: number, { stamps, values }: SampleList, from: number, count: number): number {
    return this.writeValues(previous, this.writeClock(stamps, from, count), values, from, count);
  }

  /** @returns the address of a clock with these stamps. */
  writeClock(stamps: Float64Array, from: number, count: number): number {
    const last = stamps[from + count - 1] as number;
    const clock = this.#cachedClock(last);
    if (hasStamps(clock, stamps, from, count)) return clock.address;
    writer.view.setFloat64(CLOCK.last, last, true);
    writer.view.setFloat64(CLOCK.first, stamps[from] as number, true);
    writer.view.setUint8(CLOCK.count, count);
    writer.at = CLOCK.stamps;
    writeDeltaColumn(writer, stamps, count, from);
    clock.address = this.#appendWritten(this.#windowAt(last));
    clock.count = count;
    clock.first = stamps[from] as number;
    clock.last = last;
    clock.serial = ++serials;
    clock.stamps.set(stamps.subarray(from, from + count));
    return clock.address;
  }

  /** As {@link write}, for the values of a clock, which are `stride` apart. */
  writeValues(
    previous: number,
    clock: number,
    values: Float64Array,
    from: number,
    count: number,
    stride = 1,
  ): number {
    writer.view.setFloat64(CHUNK.previous, previous, true);
    writer.view.setUint32(CHUNK.clock, offsetOf(clock), true);
    writer.at = CHUNK.values;
    writeDeltaColumn(writer, values, count, from, stride);
    return this.#appendWritten(this.#windowOf(clock) as Window);
  }

  /** The last stamp of a chunk, or -Infinity for {@link NO_CHUNK} and for an evicted chunk. */
  lastStampOf(address: number): number {
    const window = this.#windowOf(address);
    if (window === undefined) return -Infinity;
    const clock = clockOffsetOf(window, address);
    return blockOf(window, clock).getFloat64(positionOf(clock) + CLOCK.last, true);
  }

  previousOf(address: number): number {
    return blockOf(this.#windowOf(address) as Window, address).getFloat64(
      positionOf(address) + CHUNK.previous,
      true,
    );
  }

  /** Makes `earlier` precede the oldest chunk of the series. @returns the series' newest chunk. */
  prepend(newest: number, earlier: number): number {
    if (this.#windowOf(newest) === undefined) return earlier;
    let oldest = newest;
    while (this.#windowOf(this.previousOf(oldest)) !== undefined) oldest = this.previousOf(oldest);
    this.link(oldest, earlier);
    return newest;
  }

  link(address: number, previous: number): void {
    const block = blockOf(this.#windowOf(address) as Window, address);
    block.setFloat64(positionOf(address) + CHUNK.previous, previous, true);
  }

  /** Returns the successor of the oldest chunk that ends at or after `timeMs`, or {@link NO_CHUNK}. */
  findAfter(newest: number, timeMs: number): number {
    let later = NO_CHUNK;
    let found = NO_CHUNK;
    for (let chunk = newest; this.lastStampOf(chunk) >= timeMs; chunk = this.previousOf(chunk)) {
      later = found;
      found = chunk;
    }
    return later;
  }

  /**
   * Appends the chunks of a series to `list`, from the chunk that has its newest sample up to `neededMs` on.
   * It skips the chunks that end before `startMs` or begin after `endMs`.
   */
  list(newest: number, startMs: number, neededMs: number, endMs: number, list: SampleList): void {
    let count = 0;
    let address = newest;
    for (let window = this.#windowOf(address); window !== undefined; window = this.#windowOf(address)) {
      const { view, at, clock } = this.#find(window, address, count);
      if (clock.last < startMs) break;
      if (clock.first < endMs + 1) count++;
      if (clock.first <= neededMs) break;
      address = view.getFloat64(at + CHUNK.previous, true);
    }
    for (let i = count - 1; i >= 0; i--) this.#readFound(this.#found[i] as Found, list);
  }

  /** Appends the samples of a chunk to `list`. */
  read(address: number, list: SampleList): void {
    this.#readFound(this.#find(this.#windowOf(address) as Window, address, 0), list);
  }

  #find(window: Window, address: number, position: number): Found {
    const offset = offsetOf(address);
    const view = blockOf(window, offset);
    const at = positionOf(offset);
    const clockAddress = address - offset + view.getUint32(at + CHUNK.clock, true);
    const found = (this.#found[position] ??= { view, at, clockAddress, clock: this.#clockAt(clockAddress) });
    found.view = view;
    found.at = at;
    found.clockAddress = clockAddress;
    if (found.clock.address !== clockAddress) found.clock = this.#clockAt(clockAddress);
    return found;
  }

  #readFound({ view, at, clockAddress, clock: cached }: Found, list: SampleList): void {
    const clock = cached.address === clockAddress ? cached : this.#clockAt(clockAddress);
    if (clock.serial === 0) this.#decode(clock);
    list.reserve(CHUNK_SAMPLES_MAX);
    readDeltaColumn(new ByteReader(view, at + CHUNK.values), list.values, clock.count, list.length);
    list.appendClock(clock);
  }

  #clockAt(address: number): Clock {
    const view = blockOf(this.#windowOf(address) as Window, address);
    const at = positionOf(address);
    const last = view.getFloat64(at + CLOCK.last, true);
    const clock = this.#cachedClock(last);
    if (clock.address === address) return clock;
    clock.address = address;
    clock.count = view.getUint8(at + CLOCK.count);
    clock.first = view.getFloat64(at + CLOCK.first, true);
    clock.last = last;
    clock.serial = 0;
    return clock;
  }

  #decode(clock: Clock): void {
    const view = blockOf(this.#windowOf(clock.address) as Window, clock.address);
    readDeltaColumn(
      new ByteReader(view, positionOf(clock.address) + CLOCK.stamps),
      clock.stamps,
      clock.count,
    );
    clock.serial = ++serials;
  }

  /** @param timeMs the start of a window. */
  evictBefore(timeMs: number): void {
    this.#found = [];
    this.#clocks.fill(undefined);
    for (const [startMs, window] of this.#windowsByTime) {
      if (startMs >= timeMs) continue;
      this.#windowsByTime.delete(startMs);
      this.#windows.delete(window.number);
      for (const block of window.blocks) this.bytes -= block.byteLength;
    }
  }

  #windowOf(address: number): Window | undefined {
    return this.#windows.get(Math.floor(address / WINDOW_ADDRESSES) | 0);
  }

  #windowAt(stamp: number): Window {
    return this.#windowsByTime.getOrInsertComputed(Math.floor(stamp / WINDOW_MS) * WINDOW_MS, () => {
      const window = { number: this.#nextNumber++, blocks: [], used: 0 };
      this.#windows.set(window.number, window);
      return window;
    });
  }

  #cachedClock(lastStamp: number): Clock {
    const entry = (lastStamp >>> 0) % CACHED_CLOCKS;
    this.#clocks[entry] ??= {
      address: NO_CHUNK,
      count: 0,
      first: Number.NaN,
      last: Number.NaN,
      serial: 0,
      stamps: new Float64Array(CHUNK_SAMPLES_MAX),
    };
    return this.#clocks[entry];
  }

  /** Copies the writer's bytes to a window. @returns their address. */
  #appendWritten(window: Window): number {
    this.#reserve(window, writer.at + READ_AHEAD_BYTES);
    const { number, blocks, used } = window;
    const view = blocks.at(-1) as DataView;
    const { view: written, at: size } = writer;
    for (let i = 0; i < size; i += 4) view.setInt32(used + i, written.getInt32(i, true), true);
    window.used += writer.at;
    return number * WINDOW_ADDRESSES + (blocks.length - 1) * 2 ** BLOCK_BITS + used;
  }

  #reserve(window: Window, count: number): void {
    const { blocks } = window;
    if (window.used + count <= (blocks.at(-1)?.byteLength ?? 0)) return;
    const size = Math.max(count, 1 << Math.min(BLOCK_BITS, FIRST_BLOCK_BITS + blocks.length));
    blocks.push(new DataView(new ArrayBuffer(size)));
    window.used = 0;
    this.bytes += size;
  }
}

function offsetOf(address: number): number {
  return address >>> 0;
}

function blockOf({ blocks }: Window, address: number): DataView {
  return blocks[address >>> BLOCK_BITS] as DataView;
}

function positionOf(address: number): number {
  return address & ((1 << BLOCK_BITS) - 1);
}

function clockOffsetOf(window: Window, address: number): number {
  return blockOf(window, address).getUint32(positionOf(address) + CHUNK.clock, true);
}

function hasStamps(clock: Clock, stamps: Float64Array, from: number, count: number): boolean {
  if (clock.serial === 0 || clock.count !== count) return false;
  for (let i = 0; i < count; i++) if (clock.stamps[i] !== stamps[from + i]) return false;
  return true;
}
