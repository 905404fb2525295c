/**
 * A deadline and a circuit breaker for the reads of one remote bucket. The breaker opens when a read is late
 * or reaches no server, or when reads stay slow. All reads then fail at once, until a probe in the background
 * gets a prompt response.
 */
import { setMaxListeners } from 'node:events';
import { Semaphore, sleep, type Clock } from '@ringwatch/kernel';
import type { ByteRange } from '../format/part.ts';
import { bucketUnreachable, isUnreachable } from './bucket-fault.ts';
import type { Bucket } from './bucket.ts';

/** A read has this long, and a further second for each megabyte. */
export const READ_DEADLINE_MS = 4_000;
const BYTES_PER_SECOND = 1_000_000;
/** Further reads wait, and their deadline starts with their turn. */
const READS_MAX = 256;
const PROBE_INTERVAL_MS = 500;
/** This many small, slow reads in sequence open the breaker. */
const SLOW = { rounds: 4, aboveMs: 1_000, bytesMax: 128 * 1024 };
const REMEDY = 'check its server and the network';

export class ReadBreaker {
  readonly #reads = new Semaphore(READS_MAX);
  readonly #closed = new AbortController();
  /** Aborted with the fault while the breaker is open, which also ends the requests in flight. */
  #circuit = createCircuit();
  #slowRounds = 0;
  #slowAtMs = -Infinity;

  constructor(
    private readonly bucket: Bucket,
    private readonly label: string,
    private readonly clock: Clock,
  ) {}

  /** @param signal ends only the wait for a turn. */
  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    const bytes = ranges.reduce((sum, { size }) => sum + size, 0);
    const limitMs = READ_DEADLINE_MS + 1_000 * Math.floor(bytes / BYTES_PER_SECOND);
    return this.#reads.run(async () => {
      const circuit = this.#circuit;
      circuit.signal.throwIfAborted();
      const startMs = this.clock.monotonicMs();
      try {
        const parts = await this.#within(limitMs, this.bucket.read(name, ranges, circuit.signal));
        this.#checkLatency(startMs, bytes);
        return parts;
      } catch (error) {
        // All reads of one outage get the same fault, so that a query reports one gap.
        circuit.signal.throwIfAborted();
        if (isUnreachable(error)) {
          circuit.abort(error);
          void this.#probe(name);
        }
        throw error;
      }
    }, signal);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Concurrent reads count once, because they may only have delayed each other. */
  #checkLatency(startMs: number, bytes: number): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - startMs <= SLOW.aboveMs) {
      this.#slowRounds = 0;
      return;
    }
    if (bytes > SLOW.bytesMax || startMs < this.#slowAtMs) return;
    this.#slowAtMs = nowMs;
    this.#slowRounds++;
    if (this.#slowRounds < SLOW.rounds) return;
    throw bucketUnreachable(`${this.label} needs more than ${SLOW.aboveMs} ms for each read; ${REMEDY}`);
  }

  #within<T>(limitMs: number, read: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.clock.after(limitMs, () => {
        const problem = `${this.label} did not complete a read within ${limitMs} ms`;
        reject(bucketUnreachable(`${problem}; ${REMEDY}`));
      });
      void read.then(resolve, reject).then(cancel);
    });
  }

  /** A prompt refusal ends the outage too: it costs a read no time, and may concern only this object. */
  async #probe(name: string): Promise<void> {
    while (!this.#closed.signal.aborted) {
      const probe = new AbortController();
      const read = this.#within(SLOW.aboveMs, this.bucket.read(name, [{ offset: 0, size: 1 }], probe.signal));
      const isDown = await read.then(() => false, isUnreachable);
      probe.abort();
      if (!isDown) break;
      await sleep(this.clock, PROBE_INTERVAL_MS, this.#closed.signal);
    }
    this.#slowRounds = 0;
    this.#circuit = createCircuit();
  }
}

function createCircuit(): AbortController {
  const circuit = new AbortController();
  setMaxListeners(Infinity, circuit.signal);
  return circuit;
}
