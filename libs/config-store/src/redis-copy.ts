/**
 * The copy in Redis, standalone or behind Sentinel: one hash of canonical JSON per family, which any tool can
 * read.
 *
 * 1. Every change goes through the fenced script. A family is read in one MULTI, so its values and versions
 * are consistent.
 * 2. Redis Cluster is rejected, because the script spans several keys of a family and publishes.
 * 3. Redis errors become coded faults. A transient error is `unavailable`, with the server's message.
 * 4. {@link RedisCheck} runs before the first command of each connection and every 5 s afterwards. Existing
 * connections survive a password or ACL change, so the failure would otherwise appear much later.
 */
import { silentLogger, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  COMMAND_OPTIONS,
  openRedis,
  RedisCheck,
  redisFault,
  type Redis,
  type RedisCommand,
  type RedisConnection,
} from '@ringwatch/redis-client';
import {
  decodeName,
  encodeName,
  FENCE_CONFIG,
  fenceConfigCall,
  PURGE_TOMBSTONE,
  purgeTombstoneCall,
  Keyspace,
  readFenceConfig,
  type ConfigMessage,
  type FenceOutcome,
} from '@ringwatch/redis-keyspace';
import { hashOf } from './canonical-json.ts';
import type { ConfigDocument } from './document.ts';
import type { CopyListener, ConfigCopy, CopyState } from './config-copy.ts';
import { isQueryFamily, type Family } from './families.ts';
import { subscribeChannel } from './subscribe-channel.ts';
import { NO_VERSION, parseVersion } from './version.ts';

const FIRST_ATTEMPT_MS = 1_500;

export interface RedisCopyOptions {
  /** For example `redis://127.0.0.1:6379`. */
  readonly url: string;
  /** Deployment prefix of all keys. Default none. */
  readonly prefix?: string;
  readonly logger?: Logger;
  readonly clock?: Clock;
}

/** All documents in a Redis. `close` ends its connections. */
export class RedisCopy implements ConfigCopy {
  readonly #keys: Keyspace;
  readonly #connection: Required<Omit<RedisCopyOptions, 'prefix'>>;
  readonly #commands: Redis;
  readonly #reasonOf: RedisConnection['reasonOf'];
  readonly #check: RedisCheck;
  readonly #firstAttempt: Promise<void>;
  readonly #unsubscribes = new Set<() => void>();

  constructor({ url, prefix, logger = silentLogger, clock = systemClock }: RedisCopyOptions) {
    this.#keys = new Keyspace(prefix === undefined ? {} : { prefix });
    this.#connection = { url, clock, logger };
    const { redis, reasonOf } = openRedis(url, COMMAND_OPTIONS, logger);
    this.#commands = redis;
    this.#reasonOf = reasonOf;
    this.#check = new RedisCheck({ url, commands: commandsOf(this.#keys), clock, logger });
    this.#commands.on('close', () => this.#check.forget());
    this.#firstAttempt = new Promise((resolve) => {
      const cancel = clock.after(FIRST_ATTEMPT_MS, resolve);
      const onSettled = (): void => {
        cancel();
        resolve();
      };
      for (const event of ['ready', 'close', 'end', 'error']) redis.once(event, onSettled);
    });
  }

  async apply(document: ConfigDocument): Promise<FenceOutcome> {
    const { family, key, version, text, hash, atMs } = document;
    const change = { family, key, version, hash, atMs, ...(text === undefined ? {} : { value: text }) };
    // Revisions start at the current time, so that an emptied Redis does not repeat earlier ones.
    const numbered = isQueryFamily(family) && { firstRevision: Math.floor(this.#connection.clock.nowMs()) };
    const { keys, args } = fenceConfigCall(this.#keys, { ...change, ...numbered });
    return this.#ask(async (redis) =>
      readFenceConfig(await redis.eval(FENCE_CONFIG.lua, keys.length, ...keys, ...args)),
    );
  }

  async read(family: Family): Promise<readonly ConfigDocument[]> {
    const replies = await this.#ask((redis) =>
      redis
        .multi()
        .hgetall(this.#keys.config(family))
        .hgetall(this.#keys.configVersions(family))
        .hgetall(this.#keys.configTombstones(family))
        .exec(),
    );
    const [values, versions, tombstones] = resultsOf(replies) as Readonly<Record<string, string>>[];
    const fields = new Set([values, versions, tombstones].flatMap((hash) => Object.keys(hash ?? {})));
    const hashes = [values, versions, tombstones].map((hash) => new Map(Object.entries(hash ?? {})));
    return [...fields].map((field) =>
      documentOf(
        family,
        field,
        hashes.map((hash) => hash.get(field)),
      ),
    );
  }

  async readDocuments(family: Family, keys: readonly string[]): Promise<readonly ConfigDocument[]> {
    const hashes = [
      this.#keys.config(family),
      this.#keys.configVersions(family),
      this.#keys.configTombstones(family),
    ];
    const fields = keys.map(encodeName);
    const commands = fields.flatMap((field) => hashes.map((hash) => ['hget', hash, field]));
    const results = resultsOf(await this.#ask((redis) => redis.multi(commands).exec())) as (string | null)[];
    return fields.flatMap((field, at) => {
      const parts = results
        .slice(at * hashes.length, (at + 1) * hashes.length)
        .map((part) => part ?? undefined);
      return parts.every((part) => part === undefined) ? [] : [documentOf(family, field, parts)];
    });
  }

  /** Waits for the first connection attempt, so that a starting reader learns the mode. */
  async readState(): Promise<CopyState> {
    await this.#firstAttempt;
    const { confirmation, ...revisions } = await this.#ask((redis) =>
      redis.hgetall(this.#keys.configState()),
    );
    const numbers = Object.entries(revisions).map(([family, text]) => [family, Number(text) || 0] as const);
    return { confirmation, revisions: Object.fromEntries(numbers) };
  }

  async confirm(confirmation: string): Promise<void> {
    await this.#ask((redis) => redis.hset(this.#keys.configState(), 'confirmation', confirmation));
  }

  async forget({ family, key, version }: ConfigDocument): Promise<void> {
    const { keys, args } = purgeTombstoneCall(this.#keys, family, key, version);
    await this.#ask((redis) => redis.eval(PURGE_TOMBSTONE.lua, keys.length, ...keys, ...args));
  }

  subscribe({ onMessage, onSubscribed, onDisconnected }: CopyListener): () => void {
    const unsubscribe = subscribeChannel({
      ...this.#connection,
      channel: this.#keys.configChannel(),
      onSubscribed,
      onDisconnected,
      onMessage: (text) => {
        const message = parseMessage(text);
        if (message !== undefined) onMessage(message);
      },
    });
    this.#unsubscribes.add(unsubscribe);
    return () => {
      this.#unsubscribes.delete(unsubscribe);
      unsubscribe();
    };
  }

  close(): void {
    this.#commands.disconnect();
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
  }

  async #ask<T>(command: (redis: Redis) => Promise<T>): Promise<T> {
    try {
      if (this.#commands.status === 'ready') await this.#check.pass();
      return await command(this.#commands);
    } catch (error) {
      throw redisFault(this.#reasonOf(error));
    }
  }
}

/**
 * The commands that a Redis user needs for the copy of the configuration, with arguments that Redis accepts.
 * `docs/operations/redis.md` lists them.
 */
function commandsOf(keys: Keyspace): readonly RedisCommand[] {
  const [hash, stream] = [keys.config('routes'), keys.configStream('routes')];
  return [
    ['eval', 'return 1', '0'],
    ['hget', hash, 'f'],
    ['hgetall', hash],
    ['hexists', hash, 'f'],
    ['hset', hash, 'f', 'v'],
    ['hdel', hash, 'f'],
    ['xadd', stream, 'MAXLEN', '1', '*', 'f', 'v'],
    ['publish', keys.configChannel(), ''],
  ];
}

function resultsOf(replies: readonly [Error | null, unknown][] | null): unknown[] {
  return (replies ?? []).map(([error, reply]) => {
    if (error !== null) throw redisFault(error);
    return reply;
  });
}

/** Builds a document from its fields in the hashes of values, versions and tombstones. */
function documentOf(
  family: Family,
  field: string,
  [text, versionText = '', deletedAtMs]: readonly (string | undefined)[],
): ConfigDocument {
  const key = decodeName(field);
  // A version with neither a value nor a tombstone means that the value was lost, not that it was deleted.
  const isWhole = key !== undefined && (text !== undefined || deletedAtMs !== undefined);
  const version = (isWhole ? parseVersion(versionText) : undefined) ?? NO_VERSION;
  const hash = text === undefined ? '' : hashOf(text);
  return { family, key: key ?? field, version, text, hash, atMs: Number(deletedAtMs ?? 0) };
}

function parseMessage(text: string): ConfigMessage | undefined {
  try {
    const message = JSON.parse(text) as ConfigMessage;
    const { family, key, version } = message;
    const hasVersion = typeof version.epoch === 'number' && typeof version.index === 'number';
    encodeName(key); // Throws for a key that no document can have.
    return typeof family === 'string' && typeof key === 'string' && hasVersion ? message : undefined;
  } catch {
    return undefined; // Another program published on our channel. Ignore it.
  }
}
