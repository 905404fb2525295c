/** The Redis connection, identity and schemas that the raw and packed stores have in common. */
import { silentLogger, sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  isWrongType,
  parseRedisUrl,
  RedisCheck,
  RedisClient,
  redisFault,
  type ReadsFrom,
  type ServerInfo,
} from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import type { StoreIdentity } from '../metrics-store.ts';
import { OwnedClient, type Claim } from '../ownership/owned-client.ts';
import { commandsOf } from './redis-commands.ts';
import { RedisSchemas } from './redis-schemas.ts';
import { RedisState } from './redis-state.ts';

export interface RedisLinkOptions {
  /** See `parseRedisUrl`. */
  readonly url: string;
  /** Default: the documented keys. On a Redis Cluster, the host name is in braces as a hash tag. */
  readonly keyspace?: Keyspace;
  /** The prefix of the default `Keyspace`. */
  readonly prefix?: string | undefined;
  /** The server that handles `range`. Default `primary`. */
  readonly reads?: ReadsFrom | undefined;
  /** Restricts the link to a database that belongs to this broker's cluster. */
  readonly claim?: Claim | undefined;
  readonly clock?: Clock;
  readonly logger?: Logger;
}

/** Limit on the wait for the first connection, which may include DNS, Sentinel and TLS. */
const CONNECT_MS = 2_000;
/** The wait ends this long after a connection attempt has failed. */
const RECONNECT_MS = 500;

/** The part of a link that packed history needs, so that simulations can substitute it. */
export interface HistoryLink extends Pick<
  RedisLink,
  'keys' | 'schemas' | 'clock' | 'identity' | 'caveat' | 'passOver'
> {
  readonly client: Pick<RedisClient, 'send' | 'read' | 'call' | 'close'>;
  readonly state: Pick<RedisState, 'check' | 'readWatermark' | 'keepWatermark'>;
}

export class RedisLink implements HistoryLink {
  readonly client: RedisClient;
  readonly keys: Keyspace;
  readonly schemas: RedisSchemas;
  readonly state: RedisState;
  readonly clock: Clock;
  readonly #logger: Logger;
  readonly #check: RedisCheck;
  readonly #begun: Promise<unknown>;

  /** Connects automatically. @throws {Fault} `invalid_argument` for an invalid URL. */
  constructor(options: RedisLinkOptions) {
    const { url, reads, clock = systemClock, logger = silentLogger, prefix, claim } = options;
    const profile = parseRedisUrl(url).mode === 'cluster' ? 'tagged' : 'bare';
    const { keyspace = new Keyspace({ profile, ...(prefix !== undefined && { prefix }) }) } = options;
    const connection = { url, reads, clock, logger };
    this.client = claim ? new OwnedClient(connection, keyspace, claim) : new RedisClient(connection);
    this.clock = clock;
    this.keys = keyspace;
    this.#logger = logger;
    this.#check = new RedisCheck({ url, commands: commandsOf(keyspace), clock, logger });
    this.state = new RedisState(this.client, keyspace, clock);
    this.schemas = new RedisSchemas({ client: this.client, keyspace, clock });
    this.#begun = firstConnection(this.client);
  }

  /** See `RedisState.identity`. Waits briefly for the first connection. */
  async identity(isFresh = false): Promise<StoreIdentity> {
    await this.#begun;
    this.#check.refresh();
    const identity = await this.state.identity(isFresh);
    this.schemas.belongTo(identity);
    return identity;
  }

  /** See `RedisState.readServers`. Waits briefly for the first connection. */
  async readServers(): Promise<readonly ServerInfo[]> {
    await this.#begun;
    return this.state.readServers();
  }

  /** See `Ownership.refusal`. */
  get refusal(): string | undefined {
    return this.client instanceof OwnedClient ? this.client.refusal : undefined;
  }

  /** A warning for the operator about the servers' configuration. */
  get caveat(): string | undefined {
    return this.#check.refusal === undefined ? this.state.caveat : `redis: ${this.#check.refusal}`;
  }

  /** Logs a WRONGTYPE error, which affects only its own key. @throws {Fault} for any other error. */
  passOver(error: Error): void {
    if (!isWrongType(error)) throw redisFault(error);
    this.#logger.warn({ error: error.message }, 'a ringwatch key in Redis holds a value of the wrong type');
  }
}

/** Resolves when the client is connected, or when waiting longer is pointless. Never rejects. */
async function firstConnection(client: RedisClient): Promise<void> {
  const ended = new AbortController();
  const failed = new Promise<void>((resolve) => client.onLost(resolve));
  await Promise.race([
    client.ready().catch(() => undefined),
    failed.then(() => sleep(systemClock, RECONNECT_MS, ended.signal)),
    sleep(systemClock, CONNECT_MS, ended.signal),
  ]);
  ended.abort();
}
