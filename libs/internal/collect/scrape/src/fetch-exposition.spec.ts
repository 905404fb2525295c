import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { FakeClock } from '@ringwatch/kernel/fake';
import { fetchExposition } from './fetch-exposition.ts';
import { httpGet } from './http-client.ts';

const BYTES_MAX = 10_000;
const clock = new FakeClock();
const GZIP = { 'content-encoding': 'gzip' };
const withOddHeader =
  (rest: string): RequestListener =>
  ({ socket }) =>
    socket.end(`HTTP/1.1 200 OK\r\nMy Server: a\r\n${rest}`);
const ROUTES: Readonly<Record<string, RequestListener>> = {
  '/gzip': (_, response) =>
    response
      .writeHead(200, { ...GZIP, 'content-type': 'application/openmetrics-text; version=1.0.0' })
      .end(gzipSync('a 1\n# EOF\n')),
  '/echo': ({ headers }, response) => response.end(headers.authorization),
  '/moved': (_, response) => response.writeHead(307, { location: '/echo' }).end(),
  '/loop': (_, response) => response.writeHead(302, { location: '/loop' }).end(),
  '/away': (_, response) => response.writeHead(302, { location: `http://localhost:${port}/echo` }).end(),
  '/error': (_, response) => response.writeHead(500).end('a 1\n'),
  '/page': (_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<html>'),
  '/large': (_, response) => response.write(Buffer.alloc(BYTES_MAX + 1)),
  '/bomb': (_, response) => response.writeHead(200, GZIP).end(gzipSync(Buffer.alloc(BYTES_MAX * 100))),
  '/corrupt': (_, response) => response.writeHead(200, GZIP).end(gzipSync('a 1\n').subarray(0, -4)),
  '/brotli': (_, response) =>
    response.writeHead(200, { 'content-encoding': 'br' }).end(brotliCompressSync('a 1\n')),
  '/latin1': (_, response) => response.end(Buffer.from('a{b="é"} 1\n', 'latin1')),
  '/odd-cut': withOddHeader('Content-Length: 9\r\n\r\na 1\n'),
  '/odd-length': withOddHeader('Content-Length: -4\r\n\r\na 1\n'),
  '/odd-chunk': withOddHeader('Transfer-Encoding: chunked\r\n\r\n-4\r\n'),
  '/odd-lengths': withOddHeader('Content-Length: 3\r\nContent-Length: 4\r\n\r\na 12'),
  '/odd-large': withOddHeader(`\r\n${'a'.repeat(BYTES_MAX + 1)}`),
  '/cut': (_, response) => response.write('a 1', () => response.destroy()),
  '/stalled': (_, response) => response.write('a 1', () => void clock.advance(1_000)),
};
const server = createServer((request, response) => ROUTES[request.url ?? '']?.(request, response));
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address() as AddressInfo;
afterAll(async () => {
  server.closeAllConnections();
  await once(server.close(), 'close');
});

const get = (path: string, login = '') =>
  fetchExposition(
    { url: `http://${login}127.0.0.1:${port}${path}`, timeoutMs: 1_000 },
    { bytesMax: BYTES_MAX, clock, signal: new AbortController().signal },
  ).then(({ body, format }) => ({ text: body.toString(), format }));

test('the content type selects the format, and gzip is decompressed', async () => {
  expect(await get('/gzip')).toEqual({ text: 'a 1\n# EOF\n', format: 'openmetrics' });
});

test('credentials in the URL are sent, also after a redirect within the origin', async () => {
  expect(await get('/moved', 'u:p%40@')).toEqual({ text: `Basic ${btoa('u:p@')}`, format: 'text' });
});

test('a redirect to another origin is followed without the credentials', async () => {
  expect(await get('/away', 'u:p@')).toEqual({ text: '', format: 'text' });
  const http = { authorization: { type: 'Bearer', credentials: 't' } };
  const textOf = (path: string) =>
    httpGet(
      {
        url: `http://127.0.0.1:${port}${path}`,
        http,
        headers: {},
        timeoutMs: 1_000,
        clock,
        signal: new AbortController().signal,
      },
      text,
    );
  expect([await textOf('/moved'), await textOf('/away')]).toEqual(['Bearer t', '']);
});

test.each([
  ['/loop', 'redirected more than 10 times'],

  ['/error', 'HTTP status 500'],
  ['/page', 'text/html'],
  ['/large', 'larger than 10000 bytes'],
  ['/bomb', 'larger than 10000 bytes'],
  ['/corrupt', 'gzip data of the response is corrupt'],
  ['/brotli', 'only gzip is supported'],
  ['/latin1', 'not valid UTF-8'],
  ['/odd-cut', 'the request failed'],
  ['/odd-length', 'malformed header'],
  ['/odd-chunk', 'the request failed'],
  ['/odd-lengths', 'malformed header'],
  ['/odd-large', 'larger than 10000 bytes'],
  ['/cut', 'the request failed'],
  ['/stalled', 'no complete response within 1000 ms'],
])('the scrape of %s fails', async (path, message) => {
  await expect(get(path)).rejects.toThrow(message);
  expect(clock.pending).toBe(0);
});
