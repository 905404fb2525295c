import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { listTrustAnchors } from '../../../../tools/services/trust-anchors.mjs';
import { ConsulKv } from '../index.ts';

test.each([
  ['localhost', 'DNS:localhost'],
  ['[::1]', 'IP:::1'],
])('the client verifies the certificate of %s and presents its own', async (host, altName) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-tls-'));
  const files = ['-keyout', 'key.pem', '-out', 'cert.pem'];
  const subject = ['-subj', '/CN=localhost', '-addext', `subjectAltName=${altName}`];
  const args = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', ...files, ...subject];
  execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
  const [cert, key] = ['cert.pem', 'key.pem'].map((name) => readFileSync(join(folder, name), 'utf8'));
  const identity = { cert: cert as string, key: key as string };
  const server = createServer({ ...identity, ca: identity.cert, requestCert: true }, (_, response) => {
    response.writeHead(200, { 'content-type': 'application/json', 'x-consul-index': '4' }).end('[]');
  });
  await new Promise<void>((resolve) => server.listen(0, resolve));
  const url = `https://${host}:${(server.address() as AddressInfo).port}`;
  const trusting = new ConsulKv({ url, tls: { ca: identity.cert, ...identity } });
  const stranger = new ConsulKv({ url, tls: { ca: identity.cert } });
  onTestFinished(() => {
    trusting.close();
    stranger.close();
    server.closeAllConnections();
    server.close();
    rmSync(folder, { recursive: true });
  });
  expect((await trusting.list('')).index).toBe(4);
  await expect(stranger.list('')).rejects.toMatchObject({ code: 'unavailable' });
  await expect(new ConsulKv({ url }).list('')).rejects.toMatchObject({ code: 'unavailable' });
});

test.each([
  ['an object', (ca: string) => ({ ca })],
  ['a function', (ca: string) => () => ({ ca })],
])('every certificate of the chain can be the CA in %s', async (_, toOption) => {
  const anchors = await listTrustAnchors((url, ca) => {
    const kv = new ConsulKv({ url, tls: toOption(ca) });
    kv.list('').catch(() => undefined);
    return () => kv.close();
  });
  expect(anchors).toEqual(['root', 'intermediate', 'leaf']);
});
