/**
 * A session of Consul, which proves that this process lives: locks belong to one. It is over when its node
 * fails, when it is destroyed, and when Consul has not heard of it for its lifetime.
 *
 * 1. Here it is over no later than at Consul: its lifetime counts from when the last confirmed renewal was
 *    sent.
 * 2. Once over it stays over, and Consul is told as soon as it answers.
 *
 * Tested by consul-session.spec.ts and libs/consul-client/src/lock/locks.suite.ts.
 */
import { sleep, toFault, type Clock } from '@ringwatch/kernel';
import { CLOSED, type ConsulLink } from '../link/consul-link.ts';

/** It is renewed so often within its lifetime. */
const RENEWALS = 4;
const RETRY_MS = 500;
/** Consul may end a session after twice its lifetime. */
const LATEST = 2;

export interface SessionOptions {
  readonly link: ConsulLink;
  readonly clock: Clock;
  /** Shown by Consul's own tools. */
  readonly name: string;
  /** Milliseconds; Consul takes 10 s to a day, and may wait for twice as long. */
  readonly ttlMs: number;
  /** What it held is given to no one else for so long after it was lost, milliseconds. */
  readonly lockDelayMs: number;
}

export class ConsulSession {
  readonly #options: SessionOptions;
  readonly #over = new AbortController();
  #confirmedMs: number;

  private constructor(
    readonly id: string,
    options: SessionOptions,
    sentMs: number,
  ) {
    this.#options = options;
    this.#confirmedMs = sentMs;
    void this.#renew();
    void this.#expire();
  }

  /** @throws {Fault} as `ConsulLink.write`. */
  static async begin(options: SessionOptions): Promise<ConsulSession> {
    const { link, clock, name, ttlMs, lockDelayMs } = options;
    const sentMs = clock.monotonicMs();
    const settings = { name, ttl: `${ttlMs}ms`, lockdelay: `${lockDelayMs}ms`, behavior: 'release' };
    const created = await link.write(({ session }, common) => session.create({ ...settings, ...common }));
    return new ConsulSession((created as { readonly ID: string }).ID, options, sentMs);
  }

  /** Aborts when it is over. */
  get over(): AbortSignal {
    return this.#over.signal;
  }

  /** Ends it; never rejects. A Consul that does not answer is told later. */
  async end(): Promise<void> {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    if (!(await this.#isDestroyed())) void this.#destroyLater();
  }

  /** Tells Consul that it is over. @throws {Fault} as `ConsulLink.write`. */
  async destroy(): Promise<void> {
    await this.#options.link.write(({ session }, common) => session.destroy({ id: this.id, ...common }));
  }

  /** False when it may be there still. */
  async #isDestroyed(): Promise<boolean> {
    try {
      await this.destroy();
      return true;
    } catch (error) {
      const { code, reason } = toFault(error);
      return code !== 'unavailable' || reason === CLOSED;
    }
  }

  async #destroyLater(): Promise<void> {
    const { clock, ttlMs } = this.#options;
    const untilMs = clock.monotonicMs() + LATEST * ttlMs;
    do await sleep(clock, RETRY_MS);
    while (clock.monotonicMs() < untilMs && !(await this.#isDestroyed()));
  }

  async #renew(): Promise<void> {
    const { link, clock, ttlMs } = this.#options;
    const { signal } = this.#over;
    let pauseMs = ttlMs / RENEWALS;
    for (;;) {
      await sleep(clock, pauseMs, signal);
      if (signal.aborted) return;
      const sentMs = clock.monotonicMs();
      try {
        await link.write(({ session }, common) => session.renew({ id: this.id, ...common }), { signal });
        this.#confirmedMs = sentMs;
        pauseMs = ttlMs / RENEWALS;
      } catch (error) {
        if (toFault(error).code === 'not_found') return this.#over.abort();
        pauseMs = RETRY_MS;
      }
    }
  }

  /** Ends it with its lifetime, also while a renewal waits for its answer. */
  async #expire(): Promise<void> {
    const { clock, ttlMs } = this.#options;
    const { signal } = this.#over;
    const leftMs = (): number => Math.max(0, this.#confirmedMs + ttlMs - clock.monotonicMs());
    do await sleep(clock, leftMs(), signal);
    while (!signal.aborted && leftMs() > 0);
    await this.end();
  }
}
