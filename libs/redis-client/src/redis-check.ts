/**
 * Asks now and then, on a connection of its own, whether the server would still let us in and run our
 * commands: what is connected stays so when a password or an ACL changes, and would fail only much later.
 */
import { silentLogger, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { checkCommands, type RedisCommand } from './check-commands.ts';
import { createRedis } from './guard-connection.ts';
import { optionsOf, PROBE_OPTIONS, reasonsOf, type RedisConnection } from './open-redis.ts';
import { isCut } from './redis-fault.ts';
import { parseRedisUrl, type RedisAddress } from './redis-url.ts';
import { checkServerInfo, readServerInfo } from './server-info.ts';

const CHECK_EVERY_MS = 5_000;
/** ioredis sends these to find the node of a key, also while its slot is migrated. */
const CLUSTER_COMMANDS: readonly RedisCommand[] = [['cluster', 'slots'], ['asking']];

export interface RedisCheckOptions {
  /** See {@link parseRedisUrl}. */
  readonly url: string;
  /** What the caller sends, and what its scripts call. None of it is run. */
  readonly commands: readonly RedisCommand[];
  readonly clock?: Clock;
  readonly logger?: Logger;
}

/** The periodic check of one server, made when the caller asks for it and the newest is 5 s old. */
export class RedisCheck {
  readonly #address: RedisAddress;
  readonly #commands: readonly RedisCommand[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The newest check; undefined when it failed or was forgotten. */
  #newest: Promise<void> | undefined;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #refusal: string | undefined;

  constructor({ url, commands, clock = systemClock, logger = silentLogger }: RedisCheckOptions) {
    this.#address = parseRedisUrl(url);
    this.#commands = this.#address.mode === 'cluster' ? [...commands, ...CLUSTER_COMMANDS] : commands;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Why a new connection would not serve, in the server's own words; undefined when the last one did. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /**
   * Begins a check when it is time, for a caller that goes on meanwhile and shows {@link refusal}: a store of
   * which a part still works.
   */
  refresh(): void {
    if (this.#isDue()) this.#begin().catch(() => undefined); // The refusal tells.
  }

  /**
   * Resolves when the newest check passed, for a caller that must not write before. One that failed or was
   * forgotten is made again at once. @throws why the server would not serve.
   */
  async pass(): Promise<void> {
    await (this.#newest === undefined || this.#isDue() ? this.#begin() : this.#newest);
  }

  /** The connection was closed: another server may answer next time. */
  forget(): void {
    this.#newest = undefined;
  }

  #isDue(): boolean {
    return this.#clock.monotonicMs() - this.#askedAtMs >= CHECK_EVERY_MS;
  }

  #begin(): Promise<void> {
    this.#askedAtMs = this.#clock.monotonicMs();
    // A connection that was cut, by CLIENT KILL for one, says nothing of the next one.
    const answer = this.#ask().catch((error: unknown) =>
      isCut(error) ? this.#ask() : Promise.reject(error),
    );
    const check = answer.then(
      () => this.#take(undefined),
      (error: unknown) => {
        if (this.#newest === check) this.#newest = undefined;
        this.#take(toFault(error).detail);
        throw error;
      },
    );
    this.#newest = check;
    return check;
  }

  #take(refusal: string | undefined): void {
    if (refusal !== undefined && refusal !== this.#refusal) {
      this.#logger.warn({ detail: refusal }, 'redis refuses new connections');
    }
    this.#refusal = refusal;
  }

  async #ask(): Promise<void> {
    const { redis, reasonOf } = await this.#connect();
    try {
      checkServerInfo(await readServerInfo(redis), this.#address.mode === 'cluster');
      await checkCommands(redis, this.#commands);
    } catch (error) {
      throw reasonOf(error);
    } finally {
      redis.disconnect();
    }
  }

  /** To the server, to the primary, or to the first node of the cluster that lets us in. */
  async #connect(): Promise<RedisConnection> {
    const { mode, nodes } = this.#address;
    const login = optionsOf(this.#address, PROBE_OPTIONS);
    const candidates = mode === 'cluster' ? nodes.map((node) => ({ ...login, ...node })) : [login];
    let reason: unknown;
    for (const candidate of candidates) {
      const redis = createRedis({ ...candidate, ...PROBE_OPTIONS });
      const reasonOf = reasonsOf(redis, silentLogger);
      try {
        await redis.connect();
        return { redis, reasonOf };
      } catch (error) {
        redis.disconnect();
        reason = reasonOf(error);
      }
    }
    throw reason;
  }
}
