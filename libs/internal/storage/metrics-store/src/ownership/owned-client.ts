/**
 * A Redis client that sends commands only to a database of its own cluster. It reads the ownership record
 * before the first command of each connection, and whenever the last reading is a second old.
 *
 * Tested by owned-client.contract.spec.ts.
 */
import { Fault, sleep, toFault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { RedisClient, type KeyedCommand, type RedisReply } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';
import type { Claimant } from './owner-record.ts';
import { OwnerStore } from './owner-store.ts';
import { Ownership } from './ownership.ts';

const CLAIM_AGE_MS_MAX = 1_000;
/** A Redis that hangs must not delay the shutdown. */
const RELEASE_MS_MAX = 2_000;

export interface Claim {
  readonly claimant: Claimant;
  /** The database, for messages. */
  readonly name: string;
}

export class OwnedClient extends RedisClient {
  readonly #ownership: Ownership;
  #claiming: Promise<void> | undefined;
  #claimedAtMs = Number.NEGATIVE_INFINITY;
  /** The number of lost connections. The next one may reach another server. */
  #losses = 0;
  #isClosed = false;

  constructor(options: ConstructorParameters<typeof RedisClient>[0], keys: Keyspace, claim: Claim) {
    super(options);
    const store = new OwnerStore((commands) => super.send(commands), keys);
    this.#ownership = new Ownership(store, claim.claimant, claim.name);
    this.onLost(() => {
      this.#losses++;
      this.#claimedAtMs = Number.NEGATIVE_INFINITY;
    });
  }

  /** See `Ownership.refusal`. */
  get refusal(): string | undefined {
    return this.#ownership.refusal;
  }

  override async send(commands: readonly KeyedCommand[]): Promise<readonly RedisReply[]> {
    if (systemClock.monotonicMs() - this.#claimedAtMs > CLAIM_AGE_MS_MAX) {
      try {
        await (this.#claiming ??= this.#claim().finally(() => (this.#claiming = undefined)));
      } catch (error) {
        return commands.map(() => [toFault(error)]);
      }
    }
    return super.send(commands);
  }

  /** Replicas keep serving the owner while their primary is down. */
  override async read(commands: readonly KeyedCommand[]): ReturnType<RedisClient['read']> {
    if (this.#ownership.standing === 'owner') return super.read(commands);
    return { replies: await this.send(commands), stalenessMs: 0 };
  }

  override async close(): Promise<void> {
    this.#isClosed = true;
    this.#claimedAtMs = Number.NEGATIVE_INFINITY;
    const ended = new AbortController();
    // A broker that has not signed out counts as running, which is safe.
    const released = Promise.allSettled([this.#claiming]).then(() => this.#ownership.release());
    await Promise.race([released.catch(() => undefined), sleep(systemClock, RELEASE_MS_MAX, ended.signal)]);
    ended.abort();
    await super.close();
  }

  async #claim(): Promise<void> {
    const losses = this.#losses;
    const startedMs = systemClock.monotonicMs();
    if (!this.#isClosed) await this.#ownership.claim();
    if (this.#isClosed || losses !== this.#losses)
      throw new Fault('unavailable', 'Redis is unavailable: not connected', { reason: 'redis_unavailable' });
    this.#claimedAtMs = startedMs;
  }
}
