import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { systemClock } from '@ringwatch/kernel/system';
import { Metrics } from '../metrics.ts';
import { Readiness } from '../readiness.ts';
import { HttpListener, type HttpListenerOptions } from './http-listener.ts';

const BODY_BYTES_MAX = 1_000;
const ended: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0)) await end();
});

async function opened(
  options: Partial<HttpListenerOptions> = {},
  prepare?: (listener: HttpListener) => void,
): Promise<HttpListener> {
  const sources = { readiness: new Readiness(), metrics: new Metrics('test'), clock: systemClock };
  const listener = new HttpListener({
    listen: '127.0.0.1',
    bodyBytesMax: BODY_BYTES_MAX,
    rights: { 'POST /echo': 'report' },
    ...sources,
    ...options,
  });
  listener.fastify.post('/echo', async (request) => request.body);
  prepare?.(listener);
  await listener.fastify.listen({ port: 0, host: '127.0.0.1' });
  ended.push(() => listener.fastify.close());
  return listener;
}

async function dial(listener: HttpListener): Promise<Socket> {
  const socket = connect(listener.port, '127.0.0.1');
  ended.unshift(() => socket.destroy());
  socket.on('error', () => undefined);
  await new Promise((resolve) => socket.once('connect', resolve));
  return socket;
}

/** Returns the first response, or `closed`. */
function answer(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    socket.once('data', (data) => resolve(data.toString()));
    socket.once('close', () => resolve('closed'));
  });
}

async function ask(listener: HttpListener, text: string): Promise<string> {
  const socket = await dial(listener);
  socket.write(text);
  return answer(socket);
}

const get = (path: string, host: string): string => `GET ${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`;
const post = (length: number, body = ''): string =>
  'POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n' +
  `Content-Length: ${length}\r\n\r\n${body}`;

test('a foreign host name is refused on loopback, except for /livez', async () => {
  const listener = await opened();
  const refused = await ask(listener, get('/echo', 'evil.example'));
  expect(refused).toMatch(/^HTTP\/1.1 403 /);
  expect(refused).toContain('"reason":"host_not_allowed"');
  for (const path of ['/readyz', '/metrics'])
    expect(await ask(listener, get(path, 'evil.example'))).toMatch(/^HTTP\/1.1 403 /);
  expect(await ask(listener, get('/livez', 'evil.example'))).toMatch(/^HTTP\/1.1 200 /);
  expect(await ask(await opened({ listen: '0.0.0.0' }), get('/echo', 'name.example'))).toMatch(
    /^HTTP\/1.1 404 /,
  );
});

test('a request without Host is refused with a reason, except for health paths and HTTP/1.0', async () => {
  const listener = await opened();
  const refused = await ask(listener, 'GET /echo HTTP/1.1\r\n\r\n');
  expect(refused).toMatch(/^HTTP\/1.1 400 /);
  expect(refused).toContain('"reason":"host_missing"');
  expect(await ask(listener, 'GET /livez HTTP/1.1\r\n\r\n')).toMatch(/^HTTP\/1.1 200 /);
  expect(await ask(listener, 'GET /echo HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1.1 404 /);
});

test.each(['bodyBytesMax', 'bodiesBytesMax', 'idleGraceMs', 'drainGraceMs', 'connectionsMax'])(
  'a non-numeric %s is rejected',
  async (name) => {
    for (const value of ['5', NaN, -1, 1.5, null]) {
      await expect(opened({ [name]: value })).rejects.toMatchObject({ code: 'invalid_argument' });
    }
  },
);

test('a body whose declared size is too large is refused unread', async () => {
  expect(await ask(await opened(), post(BODY_BYTES_MAX + 1))).toMatch(/^HTTP\/1.1 413 /);
});

test('a connection beyond the limit evicts the oldest silent connection', async () => {
  const listener = await opened({ connectionsMax: 2 });
  const first = answer(await dial(listener));
  await dial(listener);
  expect(await ask(listener, get('/livez', 'localhost'))).toMatch(/^HTTP\/1.1 200 /);
  expect(await first).toBe('closed');
});

test.each([
  ['no request', '\0\r\n\r\n', 400, 'malformed_request'],
  ['large headers', `GET / HTTP/1.1\r\nX: ${'x'.repeat(132_000)}\r\n\r\n`, 431, 'headers_too_large'],
])('%s is answered by a problem document', async (_title, text, status, reason) => {
  const said = await ask(await opened(), text);
  expect(said).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
  expect(said).toContain('application/problem+json');
  expect(said).toContain(`"reason":"${reason}"`);
});

test('bodies in flight are refused beyond their total limit, and free capacity when they end', async () => {
  const listener = await opened({ bodiesBytesMax: 2 * BODY_BYTES_MAX });
  const unfinished = [await dial(listener), await dial(listener)];
  for (const socket of unfinished) socket.write(post(BODY_BYTES_MAX, '{'));
  await expect.poll(() => ask(listener, post(1, '1'))).toContain('"reason":"too_many_bodies"');
  expect(await ask(listener, get('/livez', 'localhost'))).toMatch(/^HTTP\/1.1 200 /);
  unfinished[0]?.destroy();
  await expect.poll(() => ask(listener, post(1, '1'))).toMatch(/^HTTP\/1.1 200 /);
  unfinished[1]?.write(`${' '.repeat(BODY_BYTES_MAX - 2)}}`);
  expect(await answer(unfinished[1] as Socket)).toMatch(/^HTTP\/1.1 200 /);
});

test.each([
  ['the body of a write', post(9, '{').replace('/echo', '/echo?a=b'), 'closed'],
  ['the headers of a write', 'POST /echo HTTP/1.1\r\nHo', 'closed'],
  ['the path', 'POST /ec', 'closed'],
  ['the body of another route', post(9, '{').replace('/echo', '/other'), 'HTTP/1.1 408'],
  ['the headers of another route', 'POST /other HTTP/1.1\r\nHo', 'HTTP/1.1 408'],
])('a stall in %s gets the result that its route declares', async (_part, text, result) => {
  const listener = await opened({}, (unopened) => {
    const route = { method: 'post', right: 'report', id: '', summary: '' } as const;
    unopened.declare([
      { ...route, path: '/echo', closesOnTimeout: true },
      { ...route, path: '/other' },
    ]);
    unopened.fastify.post('/other', async () => '');
  });
  const { server } = listener.fastify;
  const accepted = once(server, 'connection') as Promise<[Socket]>;
  const response = ask(listener, text);
  const [socket] = await accepted;
  await expect.poll(() => socket.bytesRead).toBe(text.length);
  // Node measures these timeouts natively, so no fake clock can make them expire.
  Object.assign(server, { headersTimeout: 1, requestTimeout: 1 });
  expect(await response).toContain(result);
});

test('an upgrade that the server declines is an ordinary request, on every version of Node', async () => {
  const listener = await opened();
  const { server } = listener.fastify;
  server.on('upgrade', (_request, socket) => socket.end('upgraded'));
  Object.assign(server, {
    shouldUpgradeCallback: ({ headers }: IncomingMessage) => headers.upgrade === 'websocket',
  });
  const offer = (text: string, protocol: string): string =>
    text.replace('Host:', `Connection: Upgrade\r\nUpgrade: ${protocol}\r\nHost:`);
  const socket = await dial(listener);
  socket.write(offer(get('/livez', 'localhost'), 'h2c'));
  expect(await answer(socket)).toContain('HTTP/1.1 200');
  socket.write(offer(post(3), 'h2c'));
  await once(server, 'request');
  socket.write('[1]');
  expect(await answer(socket)).toMatch(/^HTTP\/1.1 200 .*\[1\]$/s);
  socket.write(offer(get('/live', 'localhost'), 'websocket'));
  expect(await answer(socket)).toBe('upgraded');
});

test('a plugin that needs an hour does not fail the start', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const opening = opened({}, ({ fastify }) => {
    void fastify.register(async () => {
      await vi.advanceTimersByTimeAsync(3_600_000);
    });
  });
  const listener = await opening.finally(() => vi.useRealTimers());
  expect(await ask(listener, get('/livez', 'localhost'))).toContain('HTTP/1.1 200');
});
