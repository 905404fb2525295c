/**
 * Maps Redis errors and connection errors to faults:
 *
 * | error | fault |
 * |---|---|
 * | no connection, or a timeout | `unavailable` |
 * | a transient error, or one that an operator can fix on the server | `unavailable` |
 * | `NOPERM`: the ACL denies the command | `permission_denied` |
 * | any other reply: the command or its key is invalid | `internal` |
 *
 * The reason is `redis_unavailable` for the first two, `redis_refused` for the others.
 *
 * In Redis 7, an error raised inside a script starts with its code. Older servers wrap it: `ERR Error running
 * script (call to f_…): @user_script:9: -READONLY You can't …`. Both are the same failure.
 *
 * A code matches only at the start of the message or after a dash, never as a word inside a sentence.
 */
import { Fault } from '@ringwatch/kernel';

const codes = (...names: readonly string[]): RegExp =>
  new RegExp(`(?:^|[\\s:]-|^-)(?:${names.join('|')})\\b`);

/**
 * The server changed role, is loading its data or lost its primary. Another server may be the primary now.
 */
const RECONNECT = codes('READONLY', 'LOADING', 'MASTERDOWN');
/** Errors that are transient, or that an operator can fix on the server. */
const UNAVAILABLE = codes(
  'READONLY',
  'LOADING',
  'MASTERDOWN',
  'MOVED',
  'ASK',
  'TRYAGAIN',
  'CLUSTERDOWN',
  'NOREPLICAS',
  'BUSY',
  'OOM',
  'MISCONF',
  'NOAUTH',
  'WRONGPASS',
);
/** The key belongs to another cluster node, or is being migrated. */
const ELSEWHERE = codes('MOVED', 'ASK', 'TRYAGAIN', 'CLUSTERDOWN');
/** The start of the error that ioredis raises while disconnected. The rest only describes its options. */
const NOT_CONNECTED = "Stream isn't writeable";

/** Converts the error of a command to a fault, following the table above. A fault is returned unchanged. */
export function redisFault(error: unknown): Fault {
  if (error instanceof Fault) return error;
  const message = error instanceof Error ? error.message : String(error);
  if (isReply(error) && !isUnavailableReply(message)) {
    const code = isDenied(error) ? 'permission_denied' : 'internal';
    return new Fault(code, `Redis refused: ${message}`, { cause: error, reason: 'redis_refused' });
  }
  const why = message.startsWith(NOT_CONNECTED) ? 'not connected' : message;
  return new Fault('unavailable', `Redis is unavailable: ${why}`, {
    cause: error,
    reason: 'redis_unavailable',
  });
}

/** True for an error reply from the server, false for a connection error. */
export function isReply(error: unknown): error is Error {
  return error instanceof Error && error.name === 'ReplyError';
}

/** True if the connection closed without an error from the server or the operating system. */
export function isClosed(error: unknown): boolean {
  return error instanceof Error && error.message === 'Connection is closed.';
}

/** True if the connection was closed before the command was sent or while it was in flight. */
export function isCut(error: unknown): boolean {
  return isClosed(error) || (error instanceof Error && error.message.startsWith(NOT_CONNECTED));
}

/** True if the ACL denies the command, its keys or its channels. */
export function isDenied(error: unknown): error is Error {
  return error instanceof Error && error.message.startsWith('NOPERM');
}

/** True when the server does not have the command, for example because it was renamed. */
export function isUnknownCommand(error: unknown): boolean {
  return isReply(error) && error.message.startsWith('ERR unknown command');
}

/** True if a cluster node did not run the command because it does not currently serve the key. */
export function isElsewhere(error: unknown): boolean {
  return isReply(error) && ELSEWHERE.test(error.message);
}

/** True if the server did not run a script because the hash is not in its script cache. */
export function isUnknownScript(error: unknown): boolean {
  return isReply(error) && error.message.startsWith('NOSCRIPT');
}

/** True if the key holds a value of another type. A retry cannot fix this error. */
export function isWrongType(error: unknown): boolean {
  return error instanceof Error && error.message.includes('WRONGTYPE');
}

/** True when the same command may succeed later: the fault is `unavailable`. */
export function isUnavailableReply(message: string): boolean {
  return UNAVAILABLE.test(message);
}

/** True if the client must reconnect before the command can succeed. */
export function isReconnectReply(message: string): boolean {
  return RECONNECT.test(message);
}
