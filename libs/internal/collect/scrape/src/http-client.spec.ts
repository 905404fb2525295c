import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer as createProxy } from 'node:http';
import { createServer } from 'node:https';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { systemClock as clock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { httpGet, type HttpSettings } from './http-client.ts';
import { proxyAt } from './http-proxy.ts';
import { serve, tempFile } from './prometheus/side-by-side.suite.ts';

const get = (url: string, http: HttpSettings = {}) =>
  httpGet({ url, http, headers: {}, timeoutMs: 30_000, clock, signal: new AbortController().signal }, text);

test('a connection is reused, and replaced if the server closes it', async () => {
  let requests = 0;
  const address = await serve(({ socket }, response) => {
    requests++;
    if (requests === 3) socket.destroy();
    else response.end(String(socket.remotePort));
  });
  const port = await get(`http://${address}`);
  expect(await get(`http://${address}`)).toBe(port);
  expect(await get(`http://${address}`)).not.toBe(port);
});

test('a pooled connection serves only requests with its TLS settings', { tags: ['full'] }, async () => {
  const key = { file: tempFile('key.pem', '') };
  const cert = { file: tempFile('cert.pem', '') };
  const flags = 'req -x509 -newkey ed25519 -nodes -subj /CN=exporter'.split(' ');
  execFileSync('openssl', [...flags, '-keyout', key.file, '-out', cert.file], { stdio: 'ignore' });
  const pem = readFileSync(cert.file);
  const server = createServer({
    key: readFileSync(key.file),
    cert: pem,
    ca: pem,
    requestCert: true,
    rejectUnauthorized: false,
  });
  const address = await serve(
    ({ socket }, response) => response.end(String((socket as TLSSocket).authorized)),
    server,
  );
  const url = `https://${address}`;
  expect(await get(url, { tls: { ca: cert, serverName: 'exporter', cert, key } })).toBe('true');
  expect(await get(url, { tls: { ca: cert, serverName: 'exporter' } })).toBe('false');
  expect(await get(url, { tls: { skipsVerification: true } })).toBe('false');
  await expect(get(url)).rejects.toThrow('self-signed');
  await expect(get(url, { tls: { ca: cert } })).rejects.toThrow('does not match');
});

test('a certificate that is rejected in a tunnel fails only its request', { tags: ['full'] }, async () => {
  const [key, cert] = [tempFile('key.pem', ''), tempFile('cert.pem', '')];
  const flags = 'req -x509 -newkey ed25519 -nodes -subj /CN=exporter'.split(' ');
  execFileSync('openssl', [...flags, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) });
  const [host, port] = (await serve((_, response) => response.end('ok'), server)).split(':');
  const tunnels = createProxy().on('connect', (_, client) => {
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, connect(Number(port), host), client, () => undefined);
  });
  const proxy = proxyAt(`http://${await serve(() => undefined, tunnels)}`, '');
  const url = 'https://exporter.invalid';
  const ca = { file: cert };
  for (let round = 0; round < 20; round++) {
    await expect(get(url, { proxy })).rejects.toThrow('self-signed');
    await expect(get(url, { proxy, tls: { ca } })).rejects.toThrow('does not match');
  }
  expect(await get(url, { proxy, tls: { ca, serverName: 'exporter' } })).toBe('ok');
});

test('any certificate of the chain can be the trust anchor', { tags: ['full'] }, async () => {
  const issue = (name: string, issuer?: { key: string; cert: string }) => {
    const files = { key: tempFile('key.pem', ''), cert: tempFile('cert.pem', '') };
    const flags = `req -x509 -newkey ed25519 -nodes -subj /CN=${name}`.split(' ');
    const signer = issuer === undefined ? [] : ['-CA', issuer.cert, '-CAkey', issuer.key];
    execFileSync('openssl', [...flags, ...signer, '-keyout', files.key, '-out', files.cert], {
      stdio: 'ignore',
    });
    return files;
  };
  const intermediate = issue('intermediate', issue('root'));
  const leaf = issue('exporter', intermediate);
  const server = createServer({ key: readFileSync(leaf.key), cert: readFileSync(leaf.cert) });
  const address = await serve((_, response) => response.end('ok'), server);
  const trusting = (file: string) =>
    get(`https://${address}`, { tls: { ca: { file }, serverName: 'exporter' } });
  expect(await trusting(intermediate.cert)).toBe('ok');
  expect(await trusting(leaf.cert)).toBe('ok');
  await expect(trusting(issue('sibling', intermediate).cert)).rejects.toThrow('unable to');
});

test('an IP address as server_name is verified, and is not sent as SNI', async () => {
  const key = tempFile('key.pem', '');
  const ca = { file: tempFile('cert.pem', '') };
  const flags = 'req -x509 -newkey ed25519 -nodes -subj /CN=exporter -addext'.split(' ');
  const names = 'subjectAltName=IP:127.0.0.2,IP:::1,DNS:exporter';
  execFileSync('openssl', [...flags, names, '-keyout', key, '-out', ca.file], { stdio: 'ignore' });
  const server = createServer({ key: readFileSync(key), cert: readFileSync(ca.file) });
  const address = await serve(
    ({ socket }, response) => response.end(`SNI: ${(socket as TLSSocket).servername}`),
    server,
  );
  const expecting = (serverName?: string) => get(`https://${address}`, { tls: { ca, serverName } });

  for (const name of ['127.0.0.2', '::1', '[::1]']) expect(await expecting(name)).toBe('SNI: false');
  expect(await expecting('exporter')).toBe('SNI: exporter');
  // The verified connections are in the pool by now.
  for (const name of ['127.0.0.3', '::2', undefined])
    await expect(expecting(name)).rejects.toThrow('does not match');
});
