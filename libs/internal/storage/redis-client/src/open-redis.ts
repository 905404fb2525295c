/**
 * Opens Redis connections with fail-fast options. With its defaults, ioredis hides a dead server for over a
 * minute, queues without a limit, and resends commands whose replies were lost. With these options a command
 * completes or fails within about two seconds, so the caller can continue without Redis (measured: a paused
 * primary loses no data and costs 4.5 s, compared with 15 s).
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { Fault, silentLogger, type Logger } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { Cluster, type Redis, type RedisOptions } from 'ioredis';
import { readCredentials } from './credentials-file.ts';
import { createRedis } from './guard-connection.ts';
import { logOutages } from './outage-log.ts';
import { isClosed, isReconnectReply, isReply } from './redis-fault.ts';
import { tlsOptionsOf } from './redis-tls.ts';
import { formatRedisUrl, parseRedisUrl, type RedisAddress } from './redis-url.ts';
import { isCluster } from './server-info.ts';

// ioredis 6 defines a class that extends String. V8 then puts `String.prototype` in slow mode and stops
// inlining string methods in the whole process. Enumerating the keys of a derived object restores fast mode.
// oxlint-disable-next-line typescript/no-meaningless-void-operator -- only the enumeration matters
for (const key in Object.create(String.prototype)) void key;

const RECONNECT_MAX_MS = 500;
/** The delay before a lost subscription to a Sentinel is opened again. The default of ioredis is a minute. */
const SENTINEL_RECONNECT_MS = 1_000;
/**
 * Maximum age of a connection error that is still reported. Every connection attempt ends within this time.
 */
const REASON_MS_MAX = 2_000;

/** Options for a connection that reads and writes. */
export const COMMAND_OPTIONS = {
  connectTimeout: 1_000,
  disconnectTimeout: 500,
  commandTimeout: 1_500,
  socketTimeout: 2_000,
  maxRetriesPerRequest: 1,
  enableOfflineQueue: false,
  enableAutoPipelining: false,
  // The ready check sends INFO, which an ACL may deny. A LOADING reply triggers a reconnect anyway.
  enableReadyCheck: false,
  autoResendUnfulfilledCommands: false,
  failoverDetector: true,
  retryStrategy: (attempt: number) => Math.min(50 * attempt, RECONNECT_MAX_MS),
  // 1 rejects the command with the server's reply. 2 would resend it, which fails without an offline queue
  // and reports only that there is no connection.
  reconnectOnError: (error: Error) => (isReconnectReply(error.message) ? 1 : false),
} as const satisfies RedisOptions;

/**
 * Options for a single-use connection. Nothing is retried, because a command that is resent after a reconnect
 * would run outside its transaction.
 */
export const PROBE_OPTIONS = {
  ...COMMAND_OPTIONS,
  lazyConnect: true,
  retryStrategy: (): null => null,
  reconnectOnError: (): false => false,
} as const satisfies RedisOptions;

/**
 * Options for a subscriber connection. It is replaced when a PING gets no reply within 3 s, and it
 * resubscribes after each reconnect.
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
   * Returns the root cause of a failed command. While disconnected, ioredis reports only that there is no
   * connection; this function then returns the error of the last connection attempt.
   */
  readonly reasonOf: (error: unknown) => unknown;
}

/**
 * Connects to the server at `url`, or to the primary that the Sentinels at `url` name. The connection stays
 * open until `disconnect` or `quit`.
 * @param url see {@link parseRedisUrl}
 * @param options `COMMAND_OPTIONS`, `PROBE_OPTIONS` or `SUBSCRIBER_OPTIONS`
 * @param logger receives connection errors; silent by default
 * @throws {Fault} `invalid_argument` for an invalid URL; `failed_precondition` with reason `redis_is_cluster`
 * for a Redis Cluster (use `RedisClient`), or with reason `redis_tls_files` for unusable TLS files.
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
 * Like {@link parseRedisUrl}, but rejects a Redis Cluster.
 * @throws {Fault} see {@link openRedis}.
 */
export function parsePrimaryUrl(url: string): RedisAddress {
  const address = parseRedisUrl(url);
  if (address.mode === 'cluster') throw isCluster();
  return address;
}

/** Logs the connection errors of a client, and returns its `reasonOf` function. */
export function reasonsOf(client: Redis | Cluster, logger: Logger): RedisConnection['reasonOf'] {
  logOutages(client, logger);
  let lastError: Error | undefined;
  let lastAtMs = 0;
  const recordError = (error: Error): void => {
    lastAtMs = performance.now();
    lastError = error;
  };
  client.on('error', recordError);
  client.on('node error', recordError);
  client.on('ready', () => (lastError = undefined));
  const hasOwnCause = (error: unknown): boolean => error instanceof Fault || isReply(error);
  return (error) => {
    // In a cluster, one node may have recovered while another fails, so an old error is not reported.
    const isCurrent = performance.now() - lastAtMs < REASON_MS_MAX;
    return hasOwnCause(error) || !isCurrent ? error : (lastError ?? error);
  };
}

/**
 * Reconnects a client that ioredis ended permanently. That happens when a Sentinel announces a failover while
 * the client is reconnecting.
 */
export function revive(redis: Redis): void {
  let isCutOff = false;
  // A client that its owner closed emits no error.
  redis.on('error', (error: Error) => (isCutOff = isClosed(error)));
  redis.on('end', () => {
    const isWanted = isCutOff && typeof redis.options.retryStrategy?.(1) === 'number';
    isCutOff = false;
    // Reconnect synchronously: after a delay, the owner might have closed the client.
    if (isWanted) redis.connect().catch(() => undefined);
  });
}

/** Reloads the password or credentials file for each new connection of a client. */
export function renewPassword(client: Redis | Cluster, address: RedisAddress): void {
  if (address.passwordFile === undefined && address.credentialsFile === undefined) return;
  const renew = (redis: Redis): void => {
    // The file can be missing briefly while it is replaced. Keep the previous login in that case.
    const { user, password } = readLogin(address);
    if (password !== undefined) Object.assign(redis.options, { username: user, password });
  };
  if (client instanceof Cluster) client.on('+node', renew);
  else client.on('close', () => renew(client));
}

/** The result has no password if the file is unreadable. */
function readLogin(address: RedisAddress): Record<'user' | 'password', string | undefined> {
  const { user, password, passwordFile, credentialsFile } = address;
  try {
    if (credentialsFile !== undefined) {
      const credentials = readCredentials(dirname(credentialsFile), basename(credentialsFile));
      return { user: credentials.username, password: credentials.password };
    }
    if (passwordFile === undefined) return { user, password };
    return { user, password: decodeText(readFileSync(passwordFile), { source: passwordFile }).trim() };
  } catch {
    return { user, password: undefined };
  }
}

/**
 * Returns `url` with its login replaced by the credentials `name` in `directory`. The result names the file
 * and does not contain the password.
 * @throws {Fault} like {@link readCredentials}, if the file is not usable now.
 */
export function withCredentials(url: string, directory: string | undefined, name: string): string {
  readCredentials(directory, name);
  const { user: _user, password: _password, passwordFile: _file, ...address } = parseRedisUrl(url);
  return formatRedisUrl({ ...address, credentialsFile: resolve(directory ?? '', name) });
}

/** Converts an address to ioredis options. For a cluster, the result does not include the nodes. */
export function optionsOf(address: RedisAddress, options: RedisOptions = {}): RedisOptions {
  const { mode, nodes, database: db, isTls, sentinel, primary } = address;
  const { user, password } = readLogin(address);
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
    sentinelReconnectStrategy: () => SENTINEL_RECONNECT_MS,
    // A single-use connection does not retry the Sentinels either.
    sentinelRetryStrategy: options.retryStrategy ?? undefined,
  };
}
