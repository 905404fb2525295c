/**
 * The position of one subscription to samples. This module is pure.
 *
 * 1. A position holds the next log index of each partition, or 0 if the partition has not started. A
 *    subscription can therefore start and resume while a partition is unreachable.
 * 2. A broker's reset moves a partition to the end of its log. Once the viewer has a position, that is a gap.
 */
import type { Position, ResetReason, SamplesFrame } from '../frame.ts';
import type { FeedEvent } from '../hub/report-feed.ts';

export interface SampleCursor {
  readonly partition: number;
  readonly logId: string;
  readonly fromIndex: number;
}

/** Distinguishes these positions from the positions of reports, which count differently. */
const LOG_SUFFIX = '/samples';

export class SampleProgress {
  #logId: string | undefined;
  #indexes: number[];
  #reset: ResetReason | undefined;
  #viewerHasPosition: boolean;

  constructor(from: Position | undefined) {
    this.#logId = from?.logId;
    this.#indexes = [...(from?.indexes ?? [])];
    this.#viewerHasPosition = from !== undefined;
  }

  /** True while a gap has not been announced. */
  get hasGap(): boolean {
    return this.#reset !== undefined;
  }

  /** True until every partition has started, or the viewer has received a position. */
  get isStarting(): boolean {
    return !this.#viewerHasPosition && (this.#indexes.length === 0 || this.#indexes.includes(0));
  }

  /** Returns the cursors to request from a broker. */
  cursors(): SampleCursor[] {
    if (this.#logId?.endsWith(LOG_SUFFIX) !== true) return [];
    const logId = this.#logId.slice(0, -LOG_SUFFIX.length);
    return this.#indexes.map((fromIndex, partition) => ({ partition, logId, fromIndex }));
  }

  /** Records that the entries of a partition are complete up to `index`. */
  advance(partition: number, index: number): void {
    this.#indexes[partition] = index + 1;
  }

  restart({ logId, partition, partitions, index }: Extract<FeedEvent, { kind: 'reset' }>): void {
    const isSameLog = this.#logId === logId + LOG_SUFFIX;
    const known = isSameLog ? this.#indexes : [];
    if (this.#viewerHasPosition)
      this.#reset ??= isSameLog ? resetReason(known[partition] ?? 0, index) : 'log_changed';
    this.#logId = logId + LOG_SUFFIX;
    this.#indexes = Array.from({ length: partitions }, (_, at) => known[at] ?? 0);
    this.advance(partition, index);
  }

  /** Returns the fields for the next frame. A gap is in the same frame as the position that passes it. */
  announce(): Pick<SamplesFrame, 'reset' | 'position'> {
    if (this.#logId === undefined) return {};
    const reset = this.#reset;
    this.#reset = undefined;
    this.#viewerHasPosition = true;
    return { ...(reset && { reset }), position: { logId: this.#logId, indexes: [...this.#indexes] } };
  }
}

function resetReason(wantedIndex: number, lastIndex: number): ResetReason {
  if (wantedIndex === 0) return 'source_reset';
  return wantedIndex > lastIndex ? 'position_ahead' : 'position_expired';
}
