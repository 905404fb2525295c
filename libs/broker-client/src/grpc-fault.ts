/**
 * Converts a gRPC error to a fault with the same code, and with the reason and retry delay from the trailers.
 */
import { Metadata, status as GrpcStatus, type ServiceError } from '@grpc/grpc-js';
import { Fault, FAULT_CODES, toFault, type FaultCode } from '@ringwatch/kernel';

/** The fault reason when no connection was established, so no broker has processed the request. */
export const NO_CONNECTION = 'no_connection';
export const REASON_METADATA = 'ringwatch-reason';
const RETRY_AFTER_MS = 'ringwatch-retry-after-ms';

/** @param broker the `host:port` that was called, for the message of a connection failure. */
export function faultOfGrpc(error: unknown, broker?: string): Fault {
  if (!isServiceError(error)) return toFault(error, 'unavailable');
  const code = codeOf(error.code);
  const unconnected = connectionDetail(error.details, broker);
  const reason =
    textOf(error.metadata, REASON_METADATA) ?? (unconnected === undefined ? undefined : NO_CONNECTION);
  const retryAfterMs = Number(textOf(error.metadata, RETRY_AFTER_MS) ?? Number.NaN);
  return new Fault(code, unconnected ?? error.details, {
    cause: error,
    ...(reason !== undefined && { reason }),
    ...(retryAfterMs >= 0 && { retryAfterMs }),
  });
}

/**
 * Describes a connection failure; undefined if `details` is about something else. grpc-js writes "No
 * connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1 (time). Resolution note: …",
 * with "undefined" if it has lost the cause.
 */
function connectionDetail(details: string, broker = 'the broker'): string | undefined {
  if (details.startsWith('Name resolution failed')) return `cannot connect to ${broker}: unknown host name`;
  const cause =
    /^No connection established\. Last error: (?:Error: )?(.*?)( \(.*\))?\. Resolution note:/s.exec(
      details,
    )?.[1];
  if (cause === undefined) return undefined;
  const remedy = cause.startsWith('self-signed certificate in certificate chain') ? OTHER_CA : '';
  return `cannot connect to ${broker}: ${CAUSES[cause] ?? cause}${remedy}`;
}

const OTHER_CA =
  '; the server has a CA that this client does not trust. If the server was replaced, restore its files, ' +
  'or join this machine again';

const CAUSES: Readonly<Record<string, string>> = {
  undefined: 'no connection was established',
  'Failed to connect': 'the connection was closed immediately',
  'Protocol error': 'the server does not speak gRPC',
};

/** Parses a fault code from a broker's response. A code that only newer brokers know becomes `unknown`. */
export function faultCodeOf(text: string): FaultCode {
  return FAULT_CODES.find((code) => code === text) ?? 'unknown';
}

const TRANSPORT_CODES: ReadonlySet<GrpcStatus> = new Set([
  GrpcStatus.UNAVAILABLE,
  GrpcStatus.CANCELLED,
  GrpcStatus.INTERNAL,
  GrpcStatus.DEADLINE_EXCEEDED,
]);

/** True for an error that gRPC raised on this side. A broker's errors always carry a reason. */
export function isTransportError(error: unknown): boolean {
  return (
    isServiceError(error) &&
    TRANSPORT_CODES.has(error.code) &&
    textOf(error.metadata, REASON_METADATA) === undefined
  );
}

function codeOf(status: GrpcStatus): FaultCode {
  return faultCodeOf((GrpcStatus[status] ?? 'UNKNOWN').toLowerCase());
}

function textOf(metadata: Metadata | undefined, key: string): string | undefined {
  const value = metadata?.get(key)[0];
  return typeof value === 'string' ? value : undefined;
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'details' in error;
}
