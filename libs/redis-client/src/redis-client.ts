/**
 * A Redis as one database, whatever it is: a server, the primary that Sentinels name, or a Redis Cluster.
 * Each command goes to the server that has its key, side by side with the others.
 *
 * 1. `send` tells of each command what became of it, and never rejects: some may have succeeded where others
 *    failed.
 * 2. A command is sent again only when its server said that it did nothing: the key is elsewhere, or the
 *    script is not known there. One whose answer was lost is the caller's matter.
 * 3. Commands for different servers have no order among each other.
 * 4. What a replica was asked in vain the primary is asked.
 *
 * Tested by libs/metrics-store/src/redis-modes.contract.spec.ts.
 */
import { createHash } from 'node:crypto';
import { Fault, silentLogger, sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { slotOf, type Script, type ScriptCall } from '@ringwatch/redis-keyspace';
import { Cluster, Redis, type ClusterOptions } from 'ioredis';
import { BulkCommand } from './bulk-command.ts';
import { createRedis, guardConnection } from './guard-connection.ts';
import {
  COMMAND_OPTIONS,
  optionsOf,
  reasonsOf,
  renewPassword,
  revive,
  type RedisConnection,
} from './open-redis.ts';
import { ReadServers, type ReadServer, type ReadsFrom } from './read-servers.ts';
import { isElsewhere, isReply, isUnknownScript, isWrongType, redisFault } from './redis-fault.ts';
import { parseRedisUrl, type RedisAddress } from './redis-url.ts';

/** A command, and the key by which its server is found. */
export interface KeyedCommand {
  readonly key: string;
  readonly name: string;
  readonly args: readonly (string | Buffer | number)[];
  /** Texts in the reply are wanted as bytes. */
  readonly isBinary?: boolean;
  /** The text of the script that EVALSHA names. */
  readonly lua?: string;
}

/** What became of a command: its reply, or why there is none. */
export type RedisReply = readonly [error: Error | null, value?: unknown];

export interface ReadReplies {
  readonly replies: readonly RedisReply[];
  readonly stalenessMs: number;
}

export interface RedisClientOptions {
  /** See {@link parseRedisUrl}. */
  readonly url: string;
  /** Who answers {@link RedisClient.read}. Default `primary`. */
  readonly reads?: ReadsFrom | undefined;
  readonly clock?: Clock;
  readonly logger?: Logger;
}

const { enableOfflineQueue, retryStrategy, ...NODE_OPTIONS } = COMMAND_OPTIONS;

/** Of a Redis Cluster as a whole; its connections have those of any other. */
export const CLUSTER_OPTIONS = {
  enableOfflineQueue,
  clusterRetryStrategy: retryStrategy,
  slotsRefreshTimeout: 1_000,
  slotsRefreshInterval: 2_000,
  // It waits until all slots are served. What fails then is said by the commands that need them.
  enableReadyCheck: false,
  maxRedirections: 8,
  retryDelayOnFailover: 100,
  retryDelayOnClusterDown: 100,
  retryDelayOnTryAgain: 100,
} as const satisfies ClusterOptions;

const READY_MS_MAX = 5_000;
const READY_POLL_MS = 50;
const PING: KeyedCommand = { key: '', name: 'ping', args: [] };
/**
 * A cluster that answers nothing for so long is looked up anew, milliseconds: all addresses may be others.
 */
const LOST_AFTER_MS = 10_000;

export class RedisClient {
  readonly #client: Redis | Cluster;
  readonly #clock: Clock;
  /** Why a command failed that was sent to one of {@link primaries}: see `RedisConnection`. */
  readonly reasonOf: RedisConnection['reasonOf'];
  /** Undefined: the primary answers everything. */
  readonly #readers: ReadServers | undefined;
  #answeredAtMs: number;

  /** Connects by itself, and again whenever it has to. @throws {Fault} `invalid_argument` for the URL. */
  constructor({ url, reads = 'primary', clock = systemClock, logger = silentLogger }: RedisClientOptions) {
    const address = parseRedisUrl(url);
    const options = { ...optionsOf(address, COMMAND_OPTIONS), ...COMMAND_OPTIONS };
    this.#client = address.mode === 'cluster' ? openCluster(address) : createRedis(options);
    renewPassword(this.#client, address);
    if (this.#client instanceof Redis) revive(this.#client);
    if (reads !== 'primary') this.#readers = new ReadServers(this.#client, address, reads, clock);
    this.#clock = clock;
    this.#answeredAtMs = clock.monotonicMs();
    this.reasonOf = reasonsOf(this.#client, logger);
  }

  /** Resolves when a server answers. @throws {Fault} why none does within {@link READY_MS_MAX}. */
  async ready(): Promise<void> {
    const untilMs = this.#clock.monotonicMs() + READY_MS_MAX;
    for (;;) {
      const [error] = await this.#pinged();
      if (error === null) return;
      if (this.#clock.monotonicMs() > untilMs) throw redisFault(error);
      await sleep(this.#clock, READY_POLL_MS);
    }
  }

  async #pinged(): Promise<RedisReply> {
    const [server] = this.primaries;
    return server === undefined ? [this.#noServer()] : ((await this.#exec(server, [PING]))[0] as RedisReply);
  }

  get isCluster(): boolean {
    return this.#client instanceof Cluster;
  }

  /** Calls `listener` whenever a connection was lost: another server may answer next. */
  onLost(listener: () => void): void {
    this.#client.on('close', listener);
    this.#client.on('-node', listener);
  }

  /** The servers that take writes, as far as they are known. */
  get primaries(): readonly Redis[] {
    return this.#client instanceof Cluster ? this.#client.nodes('master') : [this.#client];
  }

  /** What became of each of `commands`, in their order. */
  async send(commands: readonly KeyedCommand[]): Promise<readonly RedisReply[]> {
    const replies = await this.#sendAll(commands);
    const undone = replies.flatMap(([error], i) => (isElsewhere(error) || isUnknownScript(error) ? [i] : []));
    if (undone.length === 0) return replies;
    const again = await this.#sendAgain(undone.map((i) => withText(commands[i] as KeyedCommand)));
    for (const [at, i] of undone.entries()) replies[i] = again[at] as RedisReply;
    return replies;
  }

  /** As {@link send}, for commands that only read: `stalenessMs` ago all that they tell was there. */
  async read(commands: readonly KeyedCommand[]): Promise<ReadReplies> {
    const choose = this.#readers?.choose();
    const chosen = new Map(commands.map(({ key }) => [key, choose?.(key)]));
    const servers = [...chosen.values()];
    if (servers.includes(undefined)) return { replies: await this.send(commands), stalenessMs: 0 };
    const replies = await this.#sendAll(commands, (key) => chosen.get(key)?.server);
    const stalenessMs = Math.max(0, ...servers.map((server) => (server as ReadServer).stalenessMs));
    const isVain = replies.some(([error]) => error !== null && !isWrongType(error));
    return isVain ? { replies: await this.send(commands), stalenessMs: 0 } : { replies, stalenessMs };
  }

  /** The reply to one command. @throws {Fault} see `redisFault`. */
  async call(command: KeyedCommand): Promise<unknown> {
    const [reply] = await this.send([command]);
    const [error, value] = reply as RedisReply;
    if (error !== null) throw redisFault(error);
    return value;
  }

  /** Ends the connections, once what was sent is answered. */
  async close(): Promise<void> {
    this.#readers?.close();
    if (this.#client.status === 'ready') await this.#client.quit().catch(() => undefined);
    this.#client.disconnect();
  }

  async #sendAll(
    commands: readonly KeyedCommand[],
    serverOf = serversOf(this.#client),
  ): Promise<RedisReply[]> {
    const byServer = new Map<Redis, number[]>();
    const replies = commands.map(({ key }, i): RedisReply => {
      const server = serverOf(key);
      if (server === undefined) return [this.#noServer()];
      const before = byServer.get(server);
      if (before === undefined) byServer.set(server, [i]);
      else before.push(i);
      return [null];
    });
    const sent = Array.from(byServer, async ([server, places]) => {
      const found = await this.#exec(
        server,
        places.map((i) => commands[i] as KeyedCommand),
      );
      for (const [at, i] of places.entries()) replies[i] = found[at] as RedisReply;
    });
    await Promise.all(sent);
    return replies;
  }

  async #exec(server: Redis, commands: readonly KeyedCommand[]): Promise<RedisReply[]> {
    const made = commands.map(({ name, args, isBinary = false }, pipelineIndex) => {
      const command = new BulkCommand(name, args, isBinary ? null : 'utf8');
      // By this ioredis fails the rest at once when a connection is cut between their replies.
      return Object.assign(command, { pipelineIndex });
    });
    // They leave together, as a pipeline of ioredis would; that copies all their bytes once more.
    const socket = server.stream as Redis['stream'] | undefined;
    socket?.cork();
    const sent = made.map((command) => server.sendCommand(command) as Promise<unknown>);
    socket?.uncork();
    const replies = (await Promise.allSettled(sent)).map((settled): RedisReply => {
      return settled.status === 'fulfilled' ? [null, settled.value] : [settled.reason as Error];
    });
    this.#watch(replies.some(([error]) => error === null || isReply(error)));
    return replies.map(([error, value]) =>
      error === null ? [null, value] : [this.reasonOf(error) as Error],
    );
  }

  /** The library finds where a key is now, also while it moves. */
  async #sendAgain(commands: readonly KeyedCommand[]): Promise<readonly RedisReply[]> {
    const client = this.#client;
    if (!(client instanceof Cluster)) return this.#exec(client, commands);
    const sent = commands.map(async ({ name, args, isBinary = false }): Promise<RedisReply> => {
      try {
        return [null, await client[isBinary ? 'callBuffer' : 'call'](name, ...args)];
      } catch (error) {
        return [this.reasonOf(error) as Error];
      }
    });
    return Promise.all(sent);
  }

  /** Another one may have the key already. */
  #noServer(): Fault {
    if (this.#client instanceof Cluster) this.#client.refreshSlotsCache();
    const detail = 'no server of the Redis Cluster has this key now';
    return new Fault('unavailable', detail, { reason: 'redis_unavailable' });
  }

  #watch(hasAnswered: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const isLost = !hasAnswered && nowMs - this.#answeredAtMs >= LOST_AFTER_MS;
    if (hasAnswered || isLost) this.#answeredAtMs = nowMs;
    if (isLost && this.#client instanceof Cluster) this.#client.disconnect(true);
  }
}

/** A call of a script: by its hash, and by its text where the server does not know it. */
export function scriptCommand(script: Script, { keys, args }: ScriptCall): KeyedCommand {
  let hash = hashes.get(script);
  if (hash === undefined) {
    hash = createHash('sha1').update(script.lua).digest('hex');
    hashes.set(script, hash);
  }
  return {
    key: keys[0] as string,
    name: 'evalsha',
    args: [hash, keys.length, ...keys, ...args],
    lua: script.lua,
  };
}

const hashes = new WeakMap<Script, string>();

function withText(command: KeyedCommand): KeyedCommand {
  const { lua, args } = command;
  return lua === undefined ? command : { ...command, name: 'eval', args: [lua, ...args.slice(1)] };
}

function openCluster(address: RedisAddress): Cluster {
  const redisOptions = { ...NODE_OPTIONS, ...optionsOf(address) };
  // A certificate names a host, so it is not resolved before.
  const dnsLookup = {
    dnsLookup: (host: string, done: (error: null, host: string) => void) => done(null, host),
  };
  const cluster = new Cluster([...address.nodes], {
    ...CLUSTER_OPTIONS,
    redisOptions,
    ...(address.isTls && dnsLookup),
  });
  return cluster.on('+node', guardConnection);
}

/** Finds the server that has a key. */
function serversOf(client: Redis | Cluster): (key: string) => Redis | undefined {
  if (!(client instanceof Cluster)) return () => client;
  const servers = new Map(
    client.nodes('master').map((server) => [`${server.options.host}:${server.options.port}`, server]),
  );
  return (key) => servers.get(client.slots[slotOf(key)]?.[0] ?? '');
}
