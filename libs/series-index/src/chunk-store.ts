/**
 * Compressed runs of one series' samples, in the encoding of delta-column.ts. A chunk lies in the window
 * of its last sample, and whole windows are evicted.
 *
 *     chunk   f64 address of the series' previous chunk | u32 offset of its clock | column of values
 *     clock   f64 last stamp | u8 samples | column of stamps
 *
 * The series of one scrape or report have equal stamps, and then share a clock. Hot path.
 */
import { ByteReader, ByteWriter } from '@ringwatch/metrics/internal';
import { COLUMN_VALUES_MAX, readDeltaColumn, writeDeltaColumn } from './delta-column.ts';
import type { SampleList } from './sample-buffer.ts';
import { withCapacity } from './with-capacity.ts';

export const WINDOW_MS = 600_000;
export const CHUNK_SAMPLES = COLUMN_VALUES_MAX;
export const NO_CHUNK = -1;

/** An address is the number of a window, counted from the first, times this, plus an offset. */
const WINDOW_ADDRESSES = 2 ** 32;
const CHUNK = { previous: 0, clock: 8, values: 12 } as const;
const CLOCK = { last: 0, count: 8, stamps: 9 } as const;
/** The decoders read whole words, which may extend past the end of a column. */
const READ_AHEAD_BYTES = 8;
/** A prime, so that regular timestamps spread over the entries. */
const CACHED_CLOCKS = 127;

interface Window {
  bytes: Uint8Array;
  view: DataView;
  used: number;
}

interface Clock {
  address: number;
  count: number;
  readonly stamps: Float64Array;
}

const writer = new ByteWriter();
const decoded = new Float64Array(CHUNK_SAMPLES);

export class ChunkStore {
  bytes = 0;
  /** By number. */
  readonly #windows = new Map<number, Window>();
  /** The decoded clocks, by the hash of their last stamp. */
  readonly #clocks = Array.from({ length: CACHED_CLOCKS }, (): Clock | undefined => undefined);

  /** @param startMs the start of a window. No chunk ends before it. */
  constructor(private readonly startMs: number) {}

  /** Stores `count` samples, whose values begin at `valuesAt`. @returns the chunk's address. */
  write(
    previous: number,
    stamps: Float64Array,
    count: number,
    values: Float64Array,
    valuesAt: number,
  ): number {
    const last = stamps[count - 1] as number;
    const number = Math.floor((last - this.startMs) / WINDOW_MS);
    const clock = this.#cachedClock(last);
    if (!hasStamps(clock, stamps, count)) {
      writer.view.setFloat64(CLOCK.last, last, true);
      writer.view.setUint8(CLOCK.count, count);
      writer.at = CLOCK.stamps;
      writeDeltaColumn(writer, stamps, count, 0);
      clock.address = this.#appendWritten(number);
      clock.count = count;
      clock.stamps.set(stamps);
    }
    writer.view.setFloat64(CHUNK.previous, previous, true);
    writer.view.setUint32(CHUNK.clock, offsetOf(clock.address), true);
    writer.at = CHUNK.values;
    writeDeltaColumn(writer, values, count, valuesAt);
    return this.#appendWritten(number);
  }

  /** The last stamp of a chunk, or -Infinity for {@link NO_CHUNK} and for an evicted chunk. */
  lastStampOf(address: number): number {
    const view = this.#windowOf(address)?.view;
    if (view === undefined) return -Infinity;
    const clockAt = view.getUint32(offsetOf(address) + CHUNK.clock, true);
    return view.getFloat64(clockAt + CLOCK.last, true);
  }

  previousOf(address: number): number {
    return (this.#windowOf(address) as Window).view.getFloat64(offsetOf(address) + CHUNK.previous, true);
  }

  /** Appends the samples of a chunk to `list`. */
  read(address: number, list: SampleList): void {
    const { view } = this.#windowOf(address) as Window;
    const at = offsetOf(address);
    const clockAt = view.getUint32(at + CHUNK.clock, true);
    const clock = this.#cachedClock(view.getFloat64(clockAt + CLOCK.last, true));
    if (clock.address !== address - at + clockAt) {
      clock.address = address - at + clockAt;
      clock.count = view.getUint8(clockAt + CLOCK.count);
      readDeltaColumn(new ByteReader(view, clockAt + CLOCK.stamps), clock.stamps, clock.count);
    }
    readDeltaColumn(new ByteReader(view, at + CHUNK.values), decoded, clock.count);
    list.reserve(CHUNK_SAMPLES);
    list.stamps.set(clock.stamps, list.length);
    list.values.set(decoded, list.length);
    list.length += clock.count;
  }

  /** @param timeMs the start of a window. */
  evictBefore(timeMs: number): void {
    for (const [number, window] of this.#windows) {
      if (this.startMs + number * WINDOW_MS >= timeMs) continue;
      this.#windows.delete(number);
      this.bytes -= window.bytes.length;
    }
  }

  #windowOf(address: number): Window | undefined {
    return this.#windows.get(Math.floor(address / WINDOW_ADDRESSES));
  }

  #cachedClock(lastStamp: number): Clock {
    const entry = (lastStamp >>> 0) % CACHED_CLOCKS;
    this.#clocks[entry] ??= { address: NO_CHUNK, count: 0, stamps: new Float64Array(CHUNK_SAMPLES) };
    return this.#clocks[entry];
  }

  /** Copies the writer's bytes to a window. @returns their address. */
  #appendWritten(number: number): number {
    const window = this.#windowWithRoom(number, writer.at + READ_AHEAD_BYTES);
    const { view, used } = window;
    const { view: written, at: size } = writer;
    for (let i = 0; i < size; i += 4) view.setInt32(used + i, written.getInt32(i, true), true);
    window.used += writer.at;
    return number * WINDOW_ADDRESSES + used;
  }

  #windowWithRoom(number: number, count: number): Window {
    const known = this.#windows.get(number);
    if (known !== undefined && known.used + count <= known.bytes.length) return known;
    const { bytes: before = new Uint8Array(0), used = 0 } = known ?? {};
    const bytes = withCapacity(before, used + count);
    const window = { bytes, view: new DataView(bytes.buffer), used };
    this.bytes += bytes.length - before.length;
    this.#windows.set(number, window);
    return window;
  }
}

function offsetOf(address: number): number {
  return address >>> 0;
}

function hasStamps(clock: Clock, stamps: Float64Array, count: number): boolean {
  if (clock.count !== count) return false;
  for (let i = 0; i < count; i++) if (clock.stamps[i] !== stamps[i]) return false;
  return true;
}
