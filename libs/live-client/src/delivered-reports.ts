/**
 * Remembers the recently delivered reports of one subscription, to drop them from a replay.
 *
 * A position can lag behind the delivered reports: datagrams overtake each other, and not every frame has a
 * position. An epoch starts with each resume or snapshot. Only reports of earlier epochs count as duplicates,
 * because a host whose clock went back may use a timestamp again.
 */

/** At least this many of the most recent reports are remembered, and at most twice as many. */
export const REMEMBERED_REPORTS = 65_536;
/** A report is remembered for at least this long, which exceeds the gateway's replay window. */
const REMEMBERED_MS = 90_000;

/** The epoch in which each report was delivered, by host and timestamp. */
type Generation = Map<string, Map<number, number>>;

export class DeliveredReports {
  #current: Generation = new Map();
  #previous: Generation = new Map();
  #count = 0;
  #rotatedAtMs = 0;
  #epoch = 0;

  get epoch(): number {
    return this.#epoch;
  }

  startEpoch(): void {
    this.#epoch++;
  }

  /** Records a report, and returns false if an earlier epoch delivered it. */
  add(host: string, timestamp: number, monotonicMs: number): boolean {
    const epoch = this.#current.get(host)?.get(timestamp) ?? this.#previous.get(host)?.get(timestamp);
    if (epoch !== undefined && epoch < this.#epoch) return false;
    if (++this.#count > REMEMBERED_REPORTS || monotonicMs - this.#rotatedAtMs > REMEMBERED_MS) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#count = 1;
      this.#rotatedAtMs = monotonicMs;
    }
    const timestamps = this.#current.get(host) ?? new Map<number, number>();
    this.#current.set(host, timestamps.set(timestamp, this.#epoch));
    return true;
  }

  deleteHost(host: string): void {
    this.#current.delete(host);
    this.#previous.delete(host);
  }
}
