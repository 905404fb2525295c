import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { Refusal } from '@ringwatch/alerting';
import { expect, test } from 'vitest';
import {
  listen,
  messageOf,
  NEVER,
  openFolder,
  openMock,
  openReceiver,
  type MockResponse,
} from './receivers.suite.ts';

async function send(url: string, http_config: object = {}, env = {}): Promise<unknown> {
  const receiver = await openReceiver(url, { type: 'slack', http_config }, env);
  return receiver.send(messageOf(1, 'Down'), NEVER).then(
    () => 'sent',
    (error: unknown) => error,
  );
}

test.each<[MockResponse, string, object]>([
  [{ status: 410, body: 'channel_is_archived' }, '410: channel_is_archived', { isPermanent: true }],
  [{ status: 429, headers: { 'retry-after': '30' } }, '429', { isPermanent: false, retryAfterMs: 30_000 }],
  [
    { status: 503, headers: { 'retry-after': 'Fri, 01 Jan 2100 00:00:00 GMT' } },
    '503',
    { retryAfterMs: 3_600_000 },
  ],
  [
    { status: 429, body: '{"description":"Slow down","parameters":{"retry_after":7}}' },
    '429: Slow down',
    { retryAfterMs: 7_000 },
  ],
  [{ status: 400, body: '{"message":"Invalid","errors":["a","b"]}' }, '400: Invalid; a; b', {}],
  [
    { status: 404, body: 'Cannot POST /hooks/SECRET?k=QUERY\nas TOKEN1' },
    '404: Cannot POST xxxxx?k=xxxxx as xxxxx',
    {},
  ],
  [{ status: 403, body: '<html><title>Blocked</title><p>SECRET' }, '403: Blocked', {}],
  [{ status: 302, headers: { location: '/other' } }, '302', { isPermanent: false }],
])("a refusal has the service's reason, and no secret: %j", async (response, reason, fields) => {
  const { address, requests } = await openMock(() => response);
  const error = await send(`http://${address}/hooks/SECRET?k=QUERY`, {
    authorization: { credentials: 'TOKEN1' },
  });
  expect(error).toBeInstanceOf(Refusal);
  expect(error).toMatchObject({ message: `HTTP status ${reason}`, ...fields });
  expect(requests).toMatchObject([
    { headers: { authorization: 'Bearer TOKEN1', 'user-agent': 'ringwatch' } },
  ]);
});

const LOGIN = btoa('me:???pass');

test.each([
  LOGIN,
  LOGIN.replaceAll('=', ''),
  LOGIN.replaceAll('/', '\\/'),
  encodeURIComponent(LOGIN),
  '???pass',
])('a login that the server or the proxy echoes as %s is redacted', async (echo) => {
  const { address } = await openMock(() => ({ status: 401, body: `refused ${echo}` }));
  const redacted = { message: 'HTTP status 401: refused xxxxx' };
  const basic_auth = { username: 'me', password: '???pass' };
  expect(await send(`http://${address}`, { basic_auth })).toMatchObject(redacted);
  const proxy_url = `http://me:%3F%3F%3Fpass@${address}`;
  expect(await send(`http://${address}`, { proxy_url })).toMatchObject(redacted);
});

test('a request that may have arrived is no refusal', async () => {
  const closing = createServer(({ socket }) => socket.destroy());
  const address = await listen(closing);
  expect(await send(`http://${address}`)).not.toBeInstanceOf(Refusal);
  closing.close();
  expect(await send(`http://${address}`)).toBeInstanceOf(Refusal);
});

test('a proxy gets the whole URL and its own credentials', async () => {
  const { address, requests } = await openMock();
  expect(await send('http://u:p%40@chat.invalid/a?b', { proxy_url: `http://me:s%3A@${address}` })).toBe(
    'sent',
  );
  const logins = { authorization: `Basic ${btoa('u:p@')}`, 'proxy-authorization': `Basic ${btoa('me:s:')}` };
  expect(requests).toMatchObject([
    { url: 'http://chat.invalid/a?b', headers: { host: 'chat.invalid', ...logins } },
  ]);
});

test("the environment's proxy is used on request, and not for a loopback address", async () => {
  const proxy = await openMock();
  const direct = await openMock();
  const env = { HTTP_PROXY: proxy.address, NO_PROXY: 'other.invalid' };
  for (const host of ['chat.invalid', direct.address])
    await send(`http://${host}`, { proxy_from_environment: true }, env);
  expect(proxy.requests).toHaveLength(1);
  expect(direct.requests).toHaveLength(1);
});

test('a tunnel carries TLS with a private CA and a client certificate', async () => {
  const save = openFolder();
  const files = { key_file: save('key.pem', ''), cert_file: save('cert.pem', '') };
  const flags = 'req -x509 -newkey ed25519 -nodes -subj /CN=chat.invalid'.split(' ');
  execFileSync('openssl', [...flags, '-keyout', files.key_file, '-out', files.cert_file], {
    stdio: 'ignore',
  });
  const cert = readFileSync(files.cert_file);
  const server = createTlsServer({ key: readFileSync(files.key_file), cert, ca: cert, requestCert: true });
  const service = await openMock(undefined, server);
  const tunnels: (string | undefined)[] = [];
  const proxy = createServer().on('connect', ({ url, headers }, client) => {
    client.on('error', () => undefined);
    if (headers['x-team'] !== 'ops') return void client.end('HTTP/1.1 407 Login\r\n\r\n');
    tunnels.push(url);
    const upstream = connect(Number(service.address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    client.pipe(upstream).pipe(client);
  });
  const refused = { proxy_url: `http://${await listen(proxy)}` };
  const untrusting = { ...refused, proxy_connect_header: { 'X-Team': ['ops'] } };
  const trusting = { ...untrusting, tls_config: { ...files, ca_file: files.cert_file } };
  expect(await send('https://chat.invalid/hook', trusting)).toBe('sent');
  expect(tunnels).toEqual(['chat.invalid:443']);
  expect(service.requests).toMatchObject([{ url: '/hook' }]);
  expect(String(await send('https://other.invalid', trusting))).toContain('does not match');
  expect(String(await send('https://chat.invalid', untrusting))).toContain('self-signed');
  expect(String(await send('https://chat.invalid', refused))).toContain(
    'refused a tunnel with HTTP status 407',
  );
});
