/** Writes numbered data to brokers, and checks it with queries through gateways. */
import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../until.ts';
import { CHECKED_QUERIES } from './numbered-queries.ts';
import type { NumberedWrites } from './numbered-writes.ts';

/** These rounds span the second that the queries need. */
const FIRST_ROUNDS = 5;
const QUERIES = Object.entries(CHECKED_QUERIES);
const QUERY_PAUSE_MS = 50;
/** {@link GatewayLoad.served} waits for this many results of each query through each gateway. */
const RESULTS_MIN = 5;
const FAULTS_MAX = 10;
const FAULT_LENGTH_MAX = 1_000;

/** Sends the queries through one gateway, one after another. */
interface Reader {
  readonly name: string;
  readonly url: string;
  /** The number of correct results. */
  results: number;
}

export class GatewayLoad {
  /** The slowest query so far. */
  slowest = { description: 'none', latencyMs: 0 };
  readonly #writes: NumberedWrites;
  readonly #readers: Reader[];
  readonly #running: Promise<void>[] = [];
  /** The first failures. */
  readonly #faults: string[] = [];
  #isStopped = false;

  /** @param gateways the URL of each gateway, by its name. */
  constructor(writes: NumberedWrites, gateways: Readonly<Record<string, string>>) {
    this.#writes = writes;
    this.#readers = Object.entries(gateways).map(([name, url]) => ({ name, url, results: 0 }));
  }

  async start(): Promise<void> {
    for (let i = 0; i < FIRST_ROUNDS; i++) await this.#writes.writeRound();
    this.#running.push(this.#write());
    for (const reader of this.#readers) this.#running.push(this.#read(reader));
  }

  /**
   * Waits until a new round is acknowledged, and every gateway has then served every query several times.
   * @returns the number of those results, by gateway.
   * @throws if any request has failed so far.
   */
  async served(): Promise<Record<string, number>> {
    const readers = this.#readers;
    const rounds = this.#writes.timesMs.length;
    await this.#until('an acknowledged write', () => this.#writes.timesMs.length > rounds);
    // The next result may be that of a query which is already in flight.
    const earlier = new Map(readers.map((reader) => [reader, reader.results + 1]));
    const newResultsOf = (reader: Reader): number => reader.results - (earlier.get(reader) as number);
    const hasServed = (reader: Reader): boolean => newResultsOf(reader) >= RESULTS_MIN * QUERIES.length;
    await this.#until('query results', () => readers.every(hasServed));
    return Object.fromEntries(readers.map((reader) => [reader.name, newResultsOf(reader)]));
  }

  /** Lets the requests in flight end, and starts no more. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Stops the load.
   * @returns the number of queries.
   * @throws if any request has failed.
   */
  async undisturbed(): Promise<number> {
    this.stop();
    await Promise.all(this.#running);
    this.#throwFaults();
    return this.#readers.reduce((sum, { results }) => sum + results, 0);
  }

  async #write(): Promise<void> {
    try {
      while (!this.#isStopped) await this.#writes.writeRound();
    } catch (error) {
      this.#recordFault('write', error);
    }
  }

  async #read(reader: Reader): Promise<void> {
    while (!this.#isStopped) {
      for (const [name, query] of QUERIES) {
        const description = `${name} through the ${reader.name}`;
        const startMs = performance.now();
        try {
          await query(reader.url, [...this.#writes.timesMs]);
          reader.results++;
        } catch (error) {
          this.#recordFault(description, error);
        }
        const latencyMs = Math.round(performance.now() - startMs);
        if (latencyMs > this.slowest.latencyMs) this.slowest = { description, latencyMs };
        await delay(QUERY_PAUSE_MS);
      }
    }
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await until(what, () => this.#faults.length > 0 || holds());
    this.#throwFaults();
  }

  #recordFault(operation: string, error: unknown): void {
    const line = `${new Date().toISOString()} ${operation}: ${String(error)}`;
    if (this.#faults.length < FAULTS_MAX) this.#faults.push(line.slice(0, FAULT_LENGTH_MAX));
  }

  #throwFaults(): void {
    if (this.#faults.length > 0) throw new Error(this.#faults.join('\n'));
  }
}
