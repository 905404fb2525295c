/**
 * Selects the cumulative points that get a sample of 0 at their start time.
 *
 * 1. A broker writes the zero of a series and start time once. Repeating it is harmless, because its
 *    timestamp and value are the same, so brokers share nothing and may clear their record.
 * 2. A zero counts as written only after its request has succeeded, so a retry writes it again.
 * 3. A zero that the write path would refuse is omitted.
 */

/** The record holds about 150,000 series. */
const RECORD_CHARS_MAX = 32_000_000;
/** Stands for the memory of an entry besides its text. */
const ENTRY_CHARS = 50;

/** Returns whether the write path accepts a sample of a host at this time. */
export type AcceptsTime = (hostId: string, timeMs: number) => boolean;

export interface RequestZeros {
  /** Returns true at most once for a series and start time. `startMs` is 0 if the start is unknown. */
  isDue(hostId: string, key: string, startMs: number, timeMs: number): boolean;
  /** Records that all samples of the request are stored. */
  commit(): void;
}

export class StartZeros {
  readonly #written = new Set<string>();
  #chars = 0;

  constructor(private readonly acceptsTime: AcceptsTime) {}

  forRequest(): RequestZeros {
    const { acceptsTime } = this;
    const seen = new Set<string>();
    return {
      isDue: (hostId, key, startMs, timeMs) => {
        if (startMs === 0 || !acceptsTime(hostId, startMs) || !acceptsTime(hostId, timeMs)) return false;
        const id = `${startMs} ${key}`;
        if (this.#written.has(id) || seen.has(id)) return false;
        seen.add(id);
        // A point at its own start time has an unknown past. It is the base of the later points.
        return startMs < timeMs;
      },
      commit: () => seen.forEach((id) => this.#record(id)),
    };
  }

  #record(id: string): void {
    if (this.#chars > RECORD_CHARS_MAX) {
      this.#written.clear();
      this.#chars = 0;
    }
    this.#written.add(id);
    this.#chars += id.length + ENTRY_CHARS;
  }
}
