/**
 * `Fault` is the only error type that crosses package boundaries. Its codes are gRPC's status names, so one
 * table (in libs/internal/runtime/service) maps a fault to a gRPC status and an HTTP status.
 *
 * A fault is an expected failure that callers handle. A failed {@link assert} is a bug and crashes the
 * process. Only a `retryable` fault should be retried unchanged, and `retryAfterMs` is a hint for the delay.
 */

/** All fault codes, in gRPC's order. */
export const FAULT_CODES = [
  'cancelled',
  'unknown',
  'invalid_argument',
  'deadline_exceeded',
  'not_found',
  'already_exists',
  'permission_denied',
  'resource_exhausted',
  'failed_precondition',
  'aborted',
  'out_of_range',
  'unimplemented',
  'internal',
  'unavailable',
  'data_loss',
  'unauthenticated',
] as const;

export type FaultCode = (typeof FAULT_CODES)[number];

export interface FaultOptions {
  readonly cause?: unknown;
  /**
   * A stable, machine-readable reason in snake_case that refines the code, such as `series_key_too_long`.
   * Defaults to the code.
   */
  readonly reason?: string;
  /** How long the caller should wait before retrying, in milliseconds. */
  readonly retryAfterMs?: number;
}

/** An expected failure with a status code, such as invalid input, an unreachable peer or a full queue. */
export class Fault extends Error {
  override readonly name = 'Fault';
  readonly code: FaultCode;
  readonly reason: string;
  readonly retryAfterMs: number | undefined;

  constructor(code: FaultCode, message: string, options: FaultOptions = {}) {
    super(`[${code}] ${message}`, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.reason = options.reason ?? code;
    this.retryAfterMs = options.retryAfterMs;
  }

  /** True when the same request may succeed later without a change. */
  get retryable(): boolean {
    return isRetryable(this.code);
  }

  /** The message without the code prefix, for responses that have a separate code field. */
  get detail(): string {
    return this.message.slice(this.code.length + 3);
  }
}

/** Codes that a client may retry unchanged: `unavailable`, `resource_exhausted`, `aborted`. */
export function isRetryable(code: FaultCode): boolean {
  return code === 'unavailable' || code === 'resource_exhausted' || code === 'aborted';
}

/** Returns `error` if it is a fault. Otherwise wraps it as the cause of a fault with the `fallback` code. */
export function toFault(error: unknown, fallback: FaultCode = 'internal'): Fault {
  if (error instanceof Fault) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new Fault(fallback, message, { cause: error });
}
