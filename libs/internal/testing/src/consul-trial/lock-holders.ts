/**
 * Contenders for one lock, with skewed clocks, that keep working for a while after losing it. The guarded
 * resource rejects any token below the highest it has seen.
 */
import { Consul, ConsulLocks, type ConsulOptions } from '@ringwatch/consul-client';
import { randomBelow, sleep, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

const CLOCKS_MS = [0, 40, -40];
const HELD_MS_MAX = 60;
const KEY = 'trial/lock';
/** Fraction of holders that lose the lock without noticing. */
const LOST = 0.2;

/** Returns the system clock, shifted by `aheadMs`. */
function clockAhead(aheadMs: number): Clock {
  return { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
}

export class LockHolders {
  violation: string | undefined;
  /** Number of acquisitions. */
  acquired = 0;
  /** Number of accesses by stale holders that the resource rejected. */
  refused = 0;
  readonly #end = new AbortController();
  readonly #tokens = new Set<number>();
  /** The greatest token granted so far. */
  #newest = 0;
  /** The greatest token that the resource has seen. */
  #seen = 0;
  readonly #working: Promise<unknown>;

  /** @param direct connection options that bypass the faulty proxy. */
  constructor(
    url: string,
    private readonly direct: ConsulOptions,
    private readonly random: Random,
  ) {
    const workers = CLOCKS_MS.map(async (aheadMs) => {
      const options = {
        url,
        clock: clockAhead(aheadMs),
        ...(direct.token !== undefined && { token: direct.token }),
      };
      const locks = new ConsulLocks(options);
      while (!this.#end.signal.aborted) await this.#turn(locks).catch(() => sleep(systemClock, HELD_MS_MAX));
      await locks.close();
    });
    this.#working = Promise.all(workers);
  }

  async end(): Promise<void> {
    this.#end.abort();
    await this.#working;
  }

  async #lose(): Promise<void> {
    const consul = new Consul(this.direct);
    const { session } = (await consul.kv.get(KEY).catch(() => undefined)) ?? {};
    await consul.close();
    if (session === undefined) return;
    const headers = { 'x-consul-token': this.direct.token ?? '' };
    const [url] = this.direct.url.split(',');
    await fetch(`${url}/v1/session/destroy/${session}`, { method: 'PUT', headers });
  }

  async #turn(locks: ConsulLocks): Promise<void> {
    const before = this.#newest;
    const { signal } = this.#end;
    const lock = await locks.acquire(KEY, { lockDelayMs: 0, ttlMs: 10_000, signal });
    const { token } = lock;
    this.acquired++;
    if (this.#tokens.has(token)) this.violation ??= `two holders had the token ${token}`;
    if (token <= before) this.violation ??= `the token ${token} was given after ${before}`;
    this.#tokens.add(token);
    this.#newest = Math.max(this.#newest, token);
    // Consul may be down, but the lock must still be released.
    if (this.random.next() < LOST) await this.#lose().catch(() => undefined);
    for (let uses = 0; uses < 3; uses++) {
      if (token < this.#seen) this.refused++;
      this.#seen = Math.max(this.#seen, token);
      await sleep(systemClock, randomBelow(this.random, HELD_MS_MAX / 3));
    }
    await lock.release();
  }
}
