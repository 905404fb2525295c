/**
 * A deadline and a circuit breaker for the reads of one remote bucket. After a read that is late or reaches
 * no server, all reads fail at once, until a probe in the background gets a response in time.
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

export class ReadBreaker {
  readonly #reads = new Semaphore(READS_MAX);
  readonly #closed = new AbortController();
  /** Aborted with the fault while the breaker is open, which also ends the requests in flight. */
  #circuit = createCircuit();

  constructor(
    private readonly bucket: Bucket,
    private readonly label: string,
    private readonly clock: Clock,
  ) {}

  /** @param signal ends only the wait for a turn. */
  read(name: string, ranges: readonly ByteRange[], signal?: AbortSignal): Promise<Uint8Array[]> {
    return this.#reads.run(async () => {
      const circuit = this.#circuit;
      circuit.signal.throwIfAborted();
      try {
        return await this.#readInTime(name, ranges, circuit.signal);
      } catch (error) {
        if (isUnreachable(error) && !circuit.signal.aborted) {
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

  #readInTime(name: string, ranges: readonly ByteRange[], signal: AbortSignal): Promise<Uint8Array[]> {
    const bytes = ranges.reduce((sum, { size }) => sum + size, 0);
    const limitMs = READ_DEADLINE_MS + 1_000 * Math.floor(bytes / BYTES_PER_SECOND);
    return new Promise((resolve, reject) => {
      const cancel = this.clock.after(limitMs, () => {
        const problem = `${this.label} did not complete a read within ${limitMs} ms`;
        reject(bucketUnreachable(`${problem}; check its server and the network`));
      });
      void this.bucket.read(name, ranges, signal).then(resolve, reject).then(cancel);
    });
  }

  /** A prompt refusal ends the outage too: it costs a read no time, and may concern only this object. */
  async #probe(name: string): Promise<void> {
    while (!this.#closed.signal.aborted) {
      const probe = new AbortController();
      const read = this.#readInTime(name, [{ offset: 0, size: 1 }], probe.signal);
      const isDown = await read.then(() => false, isUnreachable);
      probe.abort();
      if (!isDown) break;
      await sleep(this.clock, PROBE_INTERVAL_MS, this.#closed.signal);
    }
    this.#circuit = createCircuit();
  }
}

function createCircuit(): AbortController {
  const circuit = new AbortController();
  setMaxListeners(Infinity, circuit.signal);
  return circuit;
}
