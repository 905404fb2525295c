/**
 * The index, time and size of each retained entry. Indices have gaps, because Raft's own entries are omitted.
 * The class is mutable and on the hot path, and is optimised for appending and for dropping from the front.
 */
const INITIAL = 64;

export class Ledger {
  #indices = new Float64Array(INITIAL);
  #timesMs = new Float64Array(INITIAL);
  /** The cumulative size of all entries ever appended, up to and including each one. */
  #bytes = new Float64Array(INITIAL);
  #start = 0;
  #end = 0;
  /** The total size of the dropped entries. */
  #droppedBytes = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  /** Index of the first entry; undefined when there is none. */
  get first(): number | undefined {
    return this.#indexAt(this.#start);
  }

  /** Time of the first entry, Unix milliseconds; undefined when there is none. */
  get firstMs(): number | undefined {
    return this.#start < this.#end ? this.#timesMs[this.#start] : undefined;
  }

  /** The total size of the retained entries. */
  get bytes(): number {
    return this.#bytesBefore(this.#end) - this.#droppedBytes;
  }

  append(index: number, timeMs: number, bytes: number): void {
    if (this.#end === this.#indices.length) this.#makeRoom();
    const before = this.#bytesBefore(this.#end);
    // If the log's time was set back, clamp the later times so that they stay sorted.
    for (let at = this.#end - 1; at >= this.#start && (this.#timesMs[at] as number) > timeMs; at--)
      this.#timesMs[at] = timeMs;
    this.#indices[this.#end] = index;
    this.#timesMs[this.#end] = timeMs;
    this.#bytes[this.#end] = before + bytes;
    this.#end++;
  }

  /** Drops the entries before `index`. */
  dropBefore(index: number): void {
    const start = this.#search(this.#indices, index);
    this.#droppedBytes = this.#bytesBefore(start);
    this.#start = start;
  }

  /** Bytes of the entries after `index`. */
  bytesAfter(index: number): number {
    return this.#bytesBefore(this.#end) - this.#bytesBefore(this.#search(this.#indices, index + 1));
  }

  /** Time of the first entry after `index`, in Unix milliseconds. It is infinite if there is none. */
  timeAfter(index: number): number {
    const position = this.#search(this.#indices, index + 1);
    return position < this.#end ? (this.#timesMs[position] as number) : Infinity;
  }

  /** Returns the index of the first entry at or after `timeMs`, or undefined if there is none. */
  since(timeMs: number): number | undefined {
    return this.#indexAt(this.#search(this.#timesMs, timeMs));
  }

  /** Returns the first index of the longest suffix that fits in `bytes`, or undefined if none fits. */
  newest(bytes: number): number | undefined {
    const surplus = this.#bytesBefore(this.#end) - bytes;
    if (surplus <= this.#droppedBytes) return this.#indexAt(this.#start);
    return this.#indexAt(this.#search(this.#bytes, surplus) + 1);
  }

  #indexAt(position: number): number | undefined {
    return position < this.#end ? this.#indices[position] : undefined;
  }

  /** Returns the cumulative size of all entries before `position`. */
  #bytesBefore(position: number): number {
    return position === this.#start ? this.#droppedBytes : (this.#bytes[position - 1] as number);
  }

  /** Returns the first position whose value is at least `wanted`. */
  #search(numbers: Float64Array, wanted: number): number {
    let low = this.#start;
    let high = this.#end;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((numbers[middle] as number) < wanted) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #makeRoom(): void {
    const { length } = this;
    const capacity = length > this.#indices.length / 2 ? this.#indices.length * 2 : this.#indices.length;
    const moved = (old: Float64Array): Float64Array<ArrayBuffer> => {
      const numbers = new Float64Array(capacity);
      numbers.set(old.subarray(this.#start, this.#end));
      return numbers;
    };
    this.#indices = moved(this.#indices);
    this.#timesMs = moved(this.#timesMs);
    this.#bytes = moved(this.#bytes);
    this.#start = 0;
    this.#end = length;
  }
}
