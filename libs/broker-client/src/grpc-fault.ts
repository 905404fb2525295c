/**
 * A gRPC error as the fault that the broker meant: same code, with reason and delay from the trailing
 * metadata.
 */
import { Metadata, status as GrpcStatus, type ServiceError } from '@grpc/grpc-js';
import { Fault, FAULT_CODES, toFault, type FaultCode } from '@ringwatch/kernel';

/** The reason of a fault where no broker was reached, and none has worked for it. */
export const NO_CONNECTION = 'no_connection';
const REASON = 'ringwatch-reason';
const RETRY_AFTER_MS = 'ringwatch-retry-after-ms';

/** @param broker `host:port` that was tried: a connection that did not come about names it. */
export function faultOfGrpc(error: unknown, broker?: string): Fault {
  if (!isServiceError(error)) return toFault(error, 'unavailable');
  const code = codeOf(error.code);
  const unconnected = connectionDetail(error.details, broker);
  const reason = textOf(error.metadata, REASON) ?? (unconnected === undefined ? undefined : NO_CONNECTION);
  const retryAfterMs = Number(textOf(error.metadata, RETRY_AFTER_MS) ?? Number.NaN);
  return new Fault(code, unconnected ?? error.details, {
    cause: error,
    ...(reason !== undefined && { reason }),
    ...(retryAfterMs >= 0 && { retryAfterMs }),
  });
}

/**
 * What kept a connection from coming about, in our words; undefined when `details` says something else.
 * grpc-js says "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1 (time).
 * Resolution note: …", with "undefined" for a cause that it lost.
 */
function connectionDetail(details: string, broker = 'the broker'): string | undefined {
  if (details.startsWith('Name resolution failed')) return `cannot connect to ${broker}: unknown host name`;
  const cause =
    /^No connection established\. Last error: (?:Error: )?(.*?)( \(.*\))?\. Resolution note:/s.exec(
      details,
    )?.[1];
  if (cause === undefined) return undefined;
  return `cannot connect to ${broker}: ${CAUSES[cause] ?? cause}`;
}

const CAUSES: Readonly<Record<string, string>> = {
  undefined: 'no connection came about',
  'Failed to connect': 'the connection was closed at once',
  'Protocol error': 'what listens there does not speak gRPC',
};

/** The code of a fault that a broker wrote into an answer; `unknown` when it is from a newer broker. */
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
    isServiceError(error) && TRANSPORT_CODES.has(error.code) && textOf(error.metadata, REASON) === undefined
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
