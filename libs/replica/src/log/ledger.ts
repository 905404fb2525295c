/**
 * Index, time and size of each retained entry. Indices have gaps: Raft's own entries are not the partition's.
 * Mutable and on the hot path: an append and a drop at the front are the usual cases.
 */
const INITIAL = 64;

export class Ledger {
  #indices = new Float64Array(INITIAL);
  #timesMs = new Float64Array(INITIAL);
  /** Bytes of all entries up to and including this one, since the start. */
  #bytes = new Float64Array(INITIAL);
  #start = 0;
  #end = 0;
  /** Bytes of what was dropped. */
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

  /** Bytes of all entries that are in it. */
  get bytes(): number {
    return this.#bytesBefore(this.#end) - this.#droppedBytes;
  }

  append(index: number, timeMs: number, bytes: number): void {
    if (this.#end === this.#indices.length) this.#makeRoom();
    const before = this.#bytesBefore(this.#end);
    // The log's time was set back: what was dated later is as old as this at least.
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

  /** The first entry that is not older than `timeMs`; undefined when all are. */
  since(timeMs: number): number | undefined {
    return this.#indexAt(this.#search(this.#timesMs, timeMs));
  }

  /** The first of the newest entries that have at most `bytes` together; undefined when there is none. */
  newest(bytes: number): number | undefined {
    const surplus = this.#bytesBefore(this.#end) - bytes;
    if (surplus <= this.#droppedBytes) return this.#indexAt(this.#start);
    return this.#indexAt(this.#search(this.#bytes, surplus) + 1);
  }

  #indexAt(position: number): number | undefined {
    return position < this.#end ? this.#indices[position] : undefined;
  }

  /** Bytes of all entries before the one at `position`, since the start. */
  #bytesBefore(position: number): number {
    return position === this.#start ? this.#droppedBytes : (this.#bytes[position - 1] as number);
  }

  /** First position whose number is not less than `wanted`. */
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
