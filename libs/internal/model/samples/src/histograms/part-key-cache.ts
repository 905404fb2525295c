/**
 * Keeps the keys of the parts of recent histograms. The series table then finds a key by identity, where a
 * new string would be built, hashed and compared for each cell.
 *
 * A full cache admits nothing, so that it still serves a part of a larger working set. It is emptied after
 * many misses, which drops the histograms that have ended.
 */
import { createPartKeys } from './parts.ts';

/** About 250,000 parts. */
const BYTES_MAX = 48 * 1024 * 1024;
const KEY_OVERHEAD_BYTES = 64;
/** The misses after which a full cache is emptied, as a multiple of its size. */
const MISSES_FACTOR = 64;

export interface PartKeys {
  readonly format: (part: string) => string;
  /** By the name of a part, or by any number that identifies it. Undefined if the cache had no capacity. */
  readonly known: Map<string | number, string> | undefined;
}

export class PartKeyCache {
  readonly #anchors = new Map<string, PartKeys>();
  #bytes = 0;
  #missedBytes = 0;

  constructor(private readonly bytesMax = BYTES_MAX) {}

  keysOf(anchor: string): PartKeys {
    if (this.#missedBytes > MISSES_FACTOR * this.bytesMax) this.#clear();
    const cached = this.#anchors.get(anchor);
    if (cached !== undefined) return cached;
    const format = createPartKeys(anchor);
    if (!this.#reserve(2 * anchor.length + 8 * KEY_OVERHEAD_BYTES)) return { format, known: undefined };
    const keys = { format, known: new Map() };
    this.#anchors.set(anchor, keys);
    return keys;
  }

  /** Returns the key of a part that `known` lacks, and keeps it under `id` if it fits. */
  add({ format, known }: PartKeys, id: string | number, part: string): string {
    const key = format(part);
    if (this.#reserve(key.length + KEY_OVERHEAD_BYTES)) known?.set(id, key);
    return key;
  }

  #reserve(bytes: number): boolean {
    const fits = this.#bytes + bytes <= this.bytesMax;
    if (fits) this.#bytes += bytes;
    else this.#missedBytes += bytes;
    return fits;
  }

  #clear(): void {
    this.#anchors.clear();
    this.#bytes = 0;
    this.#missedBytes = 0;
  }
}
