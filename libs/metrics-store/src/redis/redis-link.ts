/** One Redis, as the stores of raw reports and of packed history share it: who it is, and its schemas. */
import { silentLogger, sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import {
  isWrongType,
  parseRedisUrl,
  RedisCheck,
  RedisClient,
  redisFault,
  type ReadsFrom,
} from '@ringwatch/redis-client';
import { Keyspace } from '@ringwatch/redis-keyspace';
import type { StoreIdentity } from '../metrics-store.ts';
import { commandsOf } from './redis-commands.ts';
import { RedisSchemas } from './redis-schemas.ts';
import { RedisState } from './redis-state.ts';

export interface RedisLinkOptions {
  /** See `parseRedisUrl`. */
  readonly url: string;
  /** Default: as documented; on a Redis Cluster with the host's name in braces. */
  readonly keyspace?: Keyspace;
  /** See `Keyspace`, of the default one. */
  readonly prefix?: string | undefined;
  /** Who answers `range`. Default `primary`. */
  readonly reads?: ReadsFrom | undefined;
  readonly clock?: Clock;
  readonly logger?: Logger;
}

/** A server that is there answers within this time. */
const CONNECT_MS = 500;

/** What packed history needs of a Redis: a simulated one will do. */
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

  /** Connects by itself. @throws {Fault} `invalid_argument` for the URL. */
  constructor(options: RedisLinkOptions) {
    const { url, reads, clock = systemClock, logger = silentLogger, prefix } = options;
    const profile = parseRedisUrl(url).mode === 'cluster' ? 'tagged' : 'bare';
    const { keyspace = new Keyspace({ profile, ...(prefix !== undefined && { prefix }) }) } = options;
    this.client = new RedisClient({ url, reads, clock, logger });
    this.clock = clock;
    this.keys = keyspace;
    this.#logger = logger;
    this.#check = new RedisCheck({ url, commands: commandsOf(keyspace), clock, logger });
    this.state = new RedisState(this.client, keyspace, clock);
    this.schemas = new RedisSchemas({ client: this.client, keyspace, clock });
    const ready = this.client.ready().catch(() => undefined);
    this.#begun = Promise.race([ready, sleep(systemClock, CONNECT_MS)]);
  }

  /** See `RedisState.identity`. Gives the first connection a moment. */
  async identity(isFresh = false): Promise<StoreIdentity> {
    await this.#begun;
    this.#check.refresh();
    const identity = await this.state.identity(isFresh);
    this.schemas.belongTo(identity);
    return identity;
  }

  /** What an operator should change about the servers, in words. */
  get caveat(): string | undefined {
    return this.#check.refusal === undefined ? this.state.caveat : `redis: ${this.#check.refusal}`;
  }

  /** A value of another kind under a key of ours costs that key. @throws {Fault} for any other error. */
  passOver(error: Error): void {
    if (!isWrongType(error)) throw redisFault(error);
    this.#logger.warn({ error: error.message }, 'a value of another kind is under a key of ours');
  }
}
