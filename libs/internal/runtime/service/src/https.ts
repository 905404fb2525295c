import type { Socket } from 'node:net';
import type { Server as TlsServer, TlsOptions } from 'node:tls';

/** The TLS settings of an HTTPS listener. */
export interface Https {
  readonly options: TlsOptions;
  /** Makes the server present renewed certificates. */
  readonly follow: (server: TlsServer) => void;
  /** Returns the cluster member that the peer's certificate identifies, or undefined for any other client. */
  readonly memberAt: (socket: Socket) => { readonly role: string } | undefined;
}

/** A connection that has not completed its handshake by then is closed. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

export function httpsOptions({ options }: Https): TlsOptions {
  return { ...options, handshakeTimeout: HANDSHAKE_TIMEOUT_MS };
}
