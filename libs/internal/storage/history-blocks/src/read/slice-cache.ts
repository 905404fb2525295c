/**
 * Fetches and caches remote blocks in slices of equal size. Slices are numbered from the end of a block, so
 * the request for its table of contents also returns the whole index of a small block.
 */
import { Semaphore } from '@ringwatch/kernel';
import type { LRUCache } from 'lru-cache';
import type { Bucket, RemoteReads, StoredObject } from '../bucket/bucket.ts';
import type { ByteRange } from '../format/part.ts';
import type { WaitBudget } from './wait-budget.ts';

const REQUEST_BYTES_MAX = 1024 * 1024;
/** Together with the bucket's limit on all requests, this bounds the bytes in flight. */
const LARGE_REQUESTS = { aboveBytes: 256 * 1024, countMax: 32 };
const ENTRY_BYTES = 300;

export type RemoteObject = StoredObject & RemoteReads;

/** The bytes that prefetches may still request. */
export interface PrefetchBudget {
  bytes: number;
}

/** Consecutive slices. `first` is the nearest to the end of the object. */
interface Run {
  readonly first: number;
  last: number;
}

/** Some bytes of an object. */
interface Extent {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export class SliceCache {
  /** By the key of a slice. Callers share a request, so none of them cancels it. */
  readonly #inFlight = new Map<string, Promise<Extent>>();
  readonly #largeRequests = new Semaphore(LARGE_REQUESTS.countMax);

  constructor(
    private readonly bucket: Bucket,
    private readonly cache: LRUCache<string | ByteRange, object>,
  ) {}

  /** A fetched range is copied out of its response, so a caller holds no more than it has asked for. */
  async read(object: RemoteObject, ranges: readonly ByteRange[], waits?: WaitBudget): Promise<Uint8Array[]> {
    const missing = new Map<number, Extent[]>();
    const parts = ranges.map((range) => this.#readCached(object, range, missing));
    if (missing.size === 0) return parts;
    const fetch = (): Promise<unknown> => {
      for (const run of this.#planRuns(object, missing.keys())) this.#request(object, run);
      const copies = Array.from(missing, async ([slice, targets]) => {
        const source = await this.#inFlight.get(keyOf(object, slice));
        for (const target of targets) copyOverlap(source as Extent, target);
      });
      return Promise.all(copies);
    };
    await (waits?.wait(fetch) ?? fetch());
    return parts;
  }

  /** Starts to load the ranges into the cache. A later read reports any failure. */
  prefetch(object: RemoteObject, ranges: readonly ByteRange[], budget: PrefetchBudget): void {
    const slices = new Set<number>();
    for (const range of ranges) {
      const { first, last } = runOf(object, range);
      for (let slice = first; slice <= last; slice++) slices.add(slice);
    }
    const missing = [...slices].filter((slice) => !this.cache.has(keyOf(object, slice)));
    for (const run of this.#planRuns(object, missing)) {
      if (budget.bytes <= 0) return;
      budget.bytes -= rangeOf(object, run).size;
      this.#request(object, run);
    }
  }

  /** @param missing receives the returned part under each slice that it still lacks. */
  #readCached(object: RemoteObject, range: ByteRange, missing: Map<number, Extent[]>): Uint8Array {
    const { offset, size } = range;
    const { first, last } = runOf(object, range);
    const whole = first === last ? this.#get(object, first) : undefined;
    if (whole !== undefined) return whole.bytes.subarray(offset - whole.offset, offset - whole.offset + size);
    const target = { offset, bytes: Buffer.allocUnsafe(size) };
    for (let slice = first; slice <= last; slice++) {
      const cached = this.#get(object, slice);
      if (cached !== undefined) {
        copyOverlap(cached, target);
        continue;
      }
      missing.getOrInsert(slice, []).push(target);
    }
    return target.bytes;
  }

  #get(object: RemoteObject, slice: number): Extent | undefined {
    return this.cache.get(keyOf(object, slice)) as Extent | undefined;
  }

  /** Groups the slices that are not in flight into requests. */
  #planRuns(object: RemoteObject, slices: Iterable<number>): Run[] {
    const { sliceBytes, gapBytes } = object;
    const canExtend = ({ first, last }: Run, slice: number): boolean =>
      (slice - last - 1) * sliceBytes <= gapBytes && (slice - first) * sliceBytes < REQUEST_BYTES_MAX;
    const runs: Run[] = [];
    for (const slice of [...slices].sort((a, b) => a - b)) {
      if (this.#inFlight.has(keyOf(object, slice))) continue;
      const run = runs.at(-1);
      if (run !== undefined && canExtend(run, slice)) run.last = slice;
      else runs.push({ first: slice, last: slice });
    }
    return runs;
  }

  #request(object: RemoteObject, run: Run): void {
    const range = rangeOf(object, run);
    const read = (): Promise<Uint8Array[]> => this.bucket.read(object.name, [range]);
    const response = range.size > LARGE_REQUESTS.aboveBytes ? this.#largeRequests.run(read) : read();
    for (let slice = run.first; slice <= run.last; slice++) {
      const key = keyOf(object, slice);
      if (this.#inFlight.has(key)) continue;
      const { offset, size } = rangeOf(object, { first: slice, last: slice });
      const loaded = response.then(([bytes]) => {
        const extent = { offset, bytes: Buffer.allocUnsafeSlow(size) };
        copyOverlap({ offset: range.offset, bytes: bytes as Uint8Array }, extent);
        this.cache.set(key, extent, { size: size + ENTRY_BYTES });
        this.#inFlight.delete(key);
        return extent;
      });
      loaded.catch(() => this.#inFlight.delete(key));
      this.#inFlight.set(key, loaded);
    }
  }
}

function keyOf({ name, sliceBytes }: RemoteObject, slice: number): string {
  return `${name} ${sliceBytes} ${slice}`;
}

function runOf({ bytes, sliceBytes }: RemoteObject, { offset, size }: ByteRange): Run {
  return {
    first: Math.floor((bytes - offset - size) / sliceBytes),
    last: Math.floor((bytes - offset - 1) / sliceBytes),
  };
}

function rangeOf({ bytes, sliceBytes }: RemoteObject, { first, last }: Run): ByteRange {
  const offset = Math.max(0, bytes - (last + 1) * sliceBytes);
  return { offset, size: bytes - first * sliceBytes - offset };
}

function copyOverlap(source: Extent, target: Extent): void {
  const start = Math.max(source.offset, target.offset);
  const end = target.offset + target.bytes.length;
  target.bytes.set(source.bytes.subarray(start - source.offset, end - source.offset), start - target.offset);
}
