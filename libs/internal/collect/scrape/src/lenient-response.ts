/**
 * Reads a response whose head Go accepts and Node refuses even in its lenient mode, such as one with a blank
 * in a header name or a repeated `Content-Length`. Node still connects and writes the request.
 */
import { IncomingMessage, type ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import { HTTPParser } from 'http-parser-js';

/** The parser's time is quadratic in the length of a header, and it checks this limit after each input. */
const HEADER_BYTES_MAX = 8 * 1024;
const MALFORMED = 'the response has a malformed header; correct the server';
const HEADER_ERRORS = new Set([
  'HPE_INVALID_VERSION',
  'HPE_INVALID_HEADER_TOKEN',
  'HPE_UNEXPECTED_CONTENT_LENGTH',
  'HPE_INVALID_CONTENT_LENGTH',
]);

export function isHeaderError({ code = '' }: NodeJS.ErrnoException): boolean {
  return HEADER_ERRORS.has(code);
}

/** @param request a new request with a connection of its own. */
export function readLeniently(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.on('error', reject);
    request.once('socket', (socket) => {
      const response = new IncomingMessage(socket);
      request.on('error', (error) => {
        if (!response.complete) response.destroy(error);
      });
      replaceParser(
        socket,
        response,
        createParser(response, () => resolve(response)),
      );
    });
  });
}

type Parser = InstanceType<typeof HTTPParser>;

function replaceParser(socket: Socket, response: IncomingMessage, parser: Parser): void {
  socket.removeAllListeners('data');
  socket.prependListener('end', () => parser.finish());
  socket.on('data', (data: Buffer) => {
    try {
      for (let at = 0; at < data.length && !response.complete; at += HEADER_BYTES_MAX) {
        const result = parser.execute(data.subarray(at, at + HEADER_BYTES_MAX));
        if (result instanceof Error) throw result;
      }
      if (response.complete) socket.destroy();
    } catch (error) {
      const isBadLength = (error as NodeJS.ErrnoException).code === 'HPE_INVALID_CONTENT_LENGTH';
      socket.destroy(isBadLength ? new Error(MALFORMED) : (error as Error));
    }
  });
}

function createParser(response: IncomingMessage, onHeaders: () => void): Parser {
  const parser = new HTTPParser(HTTPParser.RESPONSE);
  parser.maxHeaderSize = HEADER_BYTES_MAX;
  parser[HTTPParser.kOnHeadersComplete] = ({ statusCode, headers }) => {
    if (response.complete) throw new Error('a second response follows');
    response.statusCode = statusCode;
    for (let i = 0; i < headers.length; i += 2)
      response.headers[(headers[i] as string).toLowerCase()] ??= headers[i + 1];
    // The parser checks only the first digit of the size of a chunk.
    if (response.headers['transfer-encoding'] !== undefined) throw new Error(MALFORMED);
    onHeaders();
  };
  parser[HTTPParser.kOnBody] = (data, start, length) => response.push(data.subarray(start, start + length));
  parser[HTTPParser.kOnMessageComplete] = () => {
    response.complete = true;
    response.push(null);
  };
  return parser;
}
