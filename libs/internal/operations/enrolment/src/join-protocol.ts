/** The HTTP protocol between a joining machine and the gateway. */
import { Fault, isSystemHost } from '@ringwatch/kernel';

export const JOIN_PATHS = {
  /** The CA's certificate in DER, whose SHA-256 is its usual fingerprint. */
  authority: '/api/v1/join/ca.crt',
  /** The query parameter `id` selects the package of an earlier join command. */
  package: '/api/v1/join/agent.tgz',
  /** POST with a join token enrols a host. GET with a host's token returns its grant again. */
  host: '/api/v1/join/host',
} as const;

export const JOIN_TOKEN_VARIABLE = 'RINGWATCH_JOIN_TOKEN';

export interface EnrolRequest {
  readonly hostId: string;
  /** The id of the token that the machine has created, and the SHA-256 of its secret in hex. */
  readonly tokenId: string;
  readonly hash: string;
}

export interface HostGrant {
  readonly hostId: string;
  /** The gRPC addresses of the brokers. */
  readonly brokers: readonly string[];
}

/** The id also names the host's token, and 64 characters is the limit of a Linux host name. */
const HOST_ID = /^[A-Za-z0-9][\w.-]{0,63}$/;
/** The names of machines that were never given one, and ringwatch's own prefix. */
const RESERVED = /^(localhost(\.localdomain)?|ringwatch-system)$/i;
const SHOWN_CHARS_MAX = 80;

/** @throws {Fault} `invalid_argument`, reason `host_id_invalid` or `host_id_reserved`. */
export function checkJoinableId(hostId: string): void {
  const subject = `the host id ${JSON.stringify(hostId.slice(0, SHOWN_CHARS_MAX))}`;
  if (isSystemHost(hostId) || RESERVED.test(hostId)) {
    const detail = `${subject} is reserved; choose another with --host-id`;
    throw new Fault('invalid_argument', detail, { reason: 'host_id_reserved' });
  }
  if (HOST_ID.test(hostId)) return;
  const problem = hostId.includes('*') ? 'is a pattern, and a token is for one host' : 'is invalid';
  const detail = `${subject} ${problem}; use 1 to 64 letters, digits, ".", "_" and "-" in --host-id`;
  throw new Fault('invalid_argument', detail, { reason: 'host_id_invalid' });
}
