/**
 * Maps Consul's errors to faults. Retryable errors become `unavailable`; for all others the caller must
 * change the request.
 */
import { Fault, type FaultCode } from '@ringwatch/kernel';

/**
 * Fault reason while Consul has no reachable leader. The request had no effect, and the state is transient.
 */
export const NO_LEADER = 'consul_no_leader';
/**
 * Consul 1.8.7's messages for a missing leader. `rpc error making call: EOF` is excluded, because that call
 * may have arrived.
 */
const LEADERLESS =
  /No cluster leader|node is not the leader|rpc error getting client|No known Consul servers/;
/** Fault reason when a rate limit or the connection limit of Consul refused the request. */
const BUSY = 'consul_busy';
/**
 * Classifies 5xx responses by their text; any other counts as `unavailable`. Versions after 1.8.7 return 400
 * or 404 for some of these.
 */
const MEANINGS: readonly (readonly [text: RegExp, code: FaultCode, reason: string])[] = [
  [LEADERLESS, 'unavailable', NO_LEADER],
  // Status 503, from a leader whose `request_limits` refused the request before running it.
  [/rate limit exceeded/, 'unavailable', BUSY],
  [/Unknown service/, 'not_found', 'consul_not_found'],
  [/does not have associated TTL|Unknown check/, 'not_found', 'consul_check_unknown'],
  [/invalid session|failed session lookup/, 'failed_precondition', 'consul_session_invalid'],
  [/Invalid Session TTL|Invalid TTL/, 'invalid_argument', 'consul_ttl_invalid'],
  [/Scripts are disabled/, 'failed_precondition', 'consul_scripts_disabled'],
  [/Failed to create boolean expression evaluator/, 'invalid_argument', 'consul_filter_invalid'],
  [/No node found with name/, 'not_found', 'consul_not_found'],
  [/No path to datacenter/, 'unavailable', 'consul_no_path'],
];
/** Errors of a socket that was never connected. */
const NOT_CONNECTED = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);

/** The fields that errors of npm `consul` and of Node's sockets carry; all may be missing. */
interface ConsulError {
  readonly message?: string;
  readonly statusCode?: number;
  readonly isTimeout?: boolean;
  readonly isAbort?: boolean;
  readonly isValidation?: boolean;
  readonly isCodec?: boolean;
  readonly response?: { readonly body?: unknown };
  readonly cause?: unknown;
}

const BODY_CHARS_MAX = 200;

/** Converts an error from a Consul request to a fault. */
export function consulFault(error: unknown): Fault {
  if (error instanceof Fault) return error;
  const { message = String(error), statusCode, response } = error as ConsulError;
  const { isTimeout, isAbort, isValidation, isCodec } = error as ConsulError;
  if (isAbort === true) return new Fault('cancelled', message, { cause: error });
  if (isTimeout === true)
    return new Fault('unavailable', message, { cause: error, reason: 'consul_timeout' });
  if (error instanceof TypeError || isValidation === true || isCodec === true)
    return new Fault('invalid_argument', message, { cause: error, reason: 'consul_call_invalid' });
  if (statusCode === undefined)
    return new Fault('unavailable', message, { cause: error, reason: 'consul_unreachable' });
  const said = bodyText(response?.body);
  const detail =
    statusCode === 301
      ? 'invalid Consul key: a path segment must not be . or .., and only the last may be empty'
      : `Consul answered ${statusCode}${said === '' ? '' : `: ${said}`}`;
  const [code, reason] = meaningOf(statusCode, said);
  return new Fault(code, detail, { cause: error, reason });
}

/** True if the request that failed with `fault` certainly had no effect. */
export function hadNoEffect(fault: Fault): boolean {
  const { cause: socketError } = (fault.cause ?? {}) as ConsulError;
  const { code } = (socketError ?? {}) as { readonly code?: string };
  return isTransient(fault) || (code !== undefined && NOT_CONNECTED.has(code));
}

/** True if the failure is transient, so that a retry on the same address will soon succeed. */
export function isTransient({ reason }: Fault): boolean {
  return reason === NO_LEADER || reason === BUSY;
}

/** True if the request timed out or lost its connection. */
export function isConnectionFailure({ reason }: Fault): boolean {
  return reason === 'consul_timeout' || reason === 'consul_unreachable';
}

function meaningOf(statusCode: number, said: string): readonly [FaultCode, string] {
  // Consul's router redirects to a normalized path, so `/a`, `a//b` and `a/../b` are not valid keys.
  if (statusCode === 301) return ['invalid_argument', 'consul_key_invalid'];
  if (statusCode === 400) return ['invalid_argument', 'consul_bad_request'];
  if (statusCode === 403) return ['permission_denied', 'consul_forbidden'];
  if (statusCode === 404) return ['not_found', 'consul_not_found'];
  if (statusCode === 409)
    return said.includes('Permission denied')
      ? ['permission_denied', 'consul_forbidden']
      : ['aborted', 'consul_conflict'];
  if (statusCode === 413) return ['invalid_argument', 'value_too_large'];
  if (statusCode === 501) return ['unimplemented', 'consul_unsupported'];
  if (statusCode === 429) return ['resource_exhausted', BUSY];
  if (statusCode >= 500) {
    const meaning = MEANINGS.find(([text]) => text.test(said));
    return meaning === undefined ? ['unavailable', 'consul_failing'] : [meaning[1], meaning[2]];
  }
  return ['internal', 'consul_unexpected_status'];
}

/** Returns the error text of a body, or all reasons of a rolled-back transaction. */
function bodyText(body: unknown): string {
  const { Errors: errors } = (body ?? {}) as { readonly Errors?: readonly { readonly What?: string }[] };
  const reasons = Array.isArray(errors) ? errors.map(({ What }) => What).join('; ') : '';
  const text = Buffer.isBuffer(body) ? body.toString('utf8') : typeof body === 'string' ? body : reasons;
  return text.trim().slice(0, BODY_CHARS_MAX);
}
