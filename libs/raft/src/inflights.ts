/**
 * Flow control for the append messages in flight to one follower, limited by count and by bytes. The ring
 * buffer (two parallel arrays) grows on demand up to the limit, so an idle follower uses no memory.
 */
import { assert } from '@ringwatch/kernel';

/** Limits on the append messages in flight to one follower. */
export interface InflightLimits {
  readonly messagesMax: number;
  readonly bytesMax: number;
}

const INITIAL_CAPACITY = 8;

export class Inflights {
  readonly #limits: InflightLimits;
  #start = 0;
  #count = 0;
  #bytes = 0;
  #indexes: number[] = [];
  #sizes: number[] = [];

  constructor(limits: InflightLimits) {
    this.#limits = limits;
  }

  get count(): number {
    return this.#count;
  }

  /** True when no further message may be sent. */
  get full(): boolean {
    return this.#count === this.#limits.messagesMax || this.#bytes >= this.#limits.bytesMax;
  }

  /** Records a sent message whose last entry is at `index`. */
  add(index: number, bytes: number): void {
    assert(!this.full, 'cannot add a message to a full in-flight window');
    if (this.#count === this.#indexes.length) this.#grow();
    const at = (this.#start + this.#count) % this.#indexes.length;
    this.#indexes[at] = index;
    this.#sizes[at] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees the messages whose entries the follower has acknowledged, up to `index`. */
  freeTo(index: number): void {
    while (this.#count > 0 && (this.#indexes[this.#start] as number) <= index) {
      this.#bytes -= this.#sizes[this.#start] as number;
      this.#start = (this.#start + 1) % this.#indexes.length;
      this.#count--;
    }
  }

  reset(): void {
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }

  #grow(): void {
    const capacity = Math.min(Math.max(INITIAL_CAPACITY, this.#indexes.length * 2), this.#limits.messagesMax);
    const [indexes, sizes] = [this.#indexes, this.#sizes];
    this.#indexes = new Array<number>(capacity).fill(0);
    this.#sizes = new Array<number>(capacity).fill(0);
    for (let i = 0; i < this.#count; i++) {
      this.#indexes[i] = indexes[(this.#start + i) % indexes.length] as number;
      this.#sizes[i] = sizes[(this.#start + i) % sizes.length] as number;
    }
    this.#start = 0;
  }
}
