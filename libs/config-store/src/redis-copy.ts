/**
 * The copy in Redis: one hash of canonical JSON per family, which any tool can read.
 *
 * 1. Every change goes through the fenced script. A family is read atomically, so its values and versions are
 * consistent.
 * 2. In a Redis Cluster, all keys share one slot, because the script spans a family and the copy's state.
 * 3. Redis errors become coded faults. A transient error is `unavailable`, with the server's message.
 * 4. `RedisCheck` runs before the first command of each connection and every 5 s afterwards. Existing
 * connections survive a password or ACL change, so the failure would otherwise appear much later.
 */
import { silentLogger, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { parseRedisUrl, type RedisCommand } from '@ringwatch/redis-client';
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
  type Script,
  type ScriptCall,
} from '@ringwatch/redis-keyspace';
import { hashOf } from './canonical-json.ts';
import type { ConfigDocument } from './document.ts';
import type { CopyListener, ConfigCopy, CopyState } from './config-copy.ts';
import { isQueryFamily } from './families.ts';
import { ClusterConnection } from './redis/cluster-connection.ts';
import type { CopyConnection } from './redis/copy-connection.ts';
import { PrimaryConnection } from './redis/primary-connection.ts';
import { NO_VERSION, parseVersion } from './version.ts';

const FIRST_ATTEMPT_MS = 1_500;

export interface RedisCopyOptions {
  /** A server, a Sentinel group or a Redis Cluster, for example `redis://127.0.0.1:6379`. */
  readonly url: string;
  /** The prefix of all keys. A namespace of `defineNamespace` requires its own. Default none. */
  readonly prefix?: string | undefined;
  readonly logger?: Logger;
  readonly clock?: Clock;
}

/** All documents in a Redis. `close` ends its connections. */
export class RedisCopy implements ConfigCopy {
  readonly prefix: string;
  readonly #keys: Keyspace;
  readonly #clock: Clock;
  readonly #connection: CopyConnection;
  readonly #firstAttempt: Promise<void>;
  readonly #unsubscribes = new Set<() => void>();
  #onAttempt = (): void => undefined;

  constructor({ url, prefix, logger = silentLogger, clock = systemClock }: RedisCopyOptions) {
    const isCluster = parseRedisUrl(url).mode === 'cluster';
    this.#keys = new Keyspace({ isConfigTagged: isCluster, ...(prefix !== undefined && { prefix }) });
    this.prefix = prefix ?? '';
    this.#clock = clock;
    const onAttempt = (): void => this.#onAttempt();
    const options = { url, commands: commandsOf(this.#keys), onAttempt, clock, logger };
    this.#connection = isCluster
      ? new ClusterConnection(options, this.#keys.configState())
      : new PrimaryConnection(options);
    this.#firstAttempt = new Promise((resolve) => {
      const cancel = clock.after(FIRST_ATTEMPT_MS, resolve);
      this.#onAttempt = () => {
        cancel();
        resolve();
      };
    });
  }

  /** Waits for the first connection attempt, because a short program may exit before its relay repairs. */
  async apply(document: ConfigDocument): Promise<FenceOutcome> {
    await this.#firstAttempt;
    const { family, key, version, text, hash, atMs } = document;
    const change = { family, key, version, hash, atMs, ...(text === undefined ? {} : { value: text }) };
    // Revisions start at the current time, so that an emptied Redis does not repeat earlier ones.
    const numbered = isQueryFamily(family) && { firstRevision: Math.floor(this.#clock.nowMs()) };
    const call = fenceConfigCall(this.#keys, { ...change, ...numbered });
    return readFenceConfig(await this.#evaluate(FENCE_CONFIG, call));
  }

  read(family: string): Promise<readonly ConfigDocument[]> {
    return this.#readFamily(family);
  }

  async readDocuments(family: string, keys: readonly string[]): Promise<readonly ConfigDocument[]> {
    return keys.length === 0 ? [] : this.#readFamily(family, keys.map(encodeName));
  }

  /** Waits for the first connection attempt, so that a starting reader learns the mode. */
  async readState(): Promise<CopyState> {
    await this.#firstAttempt;
    const [state] = await this.#connection.readHashes([this.#keys.configState()]);
    const { confirmation, ...revisions } = Object.fromEntries(state ?? []);
    const numbers = Object.entries(revisions).map(([family, text]) => [family, Number(text) || 0] as const);
    return { confirmation, revisions: Object.fromEntries(numbers) };
  }

  async confirm(confirmation: string): Promise<void> {
    await this.#connection.call('hset', [this.#keys.configState(), 'confirmation', confirmation]);
  }

  async forget({ family, key, version }: ConfigDocument): Promise<void> {
    await this.#evaluate(PURGE_TOMBSTONE, purgeTombstoneCall(this.#keys, family, key, version));
  }

  subscribe({ onMessage, onSubscribed, onDisconnected }: CopyListener): () => void {
    const unsubscribe = this.#connection.subscribe({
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
    this.#connection.close();
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
  }

  #evaluate({ lua }: Script, { keys, args }: ScriptCall): Promise<unknown> {
    return this.#connection.call('eval', [lua, keys.length, ...keys, ...args]);
  }

  async #readFamily(family: string, fields?: readonly string[]): Promise<readonly ConfigDocument[]> {
    const keys = [
      this.#keys.config(family),
      this.#keys.configVersions(family),
      this.#keys.configTombstones(family),
    ];
    const hashes = await this.#connection.readHashes(keys, fields);
    const found = new Set(hashes.flatMap((hash) => [...hash.keys()]));
    return Array.from(fields?.filter((field) => found.has(field)) ?? found, (field) => {
      const parts = hashes.map((hash) => hash.get(field));
      return documentOf(family, field, parts);
    });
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

/** Builds a document from its fields in the hashes of values, versions and tombstones. */
function documentOf(
  family: string,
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
