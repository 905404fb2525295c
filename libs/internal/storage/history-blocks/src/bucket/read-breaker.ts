/**
 * A deadline and a circuit breaker for the reads of one remote bucket. The breaker opens when a read is late
 * or reaches no server while no other read succeeds, or when reads stay slow. New reads then fail at once,
 * until a probe in the background gets a prompt response. Reads in flight keep their own deadlines.
 */
import { Semaphore, sleep, type Clock, type Fault } from '@ringwatch/kernel';
import type { ByteRange } from '../format/part.ts';
import { bucketUnreachable, isUnreachable } from './bucket-fault.ts';
import type { Bucket } from './bucket.ts';

/** A read has this long, and a further second for each megabyte. */
export const READ_DEADLINE_MS = 4_000;
const BYTES_PER_SECOND = 1_000_000;
/** Further reads wait, and their deadline starts with their turn. */
const READS_MAX = 256;
/** A failure concerns only its own read if another read has succeeded within this time. */
const SERVING_MS = 2_000;
const PROBE_INTERVAL_MS = 500;
/** This many small, slow reads in sequence open the breaker. */
const SLOW = { rounds: 4, aboveMs: 1_000, bytesMax: 128 * 1024 };
const REMEDY = 'check its server and the network';

export class ReadBreaker {
  readonly #reads = new Semaphore(READS_MAX);
  readonly #closed = new AbortController();
  /** Aborted with the fault while the breaker is open. */
  #circuit = new AbortController();
  /** The object that was last read or refused. One stuck object must not keep the breaker open for others. */
  #probedName: string | undefined;
  #succeededAtMs = -Infinity;
  #slowRounds = 0;
  #slowAtMs = -Infinity;

  constructor(
    private readonly bucket: Bucket,
    private readonly label: string,
    private readonly clock: Clock,
  ) {}

  /** @param signal ends only the wait for a turn. */
  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    return this.#reads.run(() => this.#read(name, ranges), signal);
  }

  close(): void {
    this.#closed.abort();
  }

  async #read(name: string, ranges: readonly ByteRange[]): Promise<Uint8Array[]> {
    const circuit = this.#circuit;
    if (circuit.signal.aborted) this.#probedName = name;
    circuit.signal.throwIfAborted();
    const bytes = ranges.reduce((sum, { size }) => sum + size, 0);
    const limitMs = READ_DEADLINE_MS + 1_000 * Math.floor(bytes / BYTES_PER_SECOND);
    const startMs = this.clock.monotonicMs();
    try {
      const parts = await this.#readWithin(limitMs, name, ranges);
      this.#succeededAtMs = this.clock.monotonicMs();
      this.#probedName = name;
      if (!circuit.signal.aborted) this.#checkLatency(name, startMs, bytes);
      return parts;
    } catch (error) {
      // All reads of one outage get the same fault, so that a query reports one gap.
      circuit.signal.throwIfAborted();
      const isServing = this.#succeededAtMs > Math.max(startMs, this.clock.monotonicMs() - SERVING_MS);
      if (isUnreachable(error) && !isServing) this.#open(name, error);
      throw error;
    }
  }

  #open(name: string, fault: Fault): void {
    this.#circuit.abort(fault);
    void this.#probe(name);
  }

  /** Concurrent reads count once, because they may only have delayed each other. */
  #checkLatency(name: string, startMs: number, bytes: number): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - startMs <= SLOW.aboveMs) {
      this.#slowRounds = 0;
      return;
    }
    if (bytes > SLOW.bytesMax || startMs < this.#slowAtMs) return;
    this.#slowAtMs = nowMs;
    this.#slowRounds++;
    if (this.#slowRounds < SLOW.rounds) return;
    const problem = `${this.label} needs more than ${SLOW.aboveMs} ms for each read`;
    this.#open(name, bucketUnreachable(`${problem}; ${REMEDY}`));
  }

  /** A failure ends the remaining requests of this read. */
  #readWithin(limitMs: number, name: string, ranges: readonly ByteRange[]): Promise<Uint8Array[]> {
    const requests = new AbortController();
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => {
        reject(error);
        requests.abort(error);
      };
      const read = this.bucket.read(name, ranges, requests.signal);
      const cancel = this.clock.after(limitMs, () => {
        const problem = `${this.label} did not complete a read within ${limitMs} ms`;
        fail(bucketUnreachable(`${problem}; ${REMEDY}`));
      });
      void read.then(resolve, fail).then(cancel);
    });
  }

  /** A prompt refusal ends the outage too: it costs a read no time, and may concern only this object. */
  async #probe(name: string): Promise<void> {
    while (!this.#closed.signal.aborted) {
      const read = this.#readWithin(SLOW.aboveMs, this.#probedName ?? name, [{ offset: 0, size: 1 }]);
      const isDown = await read.then(() => false, isUnreachable);
      if (!isDown) break;
      await sleep(this.clock, PROBE_INTERVAL_MS, this.#closed.signal);
    }
    this.#slowRounds = 0;
    this.#circuit = new AbortController();
  }
}
