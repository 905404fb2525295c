/** Converts errors of Node's HTTP parser, which occur before a request exists, to problem documents. */
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { Fault } from '@ringwatch/kernel';
import { HEADER_BYTES_MAX } from './connections.ts';
import { faultToProblem } from './fault-mapping.ts';

/** Handles a server's `clientError` event: sends a problem document and closes the connection. */
export function answerClientError(error: NodeJS.ErrnoException, socket: Socket): void {
  if (error.code === 'ERR_SSL_HTTP_REQUEST') respondWithoutTls(socket);
  // After a failed TLS handshake the client cannot read a response, and Node does not close the socket.
  const isUnsecured = /^(ERR_TLS|ERR_SSL|EPROTO)/.test(error.code ?? '');
  // No response is possible if the client has left or another response has already started.
  if (isUnsecured || error.code === 'ECONNRESET' || !socket.writable || hasResponded(error, socket)) {
    socket.destroy();
    return;
  }
  socket.end(formatResponse(faultOfParser(error.code)));
}

/** The status is 503, because senders drop their batch after a 400, and retry after a closed connection. */
function respondWithoutTls(socket: Socket): void {
  const detail = 'cannot serve plain HTTP: this port uses TLS; use https:// instead of http://';
  // Node keeps the TCP socket below a TLS socket in this field.
  const plain = Reflect.get(socket, '_parent') as Socket | null | undefined;
  plain?.on('error', () => undefined);
  plain?.write(formatResponse(new Fault('unavailable', detail, { reason: 'tls_required' })));
}

function formatResponse(fault: Fault): string {
  const { status, headers, body } = faultToProblem(fault);
  const text = JSON.stringify(body);
  const lines = Object.entries({
    ...headers,
    'content-length': String(Buffer.byteLength(text)),
    connection: 'close',
  }).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n${text}`;
}

/** Oversized headers start a new request, so the finished responses of a reused connection do not count. */
function hasResponded({ code }: NodeJS.ErrnoException, socket: Socket): boolean {
  // Node keeps the unfinished response in this field.
  const isIdle = Reflect.get(socket, '_httpMessage') === null;
  if (code === 'HPE_HEADER_OVERFLOW' && isIdle) return false;
  return socket.bytesWritten > 0;
}

function faultOfParser(code: string | undefined): Fault {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return new Fault(
        'invalid_argument',
        `the URL and headers exceed ${HEADER_BYTES_MAX} bytes; send long parameters by POST`,
        { reason: 'headers_too_large' },
      );
    case 'HPE_CHUNK_EXTENSIONS_OVERFLOW':
      return new Fault('invalid_argument', 'the chunk extensions are too large', {
        reason: 'body_too_large',
      });
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return new Fault('deadline_exceeded', 'the request took too long', { reason: 'request_timeout' });
    default:
      return new Fault('invalid_argument', 'the request is not valid HTTP', { reason: 'malformed_request' });
  }
}
