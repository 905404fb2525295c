import type { Http2Server } from 'node:http2';
import type { Server } from '@grpc/grpc-js';

/**
 * The HTTP/2 flow-control window. With the default of 64 KiB, a sender of large messages waits for every
 * event-loop tick, which costs a third of the ingest throughput.
 */
const WINDOW_BYTES = 1024 * 1024;

/** Returns the HTTP/2 servers of a bound grpc-js server, through a private field. */
export function http2ServersOf(server: Server): readonly Http2Server[] {
  const { http2Servers } = server as unknown as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> };
  return [...http2Servers.keys()];
}

/** Enlarges the flow-control windows of a bound server. grpc-js has this option only for clients. */
export function widenWindows(server: Server): void {
  for (const http2Server of http2ServersOf(server)) {
    http2Server.on('session', (session) => {
      session.settings({ initialWindowSize: WINDOW_BYTES });
      session.setLocalWindowSize(WINDOW_BYTES);
    });
  }
}
