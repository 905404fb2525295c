/**
 * Distributed locks with fencing tokens.
 *
 * 1. Consul grants a lock to one holder at a time. A holder may notice a loss late, so the guarded resource
 *    must reject any token below the highest it has seen.
 * 2. Each holder's token exceeds all earlier tokens. Tokens are timestamps, so this also holds after the key
 *    is deleted or Consul is restored, provided that clock skew is less than the time between two holders.
 * 3. `lost` aborts within `ttlMs / 4` after the session ends or the key changes owner, and at most `ttlMs`
 *    after the last contact with Consul.
 * 4. The key remains after a release, and stores the last token.
 * 5. A restored Consul may list a past holder. If that is an ended session of this client, the client
 *    destroys it instead of waiting.
 *
 * Tested by consul-locks.spec.ts and libs/consul-client/src/lock/locks.suite.ts.
 */
import { checkIntegers, Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { LRUCache } from 'lru-cache';
import { CLOSED, closedFault, linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { ConsulSession } from './consul-session.ts';

const TTL_MS = 15_000;
const TTL_MS_MIN = 10_000;
const TTL_MS_MAX = 86_400_000;
const LOCK_DELAY_MS_MAX = 60_000;
const WAIT_MS = 10_000;
/** Number of times per `ttlMs` that a holder polls the lock's key. */
const POLLS_PER_TTL = 4;
/** Approximate delay between failed attempts. */
const RETRY_MS = 500;
/** Maximum number of ended sessions to remember. */
const ENDED_MAX = 1_000;

export interface LockOptions {
  /**
   * Session TTL in milliseconds, from 10 s to one day. A holder that does not renew in time loses the lock;
   * Consul may take twice the TTL to reassign it. Default 15,000.
   */
  readonly ttlMs?: number;
  /**
   * Delay in milliseconds before a lost (not released) lock can be acquired again, which gives the old holder
   * time to notice. At most one minute. Default 1,000.
   */
  readonly lockDelayMs?: number;
  /** Cancels the wait for the lock. */
  readonly signal?: AbortSignal;
}

export interface HeldLock {
  /** The fencing token, greater than that of every earlier holder. */
  readonly token: number;
  /** Aborts when the lock is lost, or was released. */
  readonly lost: AbortSignal;
  /** Releases the lock without a lock delay. Never rejects. */
  release(): Promise<void>;
}

/** The KV entry of a lock, as Consul returns it. */
interface LockItem {
  readonly Value: string | null;
  readonly ModifyIndex: number;
  readonly Session?: string;
}

export class ConsulLocks {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #clock: Clock;
  /** Live sessions, each with a function that releases its lock and ends it. */
  readonly #sessions = new Map<ConsulSession, () => Promise<void>>();
  /** The most recently ended sessions, by ID. */
  readonly #ended = new LRUCache<string, ConsulSession>({ max: ENDED_MAX });
  readonly #end = new AbortController();

  /** @throws {Fault} `invalid_argument` for an invalid URL or timeout. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
    this.#clock = this.#link.clock;
  }

  /**
   * Waits without a time limit until the lock is acquired, even while Consul is unreachable or overloaded.
   * @throws {Fault} `cancelled`, `invalid_argument`, `permission_denied`, `failed_precondition` if the key's
   * value is not a token, `unavailable` after {@link close}.
   */
  async acquire(key: string, options: LockOptions = {}): Promise<HeldLock> {
    checkIntegers(options, {
      ttlMs: { min: TTL_MS_MIN, max: TTL_MS_MAX },
      lockDelayMs: { max: LOCK_DELAY_MS_MAX },
    });
    const { ttlMs = TTL_MS, lockDelayMs = 1_000 } = options;
    const signal = AbortSignal.any([this.#end.signal, ...(options.signal ? [options.signal] : [])]);
    const about = { link: this.#link, clock: this.#clock, name: key, ttlMs, lockDelayMs };
    for (;;) {
      const session = await this.#retry(() => ConsulSession.begin(about), signal);
      this.#sessions.set(session, () => session.end());
      session.over.addEventListener('abort', () => this.#forget(session), { once: true });
      try {
        const token = await this.#take(key, session, signal);
        if (token !== undefined) return this.#hold(key, session, token, ttlMs);
      } catch (error) {
        await session.end();
        throw error;
      }
    }
  }

  /** Releases all locks, cancels pending acquisitions and closes the connections. */
  async close(): Promise<void> {
    // Abort first, or a pending acquisition would get a lock that is released here.
    this.#end.abort();
    await Promise.all(Array.from(this.#sessions.values(), (release) => release()));
    this.#close();
  }

  #forget(session: ConsulSession): void {
    this.#sessions.delete(session);
    this.#ended.set(session.id, session);
  }

  /** Returns the token once the session holds the lock, or undefined if the session ends first. */
  async #take(key: string, session: ConsulSession, signal: AbortSignal): Promise<number | undefined> {
    let index: number | undefined;
    /** The key's modify index at the last rejected attempt. */
    let refusedAt: number | undefined;
    while (!session.over.aborted) {
      const { item, index: now } = await this.#retry(
        // After a failure, Consul may have been restored to a state before `index`.
        (isAgain) => this.#read(key, isAgain ? undefined : index, signal),
        signal,
      );
      // An attempt whose response was lost may have succeeded.
      if (item?.Session === session.id) return tokenOf(item);
      const ended = this.#ended.get(item?.Session ?? '');
      if (ended !== undefined) await this.#retry(() => ended.destroy(), signal);
      index = item?.Session === undefined ? undefined : now;
      if (index !== undefined) continue;
      const modifyIndex = item?.ModifyIndex ?? 0;
      // The key is unchanged, so no other client won: a lock delay is in effect.
      if (modifyIndex === refusedAt) await sleep(this.#clock, RETRY_MS, signal);
      refusedAt = modifyIndex;
      const token = Math.max(tokenOf(item) + 1, this.#clock.nowMs());
      if (!Number.isSafeInteger(token)) throw notALockFault(key);
      const isTaken = await this.#retry(() => this.#lock(key, session, item, token), signal);
      if (isTaken) return token;
    }
    return undefined;
  }

  /** Returns false if the key has changed since `item` or a lock delay is in effect. */
  async #lock(
    key: string,
    session: ConsulSession,
    item: LockItem | undefined,
    token: number,
  ): Promise<boolean> {
    const unchanged =
      item === undefined
        ? { Verb: 'check-not-exists', Key: key }
        : { Verb: 'check-index', Key: key, Index: item.ModifyIndex };
    const lock = { Verb: 'lock', Key: key, Session: session.id, Value: valueOf(token) };
    const steps = [{ KV: unchanged }, { KV: lock }];
    try {
      await this.#link.write(({ transaction }, common) => transaction.create(steps, common));
      return true;
    } catch (error) {
      const { reason, detail } = toFault(error);
      if (reason !== 'consul_conflict') throw error;
      if (detail.includes('invalid session')) await session.end();
      return false;
    }
  }

  async #read(
    key: string,
    index: number | undefined,
    signal: AbortSignal | undefined,
  ): Promise<{ readonly item: LockItem | undefined; readonly index: number }> {
    const read = await this.#link.read(({ kv }, common) => kv.get({ key, ...common }), {
      signal,
      index,
      waitMs: WAIT_MS,
    });
    return { item: read.body as LockItem | undefined, index: read.index };
  }

  #hold(key: string, session: ConsulSession, token: number, ttlMs: number): HeldLock {
    void this.#watch(key, session, ttlMs / POLLS_PER_TTL);
    const released = new AbortController();
    const release = async (): Promise<void> => {
      // Notify the holder before another client can acquire the lock.
      released.abort();
      const unlock = [{ KV: { Verb: 'unlock', Key: key, Session: session.id, Value: valueOf(token) } }];
      // Unlock explicitly to avoid the lock delay. If that fails, ending the session frees the lock.
      await this.#link
        .write(({ transaction }, common) => transaction.create(unlock, common))
        .catch(() => undefined);
      await session.end();
    };
    if (!session.over.aborted) this.#sessions.set(session, release);
    return { token, lost: AbortSignal.any([session.over, released.signal]), release };
  }

  /** Ends the session when the key is deleted or held by another session. */
  async #watch(key: string, session: ConsulSession, everyMs: number): Promise<void> {
    for (;;) {
      await sleep(this.#clock, everyMs, session.over);
      if (session.over.aborted) return;
      const found = await this.#read(key, undefined, session.over).catch(() => undefined);
      if (found !== undefined && found.item?.Session !== session.id) return session.end();
    }
  }

  /** Retries `work` while Consul is unavailable or overloaded. */
  async #retry<T>(work: (isAgain: boolean) => Promise<T>, signal: AbortSignal): Promise<T> {
    for (let isAgain = false; ; isAgain = true) {
      if (this.#end.signal.aborted) throw closedFault();
      if (signal.aborted) throw new Fault('cancelled', 'the wait for a lock was cancelled');
      try {
        return await work(isAgain);
      } catch (error) {
        const { retryable, reason } = toFault(error);
        if (signal.aborted) continue;
        if (!retryable || reason === CLOSED) throw error;
        await sleep(this.#clock, RETRY_MS, signal);
      }
    }
  }
}

function valueOf(token: number): string {
  return Buffer.from(String(token)).toString('base64');
}

/** Returns NaN or an unsafe integer if the key does not belong to a lock. */
function tokenOf(item: LockItem | undefined): number {
  return Number(item?.Value ?? 0);
}

function notALockFault(key: string): Fault {
  const detail = `cannot lock the key ${key}: its value is not a fencing token; use another key`;
  return new Fault('failed_precondition', detail, { reason: 'lock_key_taken' });
}
