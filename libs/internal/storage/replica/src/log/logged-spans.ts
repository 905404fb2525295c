/**
 * Records, for each minute of report time, the last log entry that has reports in it. A store that has not
 * flushed up to that entry may lack reports of that minute.
 *
 * Tested by logged-spans.spec.ts.
 */
import { blockIn, type RetainedEntry } from './retained-log.ts';

const SPAN_SECONDS = 60;

export class LoggedSpans {
  /** The index of the last entry with reports in each span, by the span's start. */
  readonly #lastOf = new Map<number, number>();

  /** @param before entries up to this index are not scanned, so they may have reports of any time. */
  constructor(private readonly before: number) {}

  /** This is a hot path. It is optimised for entries whose reports fall in a single span. */
  add({ entry, index }: Pick<RetainedEntry, 'entry' | 'index'>): void {
    const block = blockIn(entry);
    if (block === undefined) return;
    let span = Number.POSITIVE_INFINITY;
    for (let at = block.start; at < block.end; at = block.next(at)) {
      const timestamp = block.timestampAt(at);
      if (timestamp >= span && timestamp < span + SPAN_SECONDS) continue;
      span = Math.floor(timestamp / SPAN_SECONDS) * SPAN_SECONDS;
      this.#lastOf.set(span, index);
    }
  }

  /** Drops the spans whose last entry precedes `firstIndex`, the first retained index. */
  trim(firstIndex: number): void {
    for (const [span, index] of this.#lastOf) if (index < firstIndex) this.#lastOf.delete(span);
  }

  /** Returns the index up to which a store must be flushed to have all reports in [start, end). */
  neededFor(start: number, end: number): number {
    let needed = this.before;
    for (let span = Math.floor(start / SPAN_SECONDS) * SPAN_SECONDS; span < end; span += SPAN_SECONDS)
      needed = Math.max(needed, this.#lastOf.get(span) ?? 0);
    return needed;
  }
}
