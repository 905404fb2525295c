/**
 * Keeps the commands and connections that ioredis creates by itself from crashing the process or writing to
 * the wrong database. Every ioredis connection of this package goes through {@link guardConnection}.
 *
 * The table lists all such commands in ioredis 6.2.0. Repeat the audit when you upgrade it.
 *
 * | sent | commands | on failure, ioredis |
 * |---|---|---|
 * | in the handshake | HELLO, AUTH | reconnects |
 * | in the handshake | CLIENT SETINFO, CLIENT SETNAME, READONLY | ignores it |
 * | in the handshake | SELECT | **continues on database 0** |
 * | after a reconnect | SELECT, SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE | emits an error |
 * | after an ASK redirect | ASKING | **leaves the rejection unhandled** |
 * | on a change of role | READONLY, READWRITE | ignores it |
 * | on a duplicate connection | CLUSTER SLOTS | tries the next node |
 * | to a Sentinel | SENTINEL GET-MASTER-ADDR-BY-NAME, SENTINEL SENTINELS | tries the next Sentinel |
 * | to a Sentinel | SUBSCRIBE | ignores it at first; emits an error after a reconnect |
 *
 * INFO, CLUSTER INFO, MONITOR and HIMPORT are sent only with options that this package does not set, and it
 * turns CLIENT MAINT_NOTIFICATIONS off.
 *
 * Tested by guard-connection.contract.spec.ts.
 */
import type { Socket } from 'node:net';
import { Fault } from '@ringwatch/kernel';
import { Redis, type RedisOptions } from 'ioredis';
import { applyConnectionDefaults, NO_HANDOFFS } from './connection-defaults.ts';
import { requireProgress } from './connection-progress.ts';
import { followMissedFailovers } from './missed-failovers.ts';

/** The parts of ioredis that open further connections. */
interface Internals {
  duplicate: (...args: unknown[]) => Redis;
  readonly connector: { stream?: Socket; connectToSentinel?: (...args: unknown[]) => Redis };
}

const ignore = (): void => undefined;

/** As `new Redis(options)`, guarded before the first connection attempt. */
export function createRedis(options: RedisOptions): Redis {
  const { lazyConnect = false } = options;
  const redis = guardConnection(new Redis({ ...NO_HANDOFFS, ...options, lazyConnect: true }));
  redis.options.lazyConnect = lazyConnect;
  if (!lazyConnect) redis.connect().catch(ignore); // The error event reports the cause.
  return redis;
}

/** Guards `redis` and the connections that it opens. Changes this instance only, never the prototype. */
export function guardConnection(redis: Redis): Redis {
  // An unsolicited reply is emitted as an error, which throws without a listener.
  redis.on('error', ignore);
  handleSocketErrors(redis);
  handleRejections(redis);
  requireDatabase(redis);
  applyConnectionDefaults(redis);
  requireProgress(redis);
  followMissedFailovers(redis);
  const internals = redis as unknown as Internals;
  const duplicate = internals.duplicate.bind(redis);
  internals.duplicate = (...args) => guardConnection(duplicate(...args));
  const { connector } = internals;
  const connect = connector.connectToSentinel?.bind(connector);
  if (connect !== undefined) connector.connectToSentinel = (...args) => guardConnection(connect(...args));
  return redis;
}

/**
 * ioredis listens for one error per socket, but a TLS socket can emit several, during its handshake too: for
 * example a reset and an alert. Without a listener, the second error would crash the process.
 */
function handleSocketErrors(redis: Redis): void {
  const { connector } = redis as unknown as Internals;
  let current = connector.stream?.on('error', ignore);
  // A setter also sees the first socket of a client whose constructor has already started to connect.
  Object.defineProperty(connector, 'stream', {
    get: () => current,
    set: (socket: Socket | undefined) => {
      current = socket?.on('error', ignore);
    },
  });
}

/** A caller that awaits ASKING still receives its rejection. */
function handleRejections(redis: Redis): void {
  const send = redis.sendCommand.bind(redis);
  redis.sendCommand = (command, stream) => {
    const reply = send(command, stream);
    if (command.name === 'asking') (reply as Promise<unknown>).catch(ignore);
    return reply;
  };
}

/**
 * Fails the handshake when its SELECT fails. ioredis passes that error to `silentEmit`; when the call throws,
 * it drops the connection before any other command is sent, emits the error and reconnects with backoff.
 */
function requireDatabase(redis: Redis): void {
  const refusals = new WeakSet<object>();
  const select = redis.select.bind(redis);
  redis.select = (...args) => {
    const reply = select(...args);
    if (redis.status !== 'connect') return reply;
    return reply.catch((cause: unknown) => {
      const why = (cause as Error).message;
      const remedy = 'check the database number in the URL and that the user may run SELECT';
      const detail = `cannot select Redis database ${args[0]}: ${why}; ${remedy}`;
      const refusal = new Fault('unavailable', detail, { cause, reason: 'redis_database_refused' });
      refusals.add(refusal);
      throw refusal;
    });
  };
  const emit = redis.silentEmit.bind(redis);
  redis.silentEmit = (event, error) => {
    if (error instanceof Fault && refusals.delete(error)) throw error;
    return emit(event, error);
  };
}
