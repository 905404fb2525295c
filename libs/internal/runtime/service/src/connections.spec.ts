/** A listener must respond within a second while other clients try to exhaust its connections. */
import { once } from 'node:events';
import { createServer, get, type Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { answerClientError } from './client-error.ts';
import { Connections, SERVER_OPTIONS, TrustedProxies, type ConnectionsOptions } from './index.ts';

const ANSWERED_WITHIN_MS = 1_000;
/** Larger than the kernel's socket buffers. */
const LONG = Buffer.alloc(100_000_000, 'x');
const ended: (() => unknown)[] = [];
afterEach(() => {
  for (const end of ended.splice(0)) end();
});

interface Listener {
  readonly port: number;
  readonly connections: Connections;
  readonly server: Server;
  /** Requests for /wait so far. */
  readonly waits: () => number;
}

/** A server that answers /livez at once, reads what is posted, and never answers /wait. */
async function listening(options: ConnectionsOptions = {}): Promise<Listener> {
  let waits = 0;
  const server: Server = createServer(SERVER_OPTIONS, (request, response) => {
    if (request.url === '/wait') {
      waits++;
      return;
    }
    if (request.url === '/long') return void response.end(LONG);
    request.resume();
    request.once('end', () => response.end('alive'));
  });
  server.on('clientError', answerClientError);
  const connections = Connections.of(server, options);
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve));
  ended.push(() => {
    connections.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, connections, server, waits: () => waits };
}

async function dial(port: number, text: string, localAddress = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', localAddress });
  ended.unshift(() => socket.destroy());
  socket.on('error', () => undefined);
  await new Promise((resolve) => socket.once('connect', resolve));
  socket.write(text);
  if (!text.includes('/long')) socket.resume(); // Unread data would delay the close.
  return socket;
}

/** The status of /livez over a connection of its own; rejects after a second. */
function livez(port: number): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const request = get({
      port,
      host: '127.0.0.1',
      path: '/livez',
      agent: false,
      timeout: ANSWERED_WITHIN_MS,
    });
    request.on('response', (response) => resolve(response.resume().statusCode));
    request.on('timeout', () => request.destroy(new Error('not answered within a second')));
    request.on('error', reject);
  });
}

const HEADERS = 'POST /x HTTP/1.1\r\nHost: localhost\r\n';

describe('a listener answers within a second while there are', () => {
  test.each([
    ['connections that say nothing', ''],
    ['half-sent headers', HEADERS],
    ['half-sent bodies', `${HEADERS}Content-Length: 1000\r\n\r\nx`],
    ['half-sent chunks', `${HEADERS}Transfer-Encoding: chunked\r\n\r\n5\r\nab`],
    ['idle connections that were answered', 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n'],
  ])('600 %s', async (_title, text) => {
    const { port, connections, server } = await listening();
    // A burst would overflow the accept queue of 511, and the kernel retries a dropped SYN after a second.
    for (let i = 0; i < 600; i++) await Promise.all([once(server, 'connection'), dial(port, text)]);
    for (let i = 0; i < 5; i++) expect(await livez(port)).toBe(200);
    expect(connections.size).toBeLessThanOrEqual(512);
  });
});

test('connections with unread responses are evicted', async () => {
  const { port, connections } = await listening({ connectionsMax: 20 });
  const dialled = await Promise.all(
    Array.from({ length: 25 }, () => dial(port, 'GET /long HTTP/1.1\r\nHost: localhost\r\n\r\n')),
  );
  // The server shares this thread, so the second must not include its writes to the socket buffers.
  await expect.poll(() => dialled.every((socket) => socket.destroyed || socket.bytesRead > 0)).toBe(true);
  for (let i = 0; i < 5; i++) expect(await livez(port)).toBe(200);
  expect(connections.size).toBeLessThanOrEqual(20);
});

test('pipelined requests are served in order, and too many close the connection', async () => {
  const { port, waits } = await listening();
  const livezOf = (count: number): string => 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(count);
  const some = await dial(
    port,
    `${livezOf(9)}GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`,
  );
  let answers = '';
  some.on('data', (data) => (answers += String(data)));
  await new Promise((resolve) => some.once('close', resolve));
  expect(answers.match(/HTTP\/1.1 200 /g)).toHaveLength(10);
  const many = await dial(port, 'GET /wait HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(200));
  await new Promise((resolve) => many.once('close', resolve));
  expect(waits()).toBe(1);
});

test('a connection whose request is being handled is not evicted: the new one is closed', async () => {
  const { port, connections } = await listening({ connectionsMax: 2 });
  const waiting = 'GET /wait HTTP/1.1\r\nHost: localhost\r\n\r\n';
  const sockets = await Promise.all([dial(port, waiting), dial(port, waiting)]);
  await expect.poll(() => connections.size).toBe(2);
  await expect(livez(port)).rejects.toThrow();
  sockets[0]?.destroy();
  await expect.poll(() => livez(port).catch(() => 0)).toBe(200);
});

test('eviction order is: incomplete request, idle, body in flight', async () => {
  const { port, waits } = await listening({ connectionsMax: 3 });
  const closed: string[] = [];
  const named = async (name: string, text: string): Promise<void> =>
    void (await dial(port, text)).once('close', () => closed.push(name));
  await named('body', `${HEADERS}Content-Length: 1000\r\n\r\nx`);
  await named('idle', 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await named('mute', '');
  const waiting = 'GET /wait HTTP/1.1\r\nHost: localhost\r\n\r\n';
  expect(await livez(port)).toBe(200);
  await expect.poll(() => closed).toEqual(['mute']);
  await dial(port, waiting);
  await expect.poll(() => waits()).toBe(1);
  expect(await livez(port)).toBe(200);
  await expect.poll(() => closed).toEqual(['mute', 'idle']);
  await dial(port, waiting);
  await expect.poll(() => waits()).toBe(2);
  expect(await livez(port)).toBe(200);
  await expect.poll(() => closed).toEqual(['mute', 'idle', 'body']);
});

// Tests connect only from loopback, so only the exemption from the per-address limit can be tested.
test('loopback and trusted proxies are exempt from the per-address limit', async () => {
  const trustedProxies = new TrustedProxies(['10.0.0.0/8']);
  const { port, connections } = await listening({ connectionsPerAddressMax: 1, trustedProxies });
  await Promise.all([dial(port, ''), dial(port, ''), dial(port, '', '127.0.0.9')]);
  await expect.poll(() => connections.size).toBe(3);
});

test.each([0, -1, 1.5, NaN, '9'])('the limit %j is refused', (connectionsMax) => {
  const server = createServer();
  expect(() => Connections.of(server, { connectionsMax: connectionsMax as number })).toThrow(
    expect.objectContaining({ code: 'invalid_argument' }),
  );
});

describe('a parser error is a problem document', () => {
  const answerTo = async (text: string, headersTimeoutMs?: number): Promise<string> => {
    const { port, server } = await listening();
    expect(server).toMatchObject({ headersTimeout: 5_000, requestTimeout: 15_000 });
    if (headersTimeoutMs !== undefined) server.headersTimeout = headersTimeoutMs;
    const socket = await dial(port, text);
    let answer = '';
    socket.on('data', (chunk) => (answer += String(chunk)));
    await new Promise((resolve) => socket.once('close', resolve));
    return answer;
  };

  test.each([
    ['bytes that are not HTTP', '\x16\x03\x01\x02\x00\r\n\r\n', 400, 'malformed_request'],
    ['a bad header', 'GET / HTTP/1.1\r\nHost localhost\r\n\r\n', 400, 'malformed_request'],
    ['two lengths', `${HEADERS}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`, 400, 'malformed_request'],
    ['headers of 132 KB', `GET / HTTP/1.1\r\nX: ${'x'.repeat(132_000)}\r\n\r\n`, 431, 'headers_too_large'],
  ])('%s', async (_title, text, status, reason) => {
    const answer = await answerTo(text);
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
    expect(answer.toLowerCase()).toContain('content-type: application/problem+json');
    expect(JSON.parse(answer.slice(answer.indexOf('\r\n\r\n')))).toMatchObject({ status, reason });
  });

  test('headers that are too slow', async () => {
    const answer = await answerTo('GET / HTTP/1.1\r\n', 50);
    expect(answer).toMatch(/^HTTP\/1.1 408 /);
    expect(answer).toContain('"reason":"request_timeout"');
  });
});
