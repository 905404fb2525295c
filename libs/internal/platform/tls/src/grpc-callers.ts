/** The clients that a gRPC server accepts, and the methods that they may call. */
import type { ServerInterceptor } from '@grpc/grpc-js';
import type { PendingConnections } from './pending-connections.ts';
import type { Role } from './tls-member.ts';

/** Returns the roles that may call a method, such as `/ringwatch.v1.PeerService/Forward`. */
export type RolesOf = (path: string) => readonly Role[];

export interface GrpcCallers {
  /** The roles allowed for each method. Default: every member may call every method. */
  readonly rolesOf?: RolesOf;
  /** True for a method that enforces a certificate's host limit. Others refuse limited certificates. */
  readonly enforcesHostLimit?: (path: string) => boolean;
  /** Authorizes calls from clients without a certificate. Default: such clients are refused. */
  readonly guests?: ServerInterceptor | undefined;
  /** Notified, by peer address, when a token client's call is accepted or refused. */
  readonly observer?: Pick<PendingConnections, 'accept' | 'refuse'>;
}
