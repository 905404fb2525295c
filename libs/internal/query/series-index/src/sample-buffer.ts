/** Collects the samples of one series after another, in shared slabs, because allocations are expensive. */
import type { Series } from '@ringwatch/promql';
import { withCapacity } from './with-capacity.ts';

export type Samples = Omit<Series, 'labels'>;

/** Whole Unix milliseconds, both inclusive. */
export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

/** V8 keeps a typed array of this length on its heap, where it costs less than a view of a slab. */
const INLINE_CELLS_MAX = 8;
/** A loop copies this many cells faster than `set` does. */
const LOOP_CELLS_MAX = 48;
const SLAB_CELLS = { first: 512, max: 16_384 };
const EMPTY = new Float64Array(0);

/** A stamp is a timestamp in milliseconds, plus one half for a staleness marker. */
export function stampOf(timeMs: number, isStale: boolean): number {
  return isStale ? timeMs + 0.5 : timeMs;
}

/** The stamps of a chunk. Equal serials imply equal stamps. */
interface Clock {
  readonly serial: number;
  readonly count: number;
  readonly stamps: Float64Array;
}

/** Samples in time order. Its users are synchronous, so they share one instance. */
export class SampleList {
  stamps: Float64Array = EMPTY;
  values: Float64Array = EMPTY;
  length = 0;

  /** Appends the stamps of a chunk, after its values. */
  appendClock({ stamps, count }: Clock): void {
    this.stamps.set(stamps, this.length);
    this.length += count;
  }

  /** Makes room for `count` more samples. */
  reserve(count: number): void {
    if (this.length + count <= this.stamps.length) return;
    this.stamps = withCapacity(this.stamps, this.length + count);
    this.values = withCapacity(this.values, this.length + count);
  }

  /** Replaces the samples with from <= position < to. */
  splice(from: number, to: number, { timestamps, values, stale }: Samples): void {
    this.reserve(values.length);
    this.stamps.copyWithin(from + values.length, to, this.length);
    this.values.copyWithin(from + values.length, to, this.length);
    this.stamps.set(timestamps, from);
    this.values.set(values, from);
    this.length += values.length - (to - from);
    stale?.forEach((isStale, i) => {
      this.stamps[from + i] = stampOf(timestamps[i] as number, isStale === 1);
    });
  }

  /** The position of the first sample at or after `timeMs`. */
  search(timeMs: number): number {
    let low = 0;
    let high = this.length;
    // Most bounds of a read lie outside the list.
    if (high === 0 || (this.stamps[0] as number) >= timeMs) return 0;
    if ((this.stamps[high - 1] as number) < timeMs) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.stamps[middle] as number) < timeMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * The list of reads, which append chunks and then single samples. Consecutive series usually have the same
 * clocks, whose stamps are then neither copied nor compared again.
 */
export class ReadList extends SampleList {
  /** The number of samples that came from chunks. */
  chunkSamples = 0;
  /** Changes whenever the stamps of those samples may have changed. */
  version = 0;
  readonly #serials: number[] = [];
  #clocks = 0;
  /** The clocks whose stamps the previous read has left in place. */
  #keptClocks = 0;

  clear(): void {
    this.#keptClocks = this.#clocks;
    this.#clocks = 0;
    this.chunkSamples = 0;
    this.length = 0;
  }

  override appendClock(clock: Clock): void {
    if (this.#clocks < this.#keptClocks && this.#serials[this.#clocks] === clock.serial)
      this.length += clock.count;
    else {
      super.appendClock(clock);
      this.#serials[this.#clocks] = clock.serial;
      this.#keptClocks = 0;
      this.version++;
    }
    this.#clocks++;
    this.chunkSamples = this.length;
  }
}

export class SampleBuffer {
  #slab = EMPTY.buffer;
  #usedBytes = 0;
  /** The timestamps of the previous series. The series of one scrape or report share them. */
  #timestamps: Float64Array = EMPTY;
  /** The state of the list when the previous series was copied. */
  #version = -1;
  #from = 0;
  #chunkSamples = 0;

  /** Copies the samples with from <= position < to. The result stays valid. */
  copy(list: ReadList, from: number, to: number): Samples {
    const { stamps, values: source } = list;
    const count = to - from;
    const values = this.#allocate(count);
    if (count > LOOP_CELLS_MAX) values.set(source.subarray(from, to));
    else for (let i = 0; i < count; i++) values[i] = source[from + i] as number;
    const isShared = this.#hasTimestamps(list, from, to);
    this.#version = list.version;
    this.#from = from;
    this.#chunkSamples = list.chunkSamples;
    if (isShared) return { timestamps: this.#timestamps, values, stale: undefined };
    const timestamps = this.#allocate(count);
    let stale: Uint8Array | undefined;
    for (let i = 0; i < count; i++) {
      const stamp = stamps[from + i] as number;
      timestamps[i] = Math.floor(stamp);
      if (timestamps[i] === stamp) continue;
      stale ??= new Uint8Array(count);
      stale[i] = 1;
    }
    this.#timestamps = stale === undefined ? timestamps : EMPTY;
    return { timestamps, values, stale };
  }

  #hasTimestamps({ stamps, version, chunkSamples }: ReadList, from: number, to: number): boolean {
    const previous = this.#timestamps;
    if (previous.length !== to - from) return false;
    const isSameRead = version === this.#version && from === this.#from;
    const equalUntil = isSameRead ? Math.min(chunkSamples, this.#chunkSamples) : 0;
    for (let i = Math.max(from, equalUntil); i < to; i++) if (previous[i - from] !== stamps[i]) return false;
    return true;
  }

  #allocate(count: number): Float64Array {
    if (count <= INLINE_CELLS_MAX) return new Float64Array(count);
    if (this.#usedBytes + 8 * count > this.#slab.byteLength) {
      const doubled = Math.min(8 * SLAB_CELLS.max, 2 * this.#slab.byteLength);
      this.#slab = new ArrayBuffer(Math.max(8 * count, 8 * SLAB_CELLS.first, doubled));
      this.#usedBytes = 0;
    }
    const cells = new Float64Array(this.#slab, this.#usedBytes, count);
    this.#usedBytes += 8 * count;
    return cells;
  }
}
