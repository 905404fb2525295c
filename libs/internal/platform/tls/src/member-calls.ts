/** Authorizes the calls of clients that present a certificate, on gRPC and on the framed transport. */
import type { Socket } from 'node:net';
import { TLSSocket, type PeerCertificate } from 'node:tls';
import { status, type StatusObject } from '@grpc/grpc-js';
import type { Certificates } from './certificates.ts';
import type { GrpcCallers } from './grpc-callers.ts';
import { hostLimitIn } from './host-limit.ts';
import { certificateRefusal } from './mutual-tls.ts';
import { memberIn, ROLES } from './tls-member.ts';

const LIMITED_REFUSAL = 'a certificate with a host limit may not call this method; use a token';

type Refusal = Pick<StatusObject, 'code' | 'details'>;

interface MemberCall {
  readonly path: string;
  readonly address: string | undefined;
  /** Undefined unless TLS has verified the certificate against the CA. */
  readonly peerCertificate: PeerCertificate | undefined;
}

/** Returns undefined if the call is allowed. A refusal is also counted and logged. */
export function authorizeMemberCall(
  certificates: Certificates,
  { rolesOf = () => ROLES, enforcesHostLimit }: GrpcCallers,
  { path, address, peerCertificate }: MemberCall,
): Refusal | undefined {
  const isLimited = hostLimitIn(peerCertificate?.subjectaltname) !== undefined;
  const details =
    certificateRefusal(peerCertificate ?? {}, certificates, { roles: rolesOf(path) }) ??
    (isLimited && enforcesHostLimit?.(path) !== true ? LIMITED_REFUSAL : undefined);
  if (details === undefined) return undefined;
  certificates.refused(details, { path, address });
  const isMember = memberIn(peerCertificate?.subjectaltname)?.cluster === certificates.current.member.cluster;
  return {
    code: isMember ? status.PERMISSION_DENIED : status.UNAUTHENTICATED,
    details: `${path}: ${details}`,
  };
}

/**
 * Returns the check of a connection's calls, or undefined for a connection without a verified certificate.
 * Without `certificates` every call is allowed.
 */
export function authorizeMemberSocket(
  certificates: Certificates | undefined,
  callers: GrpcCallers,
  socket: Socket,
): ((path: string) => Refusal | undefined) | undefined {
  if (certificates === undefined) return () => undefined;
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const peerCertificate = socket.getPeerCertificate();
  const address = socket.remoteAddress;
  return (path) => authorizeMemberCall(certificates, callers, { path, address, peerCertificate });
}
