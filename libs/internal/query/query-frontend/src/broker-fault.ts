/**
 * Rewrites gRPC's connection errors for clients. gRPC's own text is for logs only. A fault that a broker
 * returned is passed on unchanged.
 */
import { REASON_METADATA } from '@ringwatch/broker-client/internal';
import { Fault, type FaultCode } from '@ringwatch/kernel';

/** Causes of connection failures, by a substring of gRPC's message. */
const CAUSES: readonly (readonly [text: string, words: string])[] = [
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset'],
  ['Name resolution failed', 'unknown host name'],
  ['Protocol error', 'the server does not speak gRPC'],
  ['Failed to connect', 'the connection was closed immediately'],
  ['EAI_AGAIN', 'the host name cannot be resolved at the moment'],
  ['EHOSTUNREACH', 'no route to the host'],
  ['ENETUNREACH', 'no route to the network'],
  ['ETIMEDOUT', 'the connection timed out'],
];

/** Returns `fault` for a client, with a new message if gRPC wrote the original. */
export function brokerFault(fault: Fault): Fault {
  const grpcText = textOfGrpc(fault.cause);
  if (grpcText === undefined) return fault;
  const { code, reason, retryAfterMs } = fault;
  const options = { cause: fault, reason, ...(retryAfterMs !== undefined && { retryAfterMs }) };
  return new Fault(code, `the broker does not answer: ${describe(code, grpcText)}`, options);
}

/** The cause alone, for a message that already names the broker. */
export function brokerTrouble(fault: Fault): string {
  const grpcText = textOfGrpc(fault.cause);
  return grpcText === undefined ? fault.detail : describe(fault.code, grpcText);
}

/** gRPC's own message; undefined for a broker's fault and for an error that is not from gRPC. */
function textOfGrpc(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('details' in error) || !('metadata' in error)) return undefined;
  const { details, metadata } = error as { details: unknown; metadata: { get(key: string): unknown[] } };
  return metadata.get(REASON_METADATA).length > 0 ? undefined : String(details);
}

function describe(code: FaultCode, grpcText: string): string {
  if (code === 'deadline_exceeded') return 'the deadline has passed';
  const cause = CAUSES.find(([error]) => grpcText.includes(error))?.[1];
  if (cause !== undefined) return cause;
  return code === 'unavailable' ? 'no connection' : `the call failed (${code})`;
}
