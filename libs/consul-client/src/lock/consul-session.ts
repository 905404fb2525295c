/**
 * A Consul session, which proves that this process is alive and owns its locks. It ends when its node fails,
 * when it is destroyed, or when it is not renewed within its TTL.
 *
 * 1. It expires locally no later than in Consul: the TTL counts from when the last confirmed renewal was
 * sent.
 * 2. An ended session never resumes. It is destroyed in Consul as soon as Consul is reachable.
 *
 * Tested by consul-session.spec.ts and libs/consul-client/src/lock/locks.suite.ts.
 */
import { sleep, toFault, type Clock } from '@ringwatch/kernel';
import { CLOSED, type ConsulLink } from '../link/consul-link.ts';

/** Number of renewals per TTL. */
const RENEWALS = 4;
const RETRY_MS = 500;
/** Consul may take twice the TTL to expire a session. */
const LATEST = 2;

export interface SessionOptions {
  readonly link: ConsulLink;
  readonly clock: Clock;
  /** Shown by Consul's own tools. */
  readonly name: string;
  /** Consul accepts 10 s to one day, and may take twice the TTL to expire the session. */
  readonly ttlMs: number;
  /** After the session is lost, its locks cannot be acquired for this many milliseconds. */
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

  /** Aborts when the session ends. */
  get over(): AbortSignal {
    return this.#over.signal;
  }

  /** Ends the session. Never rejects: if Consul is unreachable, the session is destroyed later. */
  async end(): Promise<void> {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    if (!(await this.#isDestroyed())) void this.#destroyLater();
  }

  /**
   * Destroys the session in Consul.
   * @throws {Fault} like `ConsulLink.write`.
   */
  async destroy(): Promise<void> {
    await this.#options.link.write(({ session }, common) => session.destroy({ id: this.id, ...common }));
  }

  /** Tries to destroy the session. Returns false if it may still exist. */
  async #isDestroyed(): Promise<boolean> {
    try {
      await this.destroy();
      return true;
    } catch (error) {
      const { retryable, reason } = toFault(error);
      return !retryable || reason === CLOSED;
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

  /** Ends the session when its TTL elapses, even while a renewal is in flight. */
  async #expire(): Promise<void> {
    const { clock, ttlMs } = this.#options;
    const { signal } = this.#over;
    const leftMs = (): number => Math.max(0, this.#confirmedMs + ttlMs - clock.monotonicMs());
    do await sleep(clock, leftMs(), signal);
    while (!signal.aborted && leftMs() > 0);
    await this.end();
  }
}
