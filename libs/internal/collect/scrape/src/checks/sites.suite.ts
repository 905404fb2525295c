/** The responses of real web servers, and a server for them. Each character of a text is one byte. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';

/** @param request the head of the request */
type Respond = string | ((request: string) => string);

/** `cause` is empty if the check passes. With `differs`, only a browser agrees with the check. */
export type Site = readonly [name: string, cause: string, respond: Respond, differs?: 'differs'];

/** A site with a body passes only if the check reads this text. */
export const TEXT = 'welcome';
const LENGTH = `Content-Length: ${TEXT.length}`;
const CHUNKED = 'Transfer-Encoding: chunked';
const CHUNKS = '3\r\nwel\r\n4\r\ncome\r\n0\r\n\r\n';
const INVALID = 'invalid response';
const CLOSED = 'connection closed';

const message = (status: string, headers: readonly string[], body = ''): string =>
  [`HTTP/1.1 ${status}`, ...headers, '', body].join('\r\n');
const ok = (headers: readonly string[], body = TEXT): string => message('200 OK', headers, body);
export const encoded = (encoding: string, body: Buffer): string =>
  ok([`Content-Encoding: ${encoding}`, `Content-Length: ${body.length}`], body.toString('latin1'));
const found = (...headers: string[]): string => message('302 Found', [...headers, 'Content-Length: 0']);
const REFUSAL = message('403 Forbidden', [LENGTH], 'refusal');
const isFirst = (request: string): boolean => request.startsWith('GET / ');

/** Redirects from `/`, and accepts only the request for `target`. */
function redirecting(redirect: string, target: string): Respond {
  return (request) => {
    if (isFirst(request)) return redirect;
    return request.startsWith(`GET ${target} `) ? ok([LENGTH]) : REFUSAL;
  };
}

/** Sets cookies in a redirect to `host`, and accepts only a request whose `Cookie` header is `expected`. */
function withCookies(cookies: readonly string[], expected: string | undefined, host = '127.0.0.1'): Respond {
  return (request) => {
    const port = /^host: .*:(\d+)/im.exec(request)?.[1];
    const headers = cookies.map((cookie) => `Set-Cookie: ${cookie}`);
    if (isFirst(request)) return found(`Location: http://${host}:${port}/shop/cart`, ...headers);
    return /^cookie: (.*)/im.exec(request)?.[1] === expected ? ok([LENGTH]) : REFUSAL;
  };
}

export const HEADS: readonly Site[] = [
  ['two equal lengths', '', ok([LENGTH, LENGTH])],
  ['a list of equal lengths', '', ok(['Content-Length: 7, 7']), 'differs'],
  ['a padded length', '', ok(['Content-Length:\t007 '])],
  ['a length beside chunks', '', ok(['Content-Length: 2', CHUNKED], CHUNKS)],
  ['a blank in a name', '', ok(['Powered By: a', LENGTH])],
  ['a blank after a name', '', ok(['Server : a', 'Content-Length : 7'])],
  ['a blank in a name, and chunks', '', ok(['Powered By: a', CHUNKED], CHUNKS)],
  ['a blank in a name, and a long header', '', ok(['Powered By: a', `Link: ${'a'.repeat(100_000)}`])],
  ['a name that is no token', '', ok(['Gr\xfc\xdfe(1): a', LENGTH]), 'differs'],
  ['a line without a colon', '', ok(['Notice in index.php', LENGTH]), 'differs'],
  ['a folded header', '', ok(['Server: a', '\tb', LENGTH])],
  ['a value in Latin-1', '', ok(['Server: caf\xe9', LENGTH])],
  ['a control character in a value', '', ok(['Server: a\x01b', LENGTH]), 'differs'],
  ['3,000 headers', '', ok([...Array.from({ length: 3_000 }, (_, i) => `H${i}: a`), CHUNKED], CHUNKS)],
  ['lines that end in LF', '', `HTTP/1.1 200 OK\n${LENGTH}\n\n${TEXT}`],
  ['a blank line before the status', '', `\r\n${ok([LENGTH])}`, 'differs'],
  ['a status without a reason', '', message('200', [LENGTH], TEXT)],
  ['two blanks before the status', '', message(' 200 OK', [LENGTH], TEXT)],
  ['HTTP/1.0', '', `HTTP/1.0 200 OK\r\n\r\n${TEXT}`],
  ['HTTP/1.0 that only claims chunks', '', `HTTP/1.0 200 OK\r\n${CHUNKED}\r\n\r\n${TEXT}`],
  ['HTTP/1.2', '', `HTTP/1.2 200 OK\r\n${LENGTH}\r\n\r\n${TEXT}`],
  ['interim responses', '', message('100 Continue', [], message('103 Hints', ['A b: c'], ok([LENGTH])))],
  ['an offer of HTTP/2', '', ok(['Upgrade: h2,h2c', 'Connection: Upgrade', LENGTH])],
  ['a repeated Transfer-Encoding', '', ok([CHUNKED, CHUNKED], CHUNKS), 'differs'],
  ['the Transfer-Encoding identity', '', ok(['Transfer-Encoding: identity', LENGTH]), 'differs'],
  ['a chunk extension and a trailer', '', ok([CHUNKED], `7;a=b\r\n${TEXT}\r\n0\r\nA: b\r\n\r\n`)],
  ['bytes after the body', '', ok([LENGTH], `${TEXT}\nmore`)],
];

export const SITES: readonly Site[] = [
  ...HEADS,
  ['two different lengths', INVALID, ok([LENGTH, 'Content-Length: 8'])],
  ['a negative length', INVALID, ok(['Content-Length: -7'])],
  ['a NUL byte in a value', INVALID, ok(['Server: a\0b', LENGTH])],
  ['a body without a head', INVALID, TEXT],
  ['a head without an end', CLOSED, 'HTTP/1.1 200 OK\r\nServer: a'],
  ['a body that is too short', CLOSED, ok(['Powered By: a', 'Content-Length: 70'])],
  ['chunks without an end', CLOSED, ok(['Powered By: a', CHUNKED], `7\r\n${TEXT}\r\n`)],
  ['an error with a blank in a name', 'status 503', message('503 Busy', ['Powered By: a', LENGTH], TEXT)],

  ['gzip', '', encoded('gzip', gzipSync(TEXT))],
  ['x-gzip in capitals', '', encoded('X-GZIP', gzipSync(TEXT))],
  ['gzip without its checksum', '', encoded('gzip', gzipSync(TEXT).subarray(0, -8))],
  ['bytes after gzip', '', encoded('gzip', Buffer.concat([gzipSync(TEXT), Buffer.from('<!-- 3 ms -->')]))],
  ['deflate', '', encoded('deflate', deflateSync(TEXT))],
  ['deflate without its header', '', encoded('deflate', deflateRawSync(TEXT))],
  ['Brotli', '', encoded('br', brotliCompressSync(TEXT))],
  ['Zstandard', '', encoded('zstd', zstdCompressSync(TEXT))],
  ['two encodings', '', encoded('gzip, br', brotliCompressSync(gzipSync(TEXT)))],
  ['a character set as the encoding', '', encoded('ISO-8859-1', Buffer.from(`${TEXT}\xe9`, 'latin1'))],
  ['plain text that claims gzip', INVALID, encoded('gzip', Buffer.from(`${TEXT} ${TEXT}`)), 'differs'],
  ['no content: 204 with gzip', '', message('204 No Content', ['Content-Encoding: gzip'])],
  ['no content: 204 with a length', '', message('204 No Content', [LENGTH])],
  ['no content: 204 with chunks', '', message('204 No Content', [CHUNKED])],
  ['no content: 200 with Brotli', '', encoded('br', Buffer.alloc(0))],

  ['a Location in UTF-8', '', redirecting(found('Location: /voil\xc3\xa0'), '/voil%C3%A0')],
  ['a Location in Latin-1', '', redirecting(found('Location: /caf\xe9'), '/caf%E9')],
  ['a Location with a blank and a fragment', '', redirecting(found('Location: a b#c'), '/a%20b')],
  ['a Location with only a query', '', redirecting(found('Location: ?a=1'), '/?a=1')],
  ['a repeated Location', '', redirecting(found('Location: /a', 'Location: /a'), '/a')],
  ['a redirect with two lengths', '', redirecting(found('Location: /a', 'Content-Length: 0'), '/a')],
  ['a redirect with a cut body', '', redirecting(message('308 Moved', ['Location: /a', LENGTH]), '/a')],
  ['a redirect without a Location', 'status 302', found()],

  [
    'a redirect to itself that needs a cookie',
    '',
    (request) => (request.includes('id=1') ? ok([LENGTH]) : found('Location: /', 'Set-Cookie: id=1')),
  ],
  ['two cookies', '', withCookies(['a=1; HttpOnly', 'b=x=="; Path=/none', 'c=2; Path=/shop'], 'c=2; a=1')],
  ['a replaced cookie', '', withCookies(['a=1', 'a=2; Expires=Fri, 01-Jan-2100 00:00:00 GMT'], 'a=2')],
  ['a deleted cookie', '', withCookies(['a=1', 'a=; Max-Age=0'], undefined)],
  ['an expired cookie', '', withCookies(['a=1; Expires=Thu, 01 Jan 1970 00:00:01 GMT'], undefined)],
  ['a cookie for a similar path', '', withCookies(['a=1; Path=/sho'], undefined)],
  ['cookies before another host', '', withCookies(['a=1', 'b=2; Domain=localhost'], undefined, 'localhost')],
];

/** Starts a server that writes one response to each connection, and closes it. */
export async function serveRaw(respond: Respond): Promise<{ url: string; server: Server }> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (request: Buffer) => {
      socket.end(typeof respond === 'string' ? respond : respond(request.toString('latin1')), 'latin1');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, server };
}
