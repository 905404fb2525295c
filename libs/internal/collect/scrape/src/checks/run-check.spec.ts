import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { brotliCompressSync, constants, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import {
  createTestAuthority,
  startWebServer,
  type TlsIdentity,
  type WebServer,
} from '../../../../../../tools/services/index.mjs';
import { Scraper } from '../scraper.ts';
import { BODY_BYTES_MAX } from './check-http.ts';
import { checkOnce, parseChecks } from './checks.suite.ts';
import { encoded, serveRaw } from './sites.suite.ts';

const authority = createTestAuthority();
const TRUST = { ca_file: authority.caFile };
const BRIEF = { labels: { __scrape_timeout__: '200ms' } };
const greet: RequestListener = (_, response) => response.end('grüß dich');
afterAll(() => authority.remove());

async function serve(handler: RequestListener, identity?: TlsIdentity): Promise<WebServer> {
  const server = await startWebServer(handler, identity);
  onTestFinished(() => server.stop());
  return server;
}

/** Returns the address of a TCP server. */
async function listen(onConnection: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => onConnection(socket.on('error', () => socket.destroy()).resume()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each<[string, RequestListener, object?]>([
  ['status 503', (_, response) => response.writeHead(503).end()],
  ['text not found', greet, { contains: 'gr.ß' }],
  ['timeout', () => undefined, BRIEF],
  ['timeout', (_, response) => response.write('a beginning'), BRIEF],
  ['connection closed', (_, response) => response.destroy()],
  ['response too large', (_, response) => response.end(Buffer.alloc(BODY_BYTES_MAX + 1))],
  ['redirect failed', (_, response) => response.writeHead(302, { location: '/again' }).end()],
  ['redirect failed', (_, response) => response.writeHead(302, { location: 'ftp://127.0.0.1' }).end()],
  ['redirect failed', (_, response) => response.writeHead(302, { location: 'http://[' }).end()],
  ['invalid response', (_, response) => response.socket?.end('SSH-2.0\r\n')],
])('a failed HTTP check has the cause "%s"', async (cause, handler, options) => {
  const { values, failure } = await checkOnce((await serve(handler)).url, options);
  expect(values).toMatchObject({ probe_success: 0, [`probe_failure_info{cause="${cause}"}`]: 1 });
  expect(failure).toMatch(new RegExp(`^${cause}: .`));
});

const FAST_BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } };

test.each<[string, (body: Buffer) => Buffer]>([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
  ['br', (body) => brotliCompressSync(body, FAST_BROTLI)],
  ['zstd', zstdCompressSync],
  ['gzip, gzip', (body) => gzipSync(gzipSync(body))],
])('the size limit applies after the decompression of %s', async (encoding, compress) => {
  const { url, server } = await serveRaw(encoded(encoding, compress(Buffer.alloc(BODY_BYTES_MAX + 1))));
  onTestFinished(() => void server.close());
  expect((await checkOnce(url)).failure).toMatch(/^response too large: /);
});

test('a handshake continues with a server that lacks the renegotiation extension', async () => {
  // A ServerHello of TLS 1.2 with a random value, no session, a cipher, and no extensions.
  const hello = Buffer.from(`160303002a020000260303${'01'.repeat(32)}00c02f00`, 'hex');
  const address = await listen((socket) => socket.once('data', () => socket.end(hello)));
  expect((await checkOnce(`tls://${address}`)).failure).toMatch(/^connection closed: /);
});

test('a rejected certificate has its cause, and its server receives no request', async () => {
  let requests = 0;
  const server = await serve((_, response) => response.end(String(++requests)), authority.issue(-2));
  const url = server.url.replace('//', '//user:secret@');
  const { values, failure } = await checkOnce(url, TRUST);
  const expiry = new Date((values['probe_ssl_earliest_cert_expiry'] as number) * 1_000);
  expect(failure).toContain(`certificate expired on ${expiry.toISOString().slice(0, 10)}: `);
  server.present(authority.issue(30, 'DNS:localhost'));
  expect((await checkOnce(url, TRUST)).failure).toMatch(/^certificate for another name: /);
  server.present(authority.issue(30));
  expect((await checkOnce(url)).failure).toMatch(/^certificate not trusted: .*ca_file/);
  expect((await checkOnce(url, { ca_file: 'absent.pem' })).failure).toMatch(/^ca_file unreadable: /);
  expect(requests).toBe(0);
  expect((await checkOnce(url, TRUST)).failure).toBe('');
});

test('a name is resolved, and sent in SNI and in the Host header', async () => {
  const server = await serve(
    ({ socket, headers }, response) => {
      response.end(`grüß ${(socket as { servername?: string }).servername} ${headers.host}`);
    },
    authority.issue(30, 'DNS:localhost'),
  );
  const address = server.address.replace('127.0.0.1', 'localhost');
  const { values } = await checkOnce(`https://${address}`, {
    ...TRUST,
    contains: `grüß localhost ${address}`,
  });
  expect(values).toMatchObject({ probe_success: 1, probe_ip_protocol: 4 });
});

test('credentials follow a redirect only within their origin', async () => {
  const logins: (string | undefined)[] = [];
  const other = await serve(({ headers }, response) =>
    response.end(String(logins.push(headers.authorization))),
  );
  const first = await serve(({ url, headers }, response) => {
    logins.push(headers.authorization);
    response.writeHead(302, { location: url === '/' ? '/next' : other.url }).end();
  });
  await checkOnce(`http://user:p%40ss@${first.address}`);
  const login = `Basic ${btoa('user:p@ss')}`;
  expect(logins).toEqual([login, login, undefined]);
});

test.each(['tcp', 'tls', 'http', 'https'])(
  'a %s check closes its connection to a silent server',
  async (scheme) => {
    let closed = 0;
    const address = await listen((socket) => socket.on('close', () => closed++));
    const { failure } = await checkOnce(`${scheme}://${address}`, scheme === 'tcp' ? {} : BRIEF);
    expect(failure).toMatch(scheme === 'tcp' ? /^$/ : /^timeout: /);
    await expect.poll(() => closed).toBe(1);
  },
);

test('the process survives checks that end with the TLS handshake', async () => {
  const { address } = await serve(greet, authority.issue(30));
  for (let run = 0; run < 30; run++) expect((await checkOnce(`tls://${address}`, TRUST)).failure).toBe('');
});

test('the scraper lists and logs a failed check with its cause, and without secrets', async () => {
  const server = await serve(greet);
  await server.stop();
  const logger = new MemoryLogger();
  const values = new Map<string, number | undefined>();
  const scraper = new Scraper({
    bytesMax: 1,
    samplesMax: 100,
    clock: systemClock,
    logger,
    onScrape: ({ groups }) => {
      for (const group of groups)
        for (const [i, key] of group.list.readKeys().entries()) values.set(key, group.values[i]);
    },
  });
  onTestFinished(() => scraper.close());
  const url = `http://hidden:hidden@${server.address}/health?key=hidden#hidden`;
  scraper.setTargets(
    'file',
    await parseChecks(`- checks: ["${url}"]\n  labels: { __scrape_interval__: 100ms }`),
  );
  await expect.poll(() => scraper.report().active[0]?.lastError).toMatch(/^connection refused: /);
  expect(scraper.countTargets('down')).toBe(1);
  const labels = `{host_name="web-1",instance="${server.url}/health",job="checks"}`;
  expect(values.get(`up${labels}`)).toBe(1);
  expect(values.get(`probe_success${labels}`)).toBe(0);
  const output = JSON.stringify([scraper.report(), logger.lines, [...values.keys()]]);
  expect(output).toContain('check failed');
  expect(output).not.toContain('hidden');
  await server.restart();
  await expect.poll(() => values.get(`probe_success${labels}`)).toBe(1);
  expect(scraper.countTargets('up')).toBe(1);
});
