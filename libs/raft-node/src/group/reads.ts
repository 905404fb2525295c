/**
 * Linearizable reads of one group. Reads that arrive in the same turn share one request to the core, and
 * resolve once the returned index is applied.
 *
 * Each request has a context that is unique, also across restarts of the node, so that a delayed response is
 * never mistaken for the response to a later read.
 */
import { randomBelow, type Fault, type Random } from '@ringwatch/kernel';
import type { ReadState } from '@ringwatch/raft';

/** The completion callbacks of a linearizable read. */
export interface Reader {
  readonly resolve: (index: number) => void;
  readonly reject: (fault: Fault) => void;
}

interface Batch {
  readonly context: Uint8Array;
  readonly readers: readonly Reader[];
  readonly deadlineTick: number;
  /** The index that must be applied. Undefined until a quorum has confirmed the leader. */
  index: number | undefined;
}

/** A random 64-bit nonce per run. With the batch counter it makes each context practically unique. */
const NONCE_BYTES = 8;
const CONTEXT_BYTES = 16;

export class Reads {
  /** A context with the nonce filled in and the batch number left empty. */
  readonly #template: Buffer;
  #waiting: Reader[] = [];
  #lastBatch = 0;
  readonly #batches = new Map<number, Batch>();

  constructor(random: Random) {
    this.#template = Buffer.alloc(CONTEXT_BYTES);
    for (let at = 0; at < NONCE_BYTES; at += 4)
      this.#template.writeUInt32BE(randomBelow(random, 2 ** 32), at);
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** Number of pending reads, both unbatched and batched. */
  get count(): number {
    let count = this.#waiting.length;
    for (const { readers } of this.#batches.values()) count += readers.length;
    return count;
  }

  add(reader: Reader): void {
    this.#waiting.push(reader);
  }

  /** Puts the waiting reads into a new batch. Returns the context to pass to the core. */
  begin(deadlineTick: number): Uint8Array {
    this.#lastBatch++;
    const context = Buffer.from(this.#template);
    context.writeDoubleBE(this.#lastBatch, NONCE_BYTES);
    this.#batches.set(this.#lastBatch, { context, readers: this.#waiting, deadlineTick, index: undefined });
    this.#waiting = [];
    return context;
  }

  confirmed({ context, index }: ReadState): void {
    const batch = this.#batches.get(this.#batchOf(context));
    // If the request was retried, the first response wins.
    if (batch !== undefined) batch.index ??= index;
  }

  /** Yields the contexts that no leader has confirmed yet. */
  *unconfirmed(): Iterable<Uint8Array> {
    for (const { context, index } of this.#batches.values()) if (index === undefined) yield context;
  }

  /** Resolves the reads whose index is at most `applied`. */
  release(applied: number): void {
    if (this.#batches.size === 0) return;
    for (const [id, { readers, index }] of this.#batches) {
      if (index === undefined || index > applied) continue;
      this.#batches.delete(id);
      for (const { resolve } of readers) resolve(index);
    }
  }

  expire(tick: number, fault: () => Fault): void {
    for (const [id, { deadlineTick }] of this.#batches) if (deadlineTick <= tick) this.#reject(id, fault());
  }

  fail(fault: Fault): void {
    for (const { reject } of this.#waiting.splice(0)) reject(fault);
    for (const id of this.#batches.keys()) this.#reject(id, fault);
  }

  #reject(id: number, fault: Fault): void {
    const batch = this.#batches.get(id);
    this.#batches.delete(id);
    for (const { reject } of batch?.readers ?? []) reject(fault);
  }

  /** Returns the batch number in `context`, or 0 (no batch) if the context is from another run. */
  #batchOf(context: Uint8Array): number {
    const bytes = Buffer.from(context.buffer, context.byteOffset, context.byteLength);
    if (bytes.length !== CONTEXT_BYTES) return 0;
    const isOwn = bytes.compare(this.#template, 0, NONCE_BYTES, 0, NONCE_BYTES) === 0;
    return isOwn ? bytes.readDoubleBE(NONCE_BYTES) : 0;
  }
}
