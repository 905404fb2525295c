import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { probeEndpoint } from './probe.ts';

test.each([
  ['http', 'HTTP/1.1 204 No Content\r\n\r\n', 'passing'],
  ['http', 'HTTP/1.1 401 Unauthorized\r\n\r\n', 'passing'],
  ['http', 'HTTP/1.1 503 Service Unavailable\r\n\r\n', 'critical'],
  ['http', '+PONG\r\n', 'critical'],
  ['https', 'HTTP/1.1 400 Bad Request\r\n\r\n', 'critical'],
  ['redis', '-NOAUTH Authentication required.\r\n', 'passing'],
  ['redis', '-LOADING Redis is loading\r\n', 'critical'],
  ['redis', undefined, 'critical'],
  ['tcp', undefined, 'passing'],
])('a %s server that responds %j is %s', async (scheme, response, status) => {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', () => response !== undefined && socket.write(response));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = { scheme, host: '127.0.0.1', port: (server.address() as AddressInfo).port, path: '/' };
  const health = await probeEndpoint(endpoint, new AbortController().signal);
  await once(server.close(), 'close');
  expect(health.status).toBe(status);
});
