import { readFileSync } from 'node:fs';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { REDIS_VERSION_MIN, serverRefusal } from './server-probe.ts';
import { urlRefusal } from './server-urls.ts';

async function listening(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A fake Redis that sends the nth reply in response to the nth command of a connection. */
const redisThat = (...replies: readonly string[]): Promise<string> =>
  listening(
    createServer(
      (socket) => void socket.on('error', () => undefined).once('data', () => socket.write(replies.join(''))),
    ),
  );
const consulThat = (listener: RequestListener): Promise<string> => listening(createHttpServer(listener));
const info = (version: string, ...more: readonly string[]): string => {
  const text = ['# Server', `redis_version:${version}`, ...more, ''].join('\r\n');
  return `$${text.length}\r\n${text}\r\n`;
};

test.each([
  'localhost:6379',
  'http://a:6379',
  'redis:a',
  'redis://',
  'redis:///1',
  'REDIS',
  '',
  ' ',
  'a b',
  '//a:1',
  'redis-sentinel://a,b',
  'redis-cluster://a:x',
])('the Redis URL %j is refused', (url) => {
  expect(urlRefusal('Redis', url)).toBe('expected redis://HOST:PORT or rediss://HOST:PORT');
});

test.each(['localhost:8500', 'redis://a:1', 'ftp://a', 'http:a', 'consul://a:8500', ''])(
  'the Consul URL %j is refused',
  (url) => {
    expect(urlRefusal('Consul', url)).toBe('expected http://HOST:PORT or https://HOST:PORT');
  },
);

test('good URLs are taken', () => {
  const groups = ['redis-sentinel://u:p@a:1,b:2/0#main', 'rediss-cluster://a,b'];
  for (const url of ['redis://a', 'rediss://u:p@a:1/2', 'redis://[::1]:6379', 'REDIS://a:1', ...groups])
    expect(urlRefusal('Redis', url)).toBeUndefined();
  for (const url of ['http://a', 'https://a:8501/prefix']) expect(urlRefusal('Consul', url)).toBeUndefined();
});

test.each([
  [
    'a wrong password',
    ['-WRONGPASS invalid username-password pair\r\n', '-NOAUTH x\r\n'],
    'returned an error: WRONGPASS invalid',
  ],
  [
    'a missing password',
    ['-NOAUTH Authentication required.\r\n', '+x\r\n'],
    'returned an error: NOAUTH Authentication required.',
  ],
  ['an old server', ['+OK\r\n', '+PONG\r\n', info('6.0.16')], 'is version 6.0; ringwatch needs 6.2 or later'],
  [
    'a node of a cluster',
    ['+OK\r\n', '+PONG\r\n', info('7.0.15', 'redis_mode:cluster')],
    'runs in cluster mode; use the scheme redis-cluster://',
  ],
  [
    'a node of a Valkey cluster',
    ['+OK\r\n', '+PONG\r\n', info('7.2.4', 'server_mode:cluster')],
    'runs in cluster mode; use the scheme redis-cluster://',
  ],
  [
    'a replica',
    [
      '+OK\r\n',
      '+PONG\r\n',
      info('7.0.15', 'role:slave', 'master_host:a', 'master_port:1', 'slave_read_only:1'),
    ],
    'is a read-only replica of a:1',
  ],
  [
    'a web server',
    ['HTTP/1.1 400 Bad Request\r\n\r\n'],
    'is not a Redis server: it sent "HTTP/1.1 400 Bad Request"',
  ],
  ['an SSH server', ['SSH-2.0-OpenSSH_9.2\r\n'], 'is not a Redis server: it sent "SSH-2.0-OpenSSH_9.2"'],
])('Redis, %s: the error quotes the server and omits the password', async (_title, replies, said) => {
  const [auth, ping, infoReply = info('7.0.15')] = replies;
  const address = await redisThat(auth ?? '', ping ?? '', infoReply);
  const refusal = await serverRefusal('Redis', `redis://:secret@${address}`);
  expect(refusal).toContain(said);
  expect(refusal).not.toContain('secret');
});

test('the primary is resolved through the Sentinels and then probed', async () => {
  const primary = await redisThat('+OK\r\n', '+PONG\r\n', info('7.0.15'));
  const [host = '', port = ''] = primary.split(':');
  const place = `*2\r\n$${host.length}\r\n${host}\r\n$${port.length}\r\n${port}\r\n`;
  const sentinel = await redisThat(place);
  const refusalOf = (name: string, ...sentinels: readonly string[]) =>
    serverRefusal('Redis', `redis-sentinel://:secret@${sentinels.join()}#${name}`);
  expect(await refusalOf('main', '127.0.0.1:1', sentinel)).toBeUndefined();
  expect(await refusalOf('other', await redisThat('*-1\r\n'))).toBe('does not monitor a primary named other');
});

test('a cluster node is accepted for a redis-cluster:// URL', async () => {
  const node = await redisThat('+PONG\r\n', info('7.0.15', 'redis_mode:cluster'));
  expect(await serverRefusal('Redis', `redis-cluster://127.0.0.1:1,${node}`)).toBeUndefined();
  const other = await redisThat('+PONG\r\n', info('7.0.15', 'redis_mode:standalone'));
  expect(await serverRefusal('Redis', `redis-cluster://${other}`)).toBe(
    'runs in standalone mode; use the scheme redis://',
  );
});

test.each(['7.0.15', '6.2.0', '10.0.1'])('Redis %s is taken', async (version) => {
  const address = await redisThat('+PONG\r\n', info(version));
  expect(await serverRefusal('Redis', `redis://${address}`)).toBeUndefined();
});

test('a Redis that denies INFO is accepted', async () => {
  const address = await redisThat(
    '+PONG\r\n',
    "-NOPERM this user has no permissions to run the 'info' command\r\n",
  );
  expect(await serverRefusal('Redis', `redis://${address}`)).toBeUndefined();
});

test.each([
  ['a web server', 200, {}, '<html>', 'is not a Consul agent: it sent "200 <html>"'],
  ['a web server without that page', 404, {}, '', 'is not a Consul agent: it sent "404"'],
  ['a denied token', 403, {}, 'Permission denied', 'returned an error: 403 Permission denied'],
])('Consul, %s: the error quotes the server', async (_title, status, headers, body, said) => {
  const address = await consulThat((_, response) => response.writeHead(status, headers).end(body));
  expect(await serverRefusal('Consul', `http://${address}`, { token: 'secret' })).toBe(said);
});

test('Consul is accepted if it has a leader or elects one soon', async () => {
  let asked = 0;
  const address = await consulThat((_, response) => {
    if (asked++ === 0) response.writeHead(500).end('No cluster leader');
    else response.writeHead(404, { 'x-consul-index': '1', 'x-consul-knownleader': 'true' }).end();
  });
  expect(await serverRefusal('Consul', `http://${address}`)).toBeUndefined();
  expect(asked).toBe(2);
});

test('the minimum Redis version equals that of the apps', () => {
  const source = new URL('../../../../storage/redis-client/src/server-info.ts', import.meta.url);
  expect(readFileSync(source, 'utf8')).toContain(`REDIS_VERSION_MIN = '${REDIS_VERSION_MIN.join('.')}.`);
});
