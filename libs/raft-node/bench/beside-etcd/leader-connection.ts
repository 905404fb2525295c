/**
 * A connection that follows the leader. After an error it moves to the leader that the error names, or else
 * to the next member. Failed puts are retried, so a put may be applied twice.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { PutError, type OpenPuts, type PutConnection } from './put-connection.ts';

/** Enough attempts to outlast an election. */
const TRIES_MAX = 100;
const RETRY_DELAY_MS = 50;

export class LeaderConnection implements PutConnection {
  readonly #open: OpenPuts;
  readonly #addresses: readonly string[];
  #address: string;
  #connection: PutConnection;
  #closed = false;

  /** @param addresses the addresses of all members. The first address is tried first. */
  constructor(open: OpenPuts, addresses: readonly [string, ...string[]]) {
    this.#open = open;
    this.#addresses = addresses;
    [this.#address] = addresses;
    this.#connection = open(this.#address);
  }

  async put(key: Buffer, value: Buffer): Promise<void> {
    for (let tries = 1; ; tries++) {
      const connection = this.#connection;
      try {
        await connection.put(key, value);
        return;
      } catch (error) {
        if (this.#closed || tries === TRIES_MAX) throw error;
        const leader = error instanceof PutError ? error.leader : undefined;
        if (leader === undefined) await delay(RETRY_DELAY_MS);
        // If several puts fail on the same connection, only the first failure reconnects.
        if (connection === this.#connection) this.#move(leader ?? this.#next());
      }
    }
  }

  close(): void {
    this.#closed = true;
    this.#connection.close();
  }

  #next(): string {
    const at = this.#addresses.indexOf(this.#address);
    return this.#addresses[(at + 1) % this.#addresses.length] ?? this.#address;
  }

  #move(address: string): void {
    if (this.#closed) return;
    this.#connection.close();
    this.#address = address;
    this.#connection = this.#open(address);
  }
}
