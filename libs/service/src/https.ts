import type { Socket } from 'node:net';
import type { Server as TlsServer, TlsOptions } from 'node:tls';

/** Has a listener speak TLS. */
export interface Https {
  readonly options: TlsOptions;
  /** Lets the server show renewed certificates. */
  readonly follow: (server: TlsServer) => void;
  /** The process of our cluster at the other end, by its certificate; undefined for every other client. */
  readonly memberAt: (socket: Socket) => { readonly role: string } | undefined;
}

/** A connection that has not shaken hands by then holds no place. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

export function httpsOptions({ options }: Https): TlsOptions {
  return { ...options, handshakeTimeout: HANDSHAKE_TIMEOUT_MS };
}
