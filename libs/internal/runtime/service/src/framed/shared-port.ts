/** Separates the connections of the framed transport from those of gRPC, which use the same port. */
import type { Server, Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { MARK } from './frame-socket.ts';

const FIRST_BYTE_TIMEOUT_MS = 10_000;

/**
 * With TLS, a framed client offers no ALPN protocol. Without TLS, its first byte tells it apart.
 * @returns a function that closes the connections that have sent nothing yet.
 */
export function sharePort(http2Server: Server, onFramed: (socket: Socket) => void): () => void {
  const silent = new Set<Socket>();
  if (http2Server instanceof TlsServer) http2Server.on('unknownProtocol', onFramed);
  else {
    // The first listener is Node's own. The others observe the connections of both transports.
    const [serveHttp2] = http2Server.listeners('connection') as [(socket: Socket) => void];
    http2Server.off('connection', serveHttp2);
    http2Server.on('connection', (socket) =>
      peekFirstByte(socket, silent, (byte) => {
        if (byte === MARK) onFramed(socket);
        else serveHttp2.call(http2Server, socket);
      }),
    );
  }
  return () => {
    for (const socket of silent) socket.destroy();
  };
}

function peekFirstByte(socket: Socket, silent: Set<Socket>, onByte: (byte: number) => void): void {
  const close = (): void => void socket.destroy();
  silent.add(socket);
  socket.setTimeout(FIRST_BYTE_TIMEOUT_MS, close);
  socket.on('error', close);
  socket.once('close', () => silent.delete(socket));
  socket.once('readable', () => {
    const received = socket.read() as Buffer | null;
    if (received === null) return close();
    socket.unshift(received);
    socket.setTimeout(0, close);
    silent.delete(socket);
    onByte(received[0] as number);
  });
}
