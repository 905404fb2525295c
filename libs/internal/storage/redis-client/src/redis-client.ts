/**
 * One client for a standalone Redis, a Sentinel primary or a Redis Cluster. Each command is routed to the
 * server that owns its key, and servers are contacted in parallel.
 *
 * 1. `send` returns a result per command and never rejects, because some commands can fail while others
 * succeed.
 * 2. A command is resent only if the server confirmed that it did not run it (a redirect or an unknown
 * script). The caller decides whether to retry a command whose reply was lost.
 * 3. Commands for different servers are not ordered relative to each other.
 * 4. A read that fails on a replica is retried on the primary.
 *
 * Tested by libs/internal/storage/metrics-store/src/redis/redis-modes.contract.spec.ts.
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

/** A command and the key by which it is routed. */
export interface KeyedCommand {
  readonly key: string;
  readonly name: string;
  readonly args: readonly (string | Buffer | number)[];
  /** Return strings in the reply as buffers. */
  readonly isBinary?: boolean;
  /** The source of the script that EVALSHA refers to. */
  readonly lua?: string;
}

/** The result of a command: an error or a reply. */
export type RedisReply = readonly [error: Error | null, value?: unknown];

export interface ReadReplies {
  readonly replies: readonly RedisReply[];
  readonly stalenessMs: number;
}

export interface RedisClientOptions {
  /** See {@link parseRedisUrl}. */
  readonly url: string;
  /** The server that handles {@link RedisClient.read}. Default `primary`. */
  readonly reads?: ReadsFrom | undefined;
  readonly clock?: Clock;
  readonly logger?: Logger;
}

const { enableOfflineQueue, retryStrategy, ...NODE_OPTIONS } = COMMAND_OPTIONS;

/** Cluster-level options. The connections to the nodes use `COMMAND_OPTIONS`. */
export const CLUSTER_OPTIONS = {
  enableOfflineQueue,
  clusterRetryStrategy: retryStrategy,
  slotsRefreshTimeout: 1_000,
  slotsRefreshInterval: 2_000,
  // The ready check would wait until all slots are served. Instead, only commands for unserved slots fail.
  enableReadyCheck: false,
  maxRedirections: 8,
  retryDelayOnFailover: 100,
  retryDelayOnClusterDown: 100,
  retryDelayOnTryAgain: 100,
} as const satisfies ClusterOptions;

const READY_MS_MAX = 5_000;
const READY_POLL_MS = 50;
const PING: KeyedCommand = { key: '', name: 'ping', args: [] };
/** After this long without a reply, the cluster is rediscovered, because all addresses may have changed. */
export const LOST_AFTER_MS = 10_000;

export class RedisClient {
  readonly #client: Redis | Cluster;
  readonly #clock: Clock;
  /** Returns the root cause of a failed command sent to one of {@link primaries}. See `RedisConnection`. */
  readonly reasonOf: RedisConnection['reasonOf'];
  /** Undefined if the primary handles all reads. */
  readonly #readers: ReadServers | undefined;
  #answeredAtMs: number;

  /** Connects and reconnects automatically. @throws {Fault} `invalid_argument` for an invalid URL. */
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

  /** The ioredis client of a Redis Cluster, which only this package may use. */
  get cluster(): Cluster | undefined {
    return this.#client instanceof Redis ? undefined : this.#client;
  }

  /** Resolves when a server responds. @throws {Fault} if none does within {@link READY_MS_MAX}. */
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
    // A cluster's seed nodes respond before the slots are known.
    if (server === undefined || (this.isCluster && this.#client.status !== 'ready'))
      return [this.#noServer()];
    return (await this.#exec(server, [PING]))[0] as RedisReply;
  }

  get isCluster(): boolean {
    return this.#client instanceof Cluster;
  }

  /** Calls `listener` whenever a connection is lost. The next connection may reach a different server. */
  onLost(listener: () => void): void {
    this.#client.on('close', listener);
    this.#client.on('-node', listener);
  }

  /** The known servers that accept writes. */
  get primaries(): readonly Redis[] {
    return this.#client instanceof Cluster ? this.#client.nodes('master') : [this.#client];
  }

  /** Sends `commands` and returns their results in the same order. */
  async send(commands: readonly KeyedCommand[]): Promise<readonly RedisReply[]> {
    const replies = await this.#sendAll(commands);
    const notRun = replies.flatMap(([error], i) => (isElsewhere(error) || isUnknownScript(error) ? [i] : []));
    if (notRun.length === 0) return replies;
    const again = await this.#sendAgain(notRun.map((i) => withText(commands[i] as KeyedCommand)));
    for (const [at, i] of notRun.entries()) replies[i] = again[at] as RedisReply;
    return replies;
  }

  /** Like {@link send}, for read-only commands. The replies are at most `stalenessMs` out of date. */
  async read(commands: readonly KeyedCommand[]): Promise<ReadReplies> {
    const choose = this.#readers?.choose();
    const chosen = new Map(commands.map(({ key }) => [key, choose?.(key)]));
    const servers = [...chosen.values()];
    if (servers.includes(undefined)) return { replies: await this.send(commands), stalenessMs: 0 };
    const replies = await this.#sendAll(commands, (key) => chosen.get(key)?.server);
    const stalenessMs = Math.max(0, ...servers.map((server) => (server as ReadServer).stalenessMs));
    const hasFailed = replies.some(([error]) => error !== null && !isWrongType(error));
    return hasFailed ? { replies: await this.send(commands), stalenessMs: 0 } : { replies, stalenessMs };
  }

  /** Sends one command and returns its reply. @throws {Fault} see `redisFault`. */
  async call(command: KeyedCommand): Promise<unknown> {
    const [reply] = await this.send([command]);
    const [error, value] = reply as RedisReply;
    if (error !== null) throw redisFault(error);
    return value;
  }

  /** Closes the connections after the commands in flight have completed. */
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
      byServer.getOrInsert(server, []).push(i);
      return [null];
    });
    const sent = Array.from(byServer, async ([server, indices]) => {
      const found = await this.#exec(
        server,
        indices.map((i) => commands[i] as KeyedCommand),
      );
      for (const [at, i] of indices.entries()) replies[i] = found[at] as RedisReply;
    });
    await Promise.all(sent);
    return replies;
  }

  async #exec(server: Redis, commands: readonly KeyedCommand[]): Promise<RedisReply[]> {
    const made = commands.map(({ name, args, isBinary = false }, pipelineIndex) => {
      const command = new BulkCommand(name, args, isBinary ? null : 'utf8');
      // With `pipelineIndex`, ioredis fails the remaining commands as soon as the connection drops.
      return Object.assign(command, { pipelineIndex });
    });
    // Corking sends the commands together. An ioredis pipeline would too, but it copies all bytes again.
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

  /** Resends through ioredis, which follows redirects, including during a slot migration. */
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

  /** Refreshes the slot map, because another node may already own the key. */
  #noServer(): Fault {
    if (this.#client instanceof Cluster) this.#client.refreshSlotsCache();
    const detail = 'no Redis Cluster node currently serves the slot of this key; retry shortly';
    return new Fault('unavailable', detail, { reason: 'redis_unavailable' });
  }

  #watch(hasAnswered: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    const isLost = !hasAnswered && nowMs - this.#answeredAtMs >= LOST_AFTER_MS;
    if (hasAnswered || isLost) this.#answeredAtMs = nowMs;
    if (isLost && this.#client instanceof Cluster) this.#client.disconnect(true);
  }
}

/** Builds an EVALSHA command. The client falls back to EVAL if the server does not have the script. */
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
  // Keep host names unresolved, because the TLS certificate is verified against the name.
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

/** Returns a function that finds the primary that owns a key. */
function serversOf(client: Redis | Cluster): (key: string) => Redis | undefined {
  if (!(client instanceof Cluster)) return () => client;
  const servers = new Map(
    client.nodes('master').map((server) => [`${server.options.host}:${server.options.port}`, server]),
  );
  return (key) => servers.get(client.slots[slotOf(key)]?.[0] ?? '');
}
