/** Browsers use their built-in WebSocket and WebTransport. */
import { toFault } from '@ringwatch/kernel';
import type { OpenSession, OpenSocket, Platform } from './ports.ts';

/** The part of the browser's WebTransport that is used. The project compiles without DOM types. */
declare const WebTransport:
  | (new (
      url: string,
      options: { serverCertificateHashes?: { algorithm: string; value: Uint8Array }[] },
    ) => {
      readonly ready: Promise<void>;
      readonly closed: Promise<unknown>;
      readonly datagrams: { readonly readable: ReadableStream<Uint8Array> };
      createBidirectionalStream(): Promise<{
        readonly readable: ReadableStream<Uint8Array>;
        readonly writable: WritableStream<Uint8Array>;
      }>;
      close(): void;
    })
  | undefined;

const UNAUTHORIZED = 401;

/** A browser cannot set a header on a WebSocket, so a token is first exchanged for a session cookie. */
const openSocket: OpenSocket = (url, events, { token }) => {
  const abort = new AbortController();
  let socket: WebSocket | undefined;
  const open = async (): Promise<void> => {
    if (token !== undefined) {
      const response = await fetch(new URL('api/v1/session', url.replace(/^ws/, 'http')), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ token }),
        credentials: 'include',
        signal: abort.signal,
      });
      if (response.status === UNAUTHORIZED) return events.closed(UNAUTHORIZED, 'the token is not valid');
      abort.signal.throwIfAborted();
    }
    socket = new WebSocket(url);
    socket.addEventListener('message', ({ data }) => events.message(String(data)));
    socket.addEventListener('close', ({ code, reason }) => events.closed(code, reason));
  };
  open().catch((error: unknown) => events.closed(0, toFault(error).detail));
  return {
    send: (text) => socket?.send(text),
    close: () => {
      abort.abort();
      socket?.close();
    },
  };
};

function sessionOpener(Session: NonNullable<typeof WebTransport>): OpenSession {
  return ({ url, certificateHashes }, events) => {
    const serverCertificateHashes = certificateHashes.map(({ algorithm, value }) => ({
      algorithm,
      value: Uint8Array.from(atob(value), (character) => character.charCodeAt(0)),
    }));
    const session = new Session(url, certificateHashes.length > 0 ? { serverCertificateHashes } : {});
    const fail = (error: unknown): void => events.closed(toFault(error).detail);
    const end = (): void => events.closed('the gateway closed the session');
    const writer = session.ready.then(async () => {
      readAll(session.datagrams.readable, (bytes) => events.datagram(bytes)).catch(fail);
      const stream = await session.createBidirectionalStream();
      readAll(stream.readable, (bytes) => events.stream(bytes)).then(end, fail);
      return stream.writable.getWriter();
    });
    writer.catch(fail);
    session.closed.then(end, fail);
    return {
      send: (bytes) => void writer.then((stream) => stream.write(bytes)).catch(fail),
      close: () => session.close(),
    };
  };
}

async function readAll(stream: ReadableStream<Uint8Array>, onBytes: (bytes: Uint8Array) => void) {
  const reader = stream.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) onBytes(chunk.value);
}

export const platform: Platform = {
  openSocket,
  openSession: typeof WebTransport === 'undefined' ? undefined : sessionOpener(WebTransport),
};
