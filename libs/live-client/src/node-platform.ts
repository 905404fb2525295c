/** Node.js uses the `ws` package, because the built-in WebSocket accepts no CA. */
import { WebSocket } from 'ws';
import type { OpenSocket, Platform } from './ports.ts';

/** WebSocket close code 1006 (RFC 6455 §7.4.1): closed without a close frame. */
const CLOSE_ABNORMAL = 1006;
/** Only this much of the body of a rejected upgrade goes into the error. */
const REJECTION_LENGTH_MAX = 300;

const openSocket: OpenSocket = (url, events, { token, ca, tls }) => {
  const hasOwnCa = ca !== undefined || (tls !== undefined && 'ca' in tls && tls.ca !== undefined);
  const socket = new WebSocket(url, {
    // An intermediate CA is a trust anchor, too.
    ...(hasOwnCa && { allowPartialTrustChain: true }),
    ...tls,
    perMessageDeflate: false,
    ...(token !== undefined && { headers: { authorization: `Bearer ${token}` } }),
    ...(ca !== undefined && { ca }),
  });
  socket.on('message', (data: Buffer) => events.message(data.toString()));
  socket.on('close', (code, reason) => events.closed(code, reason.toString()));
  socket.on('error', (error: NodeJS.ErrnoException) =>
    events.closed(CLOSE_ABNORMAL, error.message || (error.code ?? '')),
  );
  socket.on('unexpected-response', (_request, response) => {
    let body = '';
    response.setEncoding('utf8');
    response.on('data', (text: string) => void (body = (body + text).slice(0, REJECTION_LENGTH_MAX)));
    response.on('error', () => undefined); // 'close' follows.
    response.on('close', () => events.closed(response.statusCode ?? CLOSE_ABNORMAL, describeRejection(body)));
  });
  // A close handshake with an unresponsive gateway would keep the process alive for 30 s.
  return { send: (text) => socket.send(text), close: () => socket.terminate() };
};

/** The gateway responds with plain text or a problem document. A proxy's HTML page is left out. */
function describeRejection(body: string): string {
  const text = /"detail":"((?:[^"\\]|\\.)*)/.exec(body)?.[1] ?? body.trim();
  return text.startsWith('<') ? '' : text;
}

export const platform: Platform = { openSocket, openSession: undefined };
