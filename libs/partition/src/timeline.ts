/**
 * The retained reports of one host, sorted by timestamp: where each lies in the log, and a fingerprint that
 * tells a duplicate from a conflict. 24 bytes a report.
 *
 * 1. What lies before the first retained index is forgotten when the host is next looked at (`forgetBefore`):
 *    a trim touches no host. What stays is the greatest timestamp that was forgotten.
 * 2. Indices are kept modulo 2³²: what is retained never spans that many entries.
 *
 * Mutable and on the hot path: one array, three numbers of 8 bytes a report; appending is the usual case.
 */

import { justBefore } from '@ringwatch/metrics';

/** Where a report lies, and what it is. */
export interface Place {
  readonly timestamp: number;
  /** Index of its entry in the log. */
  readonly index: number;
  /** Place of its record in the entry's block. */
  readonly at: number;
  readonly fingerprint: number;
}

/** Numbers of a report: timestamp, fingerprint, and a pair of u32, index and place. */
const STRIDE = 3;
/** Of a report in a snapshot. */
export const SAVED_BYTES = 24;
const REPORTS_INITIAL = 8;
const GROWTH = 1.5;

export class Timeline {
  #numbers = new Float64Array(REPORTS_INITIAL * STRIDE);
  #pairs = new Uint32Array(this.#numbers.buffer);
  /** Positions of the first report and after the last one. */
  #start = 0;
  #end = 0;
  /**
   * True while reports came in the order of their timestamps, so that the oldest lie first in the log too.
   */
  #inOrder = true;
  #forgotten = Number.NEGATIVE_INFINITY;
  /** The greatest timestamp that was ever here: what is newer need not be looked for. */
  #newest = Number.NEGATIVE_INFINITY;
  /** Up to where {@link forgetBefore} has looked. */
  #forgottenBefore = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** The greatest timestamp that was forgotten. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /**
   * Reports that are dated after this are all here. Without any that was forgotten, it is the first report:
   * what the host sent before its record began may be in the history.
   */
  get retainedAfter(): number {
    if (this.#forgotten > Number.NEGATIVE_INFINITY) return this.#forgotten;
    const first = this.#numbers[this.#start * STRIDE] as number;
    return this.length === 0 ? Number.POSITIVE_INFINITY : justBefore(first);
  }

  /** Position of the report at exactly `timestamp`; -1 when there is none. */
  find(timestamp: number): number {
    if (timestamp > this.#newest) return -1;
    const position = this.#lowerBound(timestamp);
    return position < this.#end && this.#numbers[position * STRIDE] === timestamp ? position : -1;
  }

  fingerprintAt(position: number): number {
    return this.#numbers[position * STRIDE + 1] as number;
  }

  /**
   * Places with start <= timestamp < end, oldest first, at most `limit`. `lastIndex` is the last index of the
   * log.
   */
  range(start: number, end: number, limit: number, lastIndex: number): Place[] {
    const places: Place[] = [];
    for (let position = this.#lowerBound(start); position < this.#end; position++) {
      const timestamp = this.#numbers[position * STRIDE] as number;
      if (timestamp >= end || places.length === limit) break;
      const at = this.#pairs[(position * STRIDE + 2) * 2 + 1] as number;
      const index = this.#indexAt(position, lastIndex);
      places.push({ timestamp, index, at, fingerprint: this.fingerprintAt(position) });
    }
    return places;
  }

  /** Adds a report, whose timestamp must not be present and whose index is that of the newest entry. */
  insert(timestamp: number, index: number, at: number, fingerprint: number): void {
    if (this.#end * STRIDE === this.#numbers.length) this.#makeRoom();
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

  /** The report at `position` lies in the newest entry from now on. */
  move(position: number, index: number, at: number): void {
    this.#pairs[(position * STRIDE + 2) * 2] = index;
    this.#pairs[(position * STRIDE + 2) * 2 + 1] = at;
    this.#inOrder &&= position === this.#end - 1;
  }

  /** Forgets what lies before `firstIndex` in the log. */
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
   * Writes what decides later answers to `bytes` from `start` on, {@link SAVED_BYTES} a report: timestamp,
   * fingerprint and index, without its place.
   */
  save(bytes: Buffer, start: number, lastIndex: number): void {
    // A snapshot writes millions of them: `writeDoubleLE` made an object of each number.
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    for (let position = this.#start, at = start; position < this.#end; position++, at += SAVED_BYTES) {
      view.setFloat64(at, this.#numbers[position * STRIDE] as number, true);
      view.setFloat64(at + 8, this.fingerprintAt(position), true);
      view.setFloat64(at + 16, this.#indexAt(position, lastIndex), true);
    }
  }

  /**
   * The timeline that {@link save} wrote to `bytes`, whole. `forgotten` is the greatest timestamp that was
   * forgotten.
   */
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

  /** First position whose timestamp is not less than `timestamp`. */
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

  /** Drops the gap that was left in front, or grows when there is none worth dropping. */
  #makeRoom(): void {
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
