/**
 * Locks in Consul, with fencing tokens.
 *
 * 1. Consul gives a lock to one holder at a time. A holder may notice late that it has lost it, so what the
 *    lock guards compares tokens, and refuses one that is lower than another it has seen.
 * 2. Each holder's token is greater than all before. It is a time: so that holds too when the key was
 *    deleted, or Consul restored from an older copy, as long as the holders' clocks differ by less than lay
 *    between.
 * 3. `lost` aborts within a quarter of `ttlMs` when the session is gone or the key another's, and no later
 *    than `ttlMs` after Consul was heard of last.
 * 4. The key stays when the lock is free: it remembers the last token.
 * 5. Consul restored from an older copy may have the lock with a holder of then: one of this client's that is
 *    over is not waited for.
 *
 * Tested by consul-locks.spec.ts and libs/consul-client/src/lock/locks.suite.ts.
 */
import { checkIntegers, Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { CLOSED, closedFault, linkOf, type ConsulLink, type LinkOptions } from '../link/consul-link.ts';
import { ConsulSession } from './consul-session.ts';

const TTL_MS = 15_000;
const TTL_MS_MIN = 10_000;
const TTL_MS_MAX = 86_400_000;
const LOCK_DELAY_MS_MAX = 60_000;
const WAIT_MS = 10_000;
/** The key of a lock that is held is looked at so often within its `ttlMs`. */
const LOOKS = 4;
/** Between two attempts that fail, about. */
const RETRY_MS = 500;
/** As many sessions that are over are remembered. */
const ENDED_MAX = 1_000;

export interface LockOptions {
  /**
   * A holder that Consul does not hear of for so long has lost the lock, milliseconds, 10 s to a day; Consul
   * may wait for twice as long before it gives it away. Default 15,000.
   */
  readonly ttlMs?: number;
  /**
   * A lock that was lost, and not released, is given away after so long: time for a holder that does not know
   * yet. Milliseconds, at most a minute. Default 1,000.
   */
  readonly lockDelayMs?: number;
  /** Ends the wait. */
  readonly signal?: AbortSignal;
}

export interface HeldLock {
  /** Greater than that of every holder before. */
  readonly token: number;
  /** Aborts when the lock is lost, or was released. */
  readonly lost: AbortSignal;
  /** Gives it to the next one at once. Never rejects. */
  release(): Promise<void>;
}

/** The key of a lock, as Consul has it. */
interface LockItem {
  readonly Value: string | null;
  readonly ModifyIndex: number;
  readonly Session?: string;
}

export class ConsulLocks {
  readonly #link: ConsulLink;
  readonly #close: () => void;
  readonly #clock: Clock;
  /** Those that live, each with what gives back what it holds, and ends it. */
  readonly #sessions = new Map<ConsulSession, () => Promise<void>>();
  /** Those that are over, by their ids, the latest last. */
  readonly #ended = new Map<string, ConsulSession>();
  readonly #end = new AbortController();

  /** @throws {Fault} as `ConsulLink`. */
  constructor(options: LinkOptions) {
    [this.#link, this.#close] = linkOf(options);
    this.#clock = this.#link.clock;
  }

  /**
   * Waits until the lock is this caller's, however long, also while Consul does not answer.
   * @throws {Fault} `cancelled` by the signal, `invalid_argument`, `permission_denied`, `failed_precondition`
   *   when the key has something else than a token, `unavailable` after {@link close}.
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
      const session = await this.#persist(() => ConsulSession.begin(about), signal);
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

  /** Gives all locks back, and ends all connections and waits. */
  async close(): Promise<void> {
    // Else one that waits would take what is given back here.
    this.#end.abort();
    await Promise.all(Array.from(this.#sessions.values(), (release) => release()));
    this.#close();
  }

  #forget(session: ConsulSession): void {
    this.#sessions.delete(session);
    this.#ended.set(session.id, session);
    const [oldest] = this.#ended.keys();
    if (oldest !== undefined && this.#ended.size > ENDED_MAX) this.#ended.delete(oldest);
  }

  /** The token once the lock is the session's; undefined when that is over before. */
  async #take(key: string, session: ConsulSession, signal: AbortSignal): Promise<number | undefined> {
    let index: number | undefined;
    /** As the key was when the lock was refused. */
    let refusedAt: number | undefined;
    while (!session.over.aborted) {
      const { item, index: now } = await this.#persist(
        // After a failure it may be an older copy of Consul, which has not come as far as `index`.
        (isAgain) => this.#read(key, isAgain ? undefined : index, signal),
        signal,
      );
      // An attempt whose answer was lost may have been taken.
      if (item?.Session === session.id) return tokenOf(item);
      const ended = this.#ended.get(item?.Session ?? '');
      if (ended !== undefined) await this.#persist(() => ended.destroy(), signal);
      index = item?.Session === undefined ? undefined : now;
      if (index !== undefined) continue;
      const modifyIndex = item?.ModifyIndex ?? 0;
      // Another one was not faster: Consul keeps the lock back, for a holder was lost just now.
      if (modifyIndex === refusedAt) await sleep(this.#clock, RETRY_MS, signal);
      refusedAt = modifyIndex;
      const token = Math.max(tokenOf(item) + 1, this.#clock.nowMs());
      if (!Number.isSafeInteger(token)) throw notOurs(key);
      const isTaken = await this.#persist(() => this.#lock(key, session, item, token), signal);
      if (isTaken) return token;
    }
    return undefined;
  }

  /** False when the key has changed since `item`, or Consul keeps the lock back. */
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
    void this.#watch(key, session, ttlMs / LOOKS);
    const released = new AbortController();
    const release = async (): Promise<void> => {
      // Before another one can have it.
      released.abort();
      const unlock = [{ KV: { Verb: 'unlock', Key: key, Session: session.id, Value: valueOf(token) } }];
      // Else it would be kept back for the delay; without an answer the session's end will do.
      await this.#link
        .write(({ transaction }, common) => transaction.create(unlock, common))
        .catch(() => undefined);
      await session.end();
    };
    if (!session.over.aborted) this.#sessions.set(session, release);
    return { token, lost: AbortSignal.any([session.over, released.signal]), release };
  }

  /** Ends the session when the key is another's, or gone. */
  async #watch(key: string, session: ConsulSession, everyMs: number): Promise<void> {
    for (;;) {
      await sleep(this.#clock, everyMs, session.over);
      if (session.over.aborted) return;
      const found = await this.#read(key, undefined, session.over).catch(() => undefined);
      if (found !== undefined && found.item?.Session !== session.id) return session.end();
    }
  }

  /** Tries again what failed because Consul did not answer. */
  async #persist<T>(work: (isAgain: boolean) => Promise<T>, signal: AbortSignal): Promise<T> {
    for (let isAgain = false; ; isAgain = true) {
      if (this.#end.signal.aborted) throw closedFault();
      if (signal.aborted) throw new Fault('cancelled', 'the wait for a lock was cancelled');
      try {
        return await work(isAgain);
      } catch (error) {
        const { code, reason } = toFault(error);
        if (signal.aborted) continue;
        if (code !== 'unavailable' || reason === CLOSED) throw error;
        await sleep(this.#clock, RETRY_MS, signal);
      }
    }
  }
}

function valueOf(token: number): string {
  return Buffer.from(String(token)).toString('base64');
}

/** Not a number, or none that can grow, where the key is not a lock's. */
function tokenOf(item: LockItem | undefined): number {
  return Number(item?.Value ?? 0);
}

function notOurs(key: string): Fault {
  const detail = `the key ${key} has something else than the token of a lock`;
  return new Fault('failed_precondition', detail, { reason: 'lock_key_taken' });
}
