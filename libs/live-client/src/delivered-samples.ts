/**
 * Remembers the latest delivered samples, to drop repeats. A sender's retry is logged again, and a resume
 * repeats the start of an interrupted entry. Memory is bounded by two generations of `capacity` samples.
 */

/** Timestamps by host and series key. */
type Generation = Map<string, Map<string, Set<number>>>;

export class DeliveredSamples {
  #current: Generation = new Map();
  #previous: Generation = new Map();
  #size = 0;

  constructor(private readonly capacity: number) {}

  /** Returns false if the sample is a repeat. */
  add(host: string, key: string, timestampMs: number): boolean {
    const series = this.#current.get(host) ?? new Map<string, Set<number>>();
    const timestamps = series.get(key) ?? new Set<number>();
    if (timestamps.has(timestampMs) || this.#previous.get(host)?.get(key)?.has(timestampMs) === true)
      return false;
    timestamps.add(timestampMs);
    series.set(key, timestamps);
    this.#current.set(host, series);
    this.#size++;
    if (this.#size >= this.capacity) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#size = 0;
    }
    return true;
  }

  deleteHost(host: string): void {
    this.#current.delete(host);
    this.#previous.delete(host);
  }
}
