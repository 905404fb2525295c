/**
 * An index of one host's retained reports, sorted by timestamp. For each report it stores the log position
 * and a fingerprint that distinguishes a duplicate from a conflict, in 24 bytes.
 *
 * 1. Trimming is lazy: a trim touches no host, and `forgetBefore` drops the trimmed reports when the host is
 *    next used. Only the highest trimmed timestamp is kept.
 * 2. Log indexes are stored modulo 2³², because the retained log never spans that many entries.
 *
 * Hot path: one mutable array with three 8-byte slots per report, optimized for appending.
 */

import { justBefore } from '@ringwatch/metrics';

/** The log position and identity of a retained report. */
export interface ReportLocation {
  readonly timestamp: number;
  /** Log index of the entry. */
  readonly index: number;
  /** Byte offset of the record in the entry's block. */
  readonly at: number;
  readonly fingerprint: number;
}

/** Slots per report: timestamp, fingerprint, and a pair of u32 (log index, record offset). */
const STRIDE = 3;
/** Size of one report in a snapshot. */
export const SAVED_BYTES = 24;
const REPORTS_INITIAL = 8;
const GROWTH = 1.5;

export class Timeline {
  #numbers = new Float64Array(REPORTS_INITIAL * STRIDE);
  #pairs = new Uint32Array(this.#numbers.buffer);
  /** The reports occupy the positions from `#start` (inclusive) to `#end` (exclusive). */
  #start = 0;
  #end = 0;
  /** True while timestamp order equals log order, so that a trim only needs to drop a prefix. */
  #inOrder = true;
  #forgotten = Number.NEGATIVE_INFINITY;
  /** The highest timestamp ever inserted. Lookups of newer timestamps skip the search. */
  #newest = Number.NEGATIVE_INFINITY;
  /** The `firstIndex` of the last call of {@link forgetBefore}. */
  #forgottenBefore = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** The highest timestamp that was trimmed. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /**
   * All of the host's reports after this timestamp are in the timeline. If nothing was trimmed, it is just
   * before the first report, because the store may hold reports from before the host record was created.
   */
  get retainedAfter(): number {
    if (this.#forgotten > Number.NEGATIVE_INFINITY) return this.#forgotten;
    const first = this.#numbers[this.#start * STRIDE] as number;
    return this.length === 0 ? Number.POSITIVE_INFINITY : justBefore(first);
  }

  /** Returns the position of the report at exactly `timestamp`, or -1. */
  find(timestamp: number): number {
    if (timestamp > this.#newest) return -1;
    const position = this.#lowerBound(timestamp);
    return position < this.#end && this.#numbers[position * STRIDE] === timestamp ? position : -1;
  }

  fingerprintAt(position: number): number {
    return this.#numbers[position * STRIDE + 1] as number;
  }

  /**
   * Returns up to `limit` reports with start <= timestamp < end, oldest first. `lastIndex` is the last index
   * of the log.
   */
  range(start: number, end: number, limit: number, lastIndex: number): ReportLocation[] {
    const locations: ReportLocation[] = [];
    for (let position = this.#lowerBound(start); position < this.#end; position++) {
      const timestamp = this.#numbers[position * STRIDE] as number;
      if (timestamp >= end || locations.length === limit) break;
      const at = this.#pairs[(position * STRIDE + 2) * 2 + 1] as number;
      const index = this.#indexAt(position, lastIndex);
      locations.push({ timestamp, index, at, fingerprint: this.fingerprintAt(position) });
    }
    return locations;
  }

  /** Adds a report. `timestamp` must not be present yet, and `index` must be the newest entry's. */
  insert(timestamp: number, index: number, at: number, fingerprint: number): void {
    if (this.#end * STRIDE === this.#numbers.length) this.#compactOrGrow();
    let position = this.#end;
    if (timestamp > this.#newest) this.#newest = timestamp;
    else if (this.length > 0 && (this.#numbers[(position - 1) * STRIDE] as number) > timestamp) {
      position = this.#lowerBound(timestamp);
      this.#numbers.copyWithin((position + 1) * STRIDE, position * STRIDE, this.#end * STRIDE);
      this.#inOrder = false;
    }
    this.#end++;
    this.#write(position, timestamp, index, at, fingerprint);
  }

  /** Points the report at `position` to a record in the newest entry. */
  move(position: number, index: number, at: number): void {
    this.#pairs[(position * STRIDE + 2) * 2] = index;
    this.#pairs[(position * STRIDE + 2) * 2 + 1] = at;
    this.#inOrder &&= position === this.#end - 1;
  }

  /** Removes reports without counting them as trimmed. */
  remove(isRemoved: (timestamp: number) => boolean): void {
    let kept = this.#start;
    for (let position = this.#start; position < this.#end; position++) {
      if (isRemoved(this.#numbers[position * STRIDE] as number)) continue;
      this.#numbers.copyWithin(kept * STRIDE, position * STRIDE, (position + 1) * STRIDE);
      kept++;
    }
    this.#end = kept;
  }

  /** Drops the reports whose log index is below `firstIndex`. */
  forgetBefore(firstIndex: number, lastIndex: number): void {
    if (firstIndex === this.#forgottenBefore) return;
    this.#forgottenBefore = firstIndex;
    if (this.#inOrder) {
      while (this.length > 0 && this.#indexAt(this.#start, lastIndex) < firstIndex)
        this.#forget(this.#start++);
      return;
    }
    let kept = this.#start;
    for (let position = this.#start; position < this.#end; position++) {
      if (this.#indexAt(position, lastIndex) < firstIndex) this.#forget(position);
      else this.#numbers.copyWithin(kept++ * STRIDE, position * STRIDE, (position + 1) * STRIDE);
    }
    this.#end = kept;
    this.#inOrder = this.#isInOrder(lastIndex);
  }

  /**
   * Serializes the timeline into `bytes` at `start`, {@link SAVED_BYTES} per report: timestamp, fingerprint
   * and log index. The record offset is omitted.
   */
  save(bytes: Buffer, start: number, lastIndex: number): void {
    // `writeDoubleLE` allocates a heap number per value, and a snapshot writes millions of values.
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    for (let position = this.#start, at = start; position < this.#end; position++, at += SAVED_BYTES) {
      view.setFloat64(at, this.#numbers[position * STRIDE] as number, true);
      view.setFloat64(at + 8, this.fingerprintAt(position), true);
      view.setFloat64(at + 16, this.#indexAt(position, lastIndex), true);
    }
  }

  /** Restores a timeline from the output of {@link save}. `forgotten` is the highest trimmed timestamp. */
  static restore(bytes: Buffer, forgotten: number, lastIndex: number): Timeline {
    const timeline = new Timeline();
    timeline.#forgotten = forgotten;
    for (let at = 0; at < bytes.length; at += SAVED_BYTES) {
      const [timestamp, fingerprint] = [bytes.readDoubleLE(at), bytes.readDoubleLE(at + 8)];
      timeline.insert(timestamp, bytes.readDoubleLE(at + 16), 0, fingerprint);
    }
    timeline.#inOrder = timeline.#isInOrder(lastIndex);
    return timeline;
  }

  #forget(position: number): void {
    this.#forgotten = Math.max(this.#forgotten, this.#numbers[position * STRIDE] as number);
  }

  #write(position: number, timestamp: number, index: number, at: number, fingerprint: number): void {
    const number = position * STRIDE;
    this.#numbers[number] = timestamp;
    this.#numbers[number + 1] = fingerprint;
    this.#pairs[(number + 2) * 2] = index;
    this.#pairs[(number + 2) * 2 + 1] = at;
  }

  #indexAt(position: number, lastIndex: number): number {
    return lastIndex - ((lastIndex - (this.#pairs[(position * STRIDE + 2) * 2] as number)) >>> 0);
  }

  #isInOrder(lastIndex: number): boolean {
    for (let position = this.#start + 1; position < this.#end; position++)
      if (this.#indexAt(position, lastIndex) < this.#indexAt(position - 1, lastIndex)) return false;
    return true;
  }

  /** Returns the first position whose timestamp is not less than `timestamp`. */
  #lowerBound(timestamp: number): number {
    let low = this.#start;
    let high = this.#end;
    if (high > low && (this.#numbers[(high - 1) * STRIDE] as number) < timestamp) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#numbers[middle * STRIDE] as number) < timestamp) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Compacts the array if enough space is free at the front, and grows it otherwise. */
  #compactOrGrow(): void {
    const { length } = this;
    const capacity = this.#numbers.length / STRIDE;
    const [from, end] = [this.#start * STRIDE, this.#end * STRIDE];
    if (length > capacity / GROWTH) {
      const numbers = new Float64Array(Math.ceil(capacity * GROWTH) * STRIDE);
      numbers.set(this.#numbers.subarray(from, end));
      this.#numbers = numbers;
      this.#pairs = new Uint32Array(numbers.buffer);
    } else this.#numbers.copyWithin(0, from, end);
    this.#start = 0;
    this.#end = length;
  }
}
