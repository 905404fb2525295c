/**
 * Interns series: it maps the fingerprint of a series' label bytes to its key and host. A hit creates no
 * string, and returns the same string each time, which the partition's leader then shares.
 *
 * 1. An entry needs about 50 bytes besides its key, and is no object.
 * 2. A full cache admits nothing. Senders cycle through their series, so evicting the least recently used
 *    entry would make every lookup miss.
 * 3. {@link SeriesCache.sweep} drops the entries of series that have ended.
 *
 * Tested by series-cache.spec.ts.
 */
import type { FindKey } from '@ringwatch/samples';
import { LANES } from './fingerprint.ts';

export interface SeriesCacheLimits {
  readonly seriesMax: number;
  /** The total length of keys and host ids. */
  readonly charsMax: number;
}

const LIMITS: SeriesCacheLimits = { seriesMax: 2_000_000, charsMax: 256 * 1024 * 1024 };
const CAPACITY_MIN = 1_024;
const GROWTH = 1.5;

/** The cache also holds refused series, so it must stay small compared with the broker's series budget. */
export function limitCacheTo(budgetBytes: number): SeriesCacheLimits {
  return {
    seriesMax: Math.min(LIMITS.seriesMax, Math.floor(budgetBytes / 600)),
    charsMax: Math.min(LIMITS.charsMax, budgetBytes / 8),
  };
}

export class SeriesCache {
  /** By entry. Entries are in order of arrival, which senders tend to repeat. */
  readonly #keys: string[] = [];
  readonly #hostIds: string[] = [];
  #lanes = new Float64Array(0);
  #isUsed = new Uint8Array(0);
  /** An open-addressing table of entry numbers plus 1. */
  #slots = new Int32Array(0);
  /** One copy of each host id. */
  readonly #hosts = new Map<string, string>();
  #chars = 0;
  #last = -1;

  constructor(
    private readonly limits = LIMITS,
    private readonly findKey?: FindKey,
  ) {
    this.#resize(CAPACITY_MIN);
  }

  get size(): number {
    return this.#keys.length;
  }

  /** @returns the entry with this fingerprint, or -1. */
  find(lanes: Float64Array): number {
    let entry = this.#last + 1;
    if (entry >= this.#keys.length || !this.#matches(entry, lanes)) {
      const slots = this.#slots;
      let slot = slotOf(lanes[0] as number, slots);
      for (; (entry = (slots[slot] as number) - 1) >= 0; slot = (slot + 1) & (slots.length - 1))
        if (this.#matches(entry, lanes)) break;
      if (entry < 0) return -1;
    }
    this.#isUsed[entry] = 1;
    return (this.#last = entry);
  }

  keyOf(entry: number): string {
    return this.#keys[entry] as string;
  }

  hostOf(entry: number): string {
    return this.#hostIds[entry] as string;
  }

  /** Adds a series that {@link find} did not find, unless the cache is full. */
  add(lanes: Float64Array, key: string, hostId: string): void {
    const entry = this.size;
    if (entry >= this.limits.seriesMax || this.#chars >= this.limits.charsMax) return;
    if (entry === this.#isUsed.length)
      this.#resize(Math.min(this.limits.seriesMax, Math.ceil(GROWTH * entry)));
    this.#lanes.set(lanes, LANES * entry);
    this.#isUsed[entry] = 1;
    this.#setText(entry, this.findKey?.(hostId, key) ?? key, hostId);
    this.#index(entry);
  }

  /** Drops the entries that were not used since the previous sweep. */
  sweep(): void {
    const [keys, hostIds, lanes, isUsed] = [this.#keys, this.#hostIds, this.#lanes, this.#isUsed];
    if (isUsed.subarray(0, keys.length).includes(0)) {
      this.#hosts.clear();
      this.#chars = 0;
      let kept = 0;
      for (let entry = 0; entry < keys.length; entry++) {
        if (isUsed[entry] === 0) continue;
        for (let i = 0; i < LANES; i++) lanes[LANES * kept + i] = lanes[LANES * entry + i] as number;
        this.#setText(kept++, keys[entry] as string, hostIds[entry] as string);
      }
      keys.length = hostIds.length = kept;
      this.#resize(kept + CAPACITY_MIN);
    }
    this.#isUsed.fill(0);
  }

  #matches(entry: number, lanes: Float64Array): boolean {
    const own = this.#lanes;
    const at = LANES * entry;
    return own[at] === lanes[0] && own[at + 1] === lanes[1] && own[at + 2] === lanes[2];
  }

  #setText(entry: number, key: string, hostId: string): void {
    const shared = this.#hosts.get(hostId);
    if (shared === undefined) this.#hosts.set(hostId, hostId);
    this.#keys[entry] = key;
    this.#hostIds[entry] = shared ?? hostId;
    this.#chars += key.length + (shared === undefined ? hostId.length : 0);
  }

  #resize(capacity: number): void {
    const [lanes, isUsed] = [new Float64Array(LANES * capacity), new Uint8Array(capacity)];
    lanes.set(this.#lanes.subarray(0, LANES * this.size));
    isUsed.set(this.#isUsed.subarray(0, this.size));
    [this.#lanes, this.#isUsed] = [lanes, isUsed];
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(1.5 * capacity)));
    for (let entry = 0; entry < this.size; entry++) this.#index(entry);
  }

  #index(entry: number): void {
    const slots = this.#slots;
    let slot = slotOf(this.#lanes[LANES * entry] as number, slots);
    while (slots[slot] !== 0) slot = (slot + 1) & (slots.length - 1);
    slots[slot] = entry + 1;
  }
}

/** Similar series have evenly spaced sums, so the bits are mixed. */
function slotOf(lane: number, slots: Int32Array): number {
  const hash = Math.imul(lane ^ (lane >>> 15), 0x9e3779b1);
  return hash >>> (Math.clz32(slots.length) + 1);
}
