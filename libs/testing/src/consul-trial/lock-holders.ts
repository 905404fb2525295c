/**
 * Holders of one lock, with clocks that differ, who go on for a while after they have lost it. What the lock
 * guards refuses a token that is lower than another one it has seen.
 */
import { Consul, ConsulLocks, type ConsulOptions } from '@ringwatch/consul-client';
import { randomBelow, sleep, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';

const CLOCKS_MS = [0, 40, -40];
const HELD_MS_MAX = 60;
const KEY = 'trial/lock';
/** Part of the holders that lose the lock, and do not know yet. */
const LOST = 0.2;

/** The machine's clock, ahead by so much. */
function clockAhead(aheadMs: number): Clock {
  return { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
}

export class LockHolders {
  violation: string | undefined;
  /** How often the lock was given. */
  acquired = 0;
  /** Uses of the resource by one that had lost the lock, which it refused. */
  refused = 0;
  readonly #end = new AbortController();
  readonly #tokens = new Set<number>();
  /** The greatest token of those that were given until now. */
  #newest = 0;
  /** The greatest that the resource has seen. */
  #seen = 0;
  readonly #working: Promise<unknown>;

  /** @param direct the way to Consul on which nothing happens. */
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
    // Consul may be down just now; the lock has to be released all the same.
    if (this.random.next() < LOST) await this.#lose().catch(() => undefined);
    for (let uses = 0; uses < 3; uses++) {
      if (token < this.#seen) this.refused++;
      this.#seen = Math.max(this.#seen, token);
      await sleep(systemClock, randomBelow(this.random, HELD_MS_MAX / 3));
    }
    await lock.release();
  }
}
