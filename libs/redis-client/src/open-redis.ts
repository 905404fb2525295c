/**
 * The one way to open a connection to Redis. The defaults of ioredis hide a dead server for over a minute,
 * queue without a limit, and send commands twice whose replies were lost; with these options a command gets
 * its answer or fails within about two seconds, so that the caller can go on without (measured: a paused
 * primary loses nothing and costs 4.5 s instead of 15 s).
 */
import { readFileSync } from 'node:fs';
import { Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/internal/text';
import { Cluster, type Redis, type RedisOptions } from 'ioredis';
import { createRedis } from './guard-connection.ts';
import { isClosed, isReconnectReply, isReply } from './redis-fault.ts';
import { tlsOptionsOf } from './redis-tls.ts';
import { parseRedisUrl, type RedisAddress } from './redis-url.ts';
import { isCluster } from './server-info.ts';

// ioredis 6 has a class that extends String. That leaves V8 with a slow `String.prototype`, so that no method
// of any string in the process is inlined any more. Listing the keys of an heir makes it a fast one again.
for (const key in Object.create(String.prototype)) void key;

const RECONNECT_MAX_MS = 500;
/** Each attempt to connect ends within this time, and says why. */
const REASON_MS_MAX = 2_000;

/** Options of the connection that reads and writes. */
export const COMMAND_OPTIONS = {
  connectTimeout: 1_000,
  disconnectTimeout: 500,
  commandTimeout: 1_500,
  socketTimeout: 2_000,
  maxRetriesPerRequest: 1,
  enableOfflineQueue: false,
  enableAutoPipelining: false,
  // It asks INFO, which an ACL may forbid; LOADING makes the connection anew by itself.
  enableReadyCheck: false,
  autoResendUnfulfilledCommands: false,
  failoverDetector: true,
  retryStrategy: (attempt: number) => Math.min(50 * attempt, RECONNECT_MAX_MS),
  // 1 rejects with the server's reply. 2 would send the command again, which fails without an offline queue,
  // and then only says that there is no connection.
  reconnectOnError: (error: Error) => (isReconnectReply(error.message) ? 1 : false),
} as const satisfies RedisOptions;

/**
 * Options of a connection for one question: nothing is tried again, because a command of a transaction that
 * is sent again after a reconnect would run outside of it.
 */
export const PROBE_OPTIONS = {
  ...COMMAND_OPTIONS,
  lazyConnect: true,
  retryStrategy: (): null => null,
  reconnectOnError: (): false => false,
} as const satisfies RedisOptions;

/**
 * Options of the connection that subscribes. It is silent by nature, so a socket timeout would cut it, and
 * its SUBSCRIBE is sent again by the client after each reconnect.
 */
export const SUBSCRIBER_OPTIONS = {
  ...COMMAND_OPTIONS,
  socketTimeout: undefined,
  maxRetriesPerRequest: null,
  enableOfflineQueue: true,
  autoResubscribe: true,
} as const satisfies RedisOptions;

export interface RedisConnection {
  readonly redis: Redis;
  /**
   * Why a command failed. Without a connection the client says only that there is none; then it is what the
   * last attempt to connect met.
   */
  readonly reasonOf: (error: unknown) => unknown;
}

/**
 * Opens a connection to the server at `url`, or to the primary that the Sentinels there name, and keeps it
 * open until `disconnect` or `quit`.
 * @param url see {@link parseRedisUrl}
 * @param options one of the three sets above
 * @param logger is told why there is no connection; default silent
 * @throws {Fault} `invalid_argument`; `failed_precondition`, reason `redis_is_cluster`, for a Redis Cluster,
 *   which `RedisClient` opens; reason `redis_tls_files`, for files of TLS that cannot be used.
 */
export function openRedis(
  url: string,
  options: RedisOptions,
  logger: Logger = silentLogger,
): RedisConnection {
  const address = parsePrimaryUrl(url);
  const redis = createRedis({ ...optionsOf(address, options), ...options });
  renewPassword(redis, address);
  revive(redis);
  return { redis, reasonOf: reasonsOf(redis, logger) };
}

/**
 * As {@link parseRedisUrl}, where one server has to have everything. @throws {Fault} see {@link openRedis}.
 */
export function parsePrimaryUrl(url: string): RedisAddress {
  const address = parseRedisUrl(url);
  if (address.mode === 'cluster') throw isCluster();
  return address;
}

/** Tells of the errors of a client, and remembers the last one for who was only told that there is none. */
export function reasonsOf(client: Redis | Cluster, logger: Logger): RedisConnection['reasonOf'] {
  let lastError: Error | undefined;
  let lastAtMs = 0;
  const take = (error: Error): void => {
    lastAtMs = performance.now();
    // Every attempt fails in the same words: they are said once.
    if (lastError?.message !== error.message)
      logger.warn({ detail: error.message }, 'no connection to redis');
    lastError = error;
  };
  client.on('error', take);
  client.on('node error', take);
  client.on('ready', () => (lastError = undefined));
  const saysItself = (error: unknown): boolean => error instanceof Fault || isReply(error);
  return (error) => {
    // Of a cluster one server may be well again while another one fails: its reason is not repeated for long.
    const isCurrent = performance.now() - lastAtMs < REASON_MS_MAX;
    return saysItself(error) || !isCurrent ? error : (lastError ?? error);
  };
}

/**
 * A client of ioredis ends for good when a Sentinel tells of a failover while it is connecting anew. This has
 * it go on.
 */
export function revive(redis: Redis): void {
  let isCutOff = false;
  // One that was closed by its owner tells of no error.
  redis.on('error', (error: Error) => (isCutOff = isClosed(error)));
  redis.on('end', () => {
    const isWanted = isCutOff && typeof redis.options.retryStrategy?.(1) === 'number';
    isCutOff = false;
    // At once: later its owner might have closed it.
    if (isWanted) redis.connect().catch(() => undefined);
  });
}

/** Has each new connection of a client use the password that the file has then. */
export function renewPassword(client: Redis | Cluster, address: RedisAddress): void {
  if (address.passwordFile === undefined) return;
  const renew = (redis: Redis): void => {
    // One that cannot be read now is not there for a moment, while it is replaced.
    redis.options.password = readPassword(address) ?? redis.options.password;
  };
  if (client instanceof Cluster) client.on('+node', renew);
  else client.on('close', () => renew(client));
}

function readPassword({ password, passwordFile }: RedisAddress): string | undefined {
  if (passwordFile === undefined) return password;
  try {
    return decodeText(readFileSync(passwordFile), { source: passwordFile }).trim();
  } catch {
    return undefined;
  }
}

/** How ioredis is told of an address; not of the nodes of a cluster. */
export function optionsOf(address: RedisAddress, options: RedisOptions = {}): RedisOptions {
  const { mode, nodes, user, database: db, isTls, sentinel, primary } = address;
  const password = readPassword(address);
  const login = { ...(user && { username: user }), ...(password && { password }) };
  const tls = isTls ? tlsOptionsOf(address.tls) : undefined;
  const common = { ...login, ...(tls && { tls }) };
  if (mode === 'cluster') return common;
  if (mode === 'standalone') return { ...common, ...nodes[0], db };
  return {
    ...common,
    db,
    name: primary,
    sentinels: [...nodes],
    enableTLSForSentinelMode: isTls,
    ...(tls && { sentinelTLS: tls }),
    sentinelUsername: sentinel.user,
    sentinelPassword: sentinel.password,
    sentinelCommandTimeout: options.commandTimeout,
    // Who asks once does not ask the Sentinels again and again.
    sentinelRetryStrategy: options.retryStrategy ?? undefined,
  };
}
