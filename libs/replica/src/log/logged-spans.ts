/**
 * Of which times the retained log has reports, and where the last ones: a store that does not have the log up
 * to there may lack them.
 *
 * Tested by logged-spans.spec.ts.
 */
import { blockIn, type RetainedEntry } from './retained-log.ts';

const SPAN_SECONDS = 60;

export class LoggedSpans {
  /** Index of the last entry with reports of a span, by its start. */
  readonly #lastOf = new Map<number, number>();

  /** @param before what was logged up to here may be of any time: it is not looked at again. */
  constructor(private readonly before: number) {}

  /** Hot path: reports of an entry are mostly of one span. */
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

  /** The log is retained from `firstIndex` on. */
  trim(firstIndex: number): void {
    for (const [span, index] of this.#lastOf) if (index < firstIndex) this.#lastOf.delete(span);
  }

  /** Up to where a store has to have the log, to have all reports of start <= timestamp < end. */
  neededFor(start: number, end: number): number {
    let needed = this.before;
    for (let span = Math.floor(start / SPAN_SECONDS) * SPAN_SECONDS; span < end; span += SPAN_SECONDS)
      needed = Math.max(needed, this.#lastOf.get(span) ?? 0);
    return needed;
  }
}
