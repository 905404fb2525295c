/**
 * What an error of Redis or of its connection means to us:
 *
 * | error | fault |
 * |---|---|
 * | no connection, or no answer in time | `unavailable` |
 * | a reply that passes by itself, or when an operator acts on the server | `unavailable` |
 * | `NOPERM`: the user may not do this | `permission_denied` |
 * | any other reply: this command or its key is wrong | `internal` |
 *
 * The reason is `redis_unavailable` for the first two, `redis_refused` for the others.
 *
 * Redis 7 begins an error that a script met with its code; older servers wrap it: `ERR Error running script
 * (call to f_…): @user_script:9: -READONLY You can't …`. Both are the same failure.
 *
 * 1. Only a code counts, not its letters inside a sentence: it stands at the beginning or behind a dash.
 */
import { Fault } from '@ringwatch/kernel';

const codes = (...names: readonly string[]): RegExp =>
  new RegExp(`(?:^|[\\s:]-|^-)(?:${names.join('|')})\\b`);

/** The server changed its role, loads its data or lost its primary: another one may be ours by now. */
const RECONNECT = codes('READONLY', 'LOADING', 'MASTERDOWN');
/** What passes by itself, or when an operator acts on the server. */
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
/** The key is with another server of the cluster, or on its way there. */
const ELSEWHERE = codes('MOVED', 'ASK', 'TRYAGAIN', 'CLUSTERDOWN');
/** How ioredis refuses a command while it is not connected; the rest of its sentence speaks of options. */
const NOT_CONNECTED = "Stream isn't writeable";

/** `error` of a command as a fault, by the table above; a fault stays as it is. */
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

/** True for an error that the server sent, not the connection. */
export function isReply(error: unknown): error is Error {
  return error instanceof Error && error.name === 'ReplyError';
}

/** True when the connection ended, and neither the server nor the system gave a reason. */
export function isClosed(error: unknown): boolean {
  return error instanceof Error && error.message === 'Connection is closed.';
}

/** True when a command met a connection that had ended, or ended while it waited. */
export function isCut(error: unknown): boolean {
  return isClosed(error) || (error instanceof Error && error.message.startsWith(NOT_CONNECTED));
}

/** True when the user may not run the command, or not on these keys or channels. */
export function isDenied(error: unknown): error is Error {
  return error instanceof Error && error.message.startsWith('NOPERM');
}

/** True when the server does not have the command, for example because it was renamed. */
export function isUnknownCommand(error: unknown): boolean {
  return isReply(error) && error.message.startsWith('ERR unknown command');
}

/** True when a server of a cluster did nothing, because the key is not, or not yet, with it. */
export function isElsewhere(error: unknown): boolean {
  return isReply(error) && ELSEWHERE.test(error.message);
}

/** True when a server did nothing, because it does not know the script of that hash. */
export function isUnknownScript(error: unknown): boolean {
  return isReply(error) && error.message.startsWith('NOSCRIPT');
}

/** True for what trying again cannot cure: a value of another type is under the key. */
export function isWrongType(error: unknown): boolean {
  return error instanceof Error && error.message.includes('WRONGTYPE');
}

/** True when the same command may succeed later: the fault is `unavailable`. */
export function isUnavailableReply(message: string): boolean {
  return UNAVAILABLE.test(message);
}

/** True when the connection must be made anew before the command can succeed. */
export function isReconnectReply(message: string): boolean {
  return RECONNECT.test(message);
}
