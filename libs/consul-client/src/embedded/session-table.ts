/**
 * The sessions of the embedded Consul, and the lock delays of keys whose session was lost. It has no timers:
 * the owner expires items.
 */
import { BoundedMap } from './bounded-map.ts';

export interface Session {
  readonly id: string;
  readonly name: string;
  /** The session expires after this many milliseconds without a renewal. Unset means never. */
  readonly ttlMs?: number;
  /** The TTL as the client sent it, such as `15s`. */
  readonly ttl: string;
  /** After the session ends, its keys cannot be locked for this many milliseconds. */
  readonly lockDelayMs: number;
  /** Whether the session's keys are released or deleted when it ends. */
  readonly behavior: 'release' | 'delete';
  readonly createIndex: number;
}

/** A key that cannot be locked, and the delay in milliseconds. */
export type LockDelay = readonly [key: string, delayMs: number];

export class SessionTable {
  #index: number;
  readonly #sessions: BoundedMap<Session>;
  /** By key. */
  readonly #delays: BoundedMap<LockDelay>;

  private constructor(index: number, sessions: BoundedMap<Session>, delays: BoundedMap<LockDelay>) {
    this.#index = index;
    this.#sessions = sessions;
    this.#delays = delays;
  }

  static of(index = 1, sessions: Iterable<Session> = [], delays: Iterable<LockDelay> = []): SessionTable {
    const table = new SessionTable(index, new BoundedMap('sessions'), new BoundedMap('lock delays'));
    for (const session of sessions) table.#sessions.set(session.id, session);
    for (const delay of delays) table.#delays.set(delay[0], delay);
    return table;
  }

  /** Index of the last change. */
  get index(): number {
    return this.#index;
  }

  get all(): readonly Session[] {
    return this.#sessions.values;
  }

  /** The active lock delays. */
  get delays(): readonly LockDelay[] {
    return this.#delays.values;
  }

  clone(): SessionTable {
    const sessions = new BoundedMap('sessions', this.#sessions);
    return new SessionTable(this.#index, sessions, new BoundedMap('lock delays', this.#delays));
  }

  get(id: string): Session | undefined {
    return this.#sessions.get(id);
  }

  isDelayed(key: string): boolean {
    return this.#delays.get(key) !== undefined;
  }

  add(session: Omit<Session, 'createIndex'>): void {
    this.#sessions.set(session.id, { ...session, createIndex: this.#index + 1 });
    this.#index++;
  }

  /** @param keys the keys that the session held. */
  end({ id, lockDelayMs }: Session, keys: readonly string[]): void {
    this.#index++;
    this.#sessions.delete(id);
    if (lockDelayMs > 0) for (const key of keys) this.#delays.set(key, [key, lockDelayMs]);
  }

  endDelay(key: string): void {
    if (this.#delays.delete(key)) this.#index++;
  }
}
