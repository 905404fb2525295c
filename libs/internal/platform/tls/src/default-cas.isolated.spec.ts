import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls, { type ConnectionOptions } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import type { CertificateAuthority } from './authority.ts';
import { trustClusterCa, trustMachineCas } from './default-cas.ts';
import { closeMembers, memberOf, newAuthority } from './fake.ts';
import { clientOptions } from './mutual-tls.ts';

const UNTRUSTED = /SIGNATURE|SELF_SIGNED_CERT_IN_CHAIN/;
/** All CAs name the same cluster, so only the signature tells their members apart. */
const [inFile, inFolder, cluster, stranger] = await Promise.all([
  newAuthority(),
  newAuthority(),
  newAuthority(),
  newAuthority(),
]);
const nodeCas = tls.getCACertificates('default');
const store = mkdtempSync(join(tmpdir(), 'ringwatch-trust-'));
const file = `${store}.pem`;
writeFileSync(file, inFile.certificate);
writeFileSync(join(store, 'company.pem'), inFolder.certificate);
vi.stubEnv('SSL_CERT_FILE', file);
vi.stubEnv('SSL_CERT_DIR', store);
trustMachineCas();
afterAll(closeMembers);

/** Starts an HTTPS server with a broker's certificate. @returns its port. */
async function serve(authority: CertificateAuthority): Promise<number> {
  const { certificate, key } = await authority.issue({
    role: 'broker',
    name: 'b1',
    addresses: ['127.0.0.1'],
  });
  const server = createServer({ cert: certificate, key }, (_request, response) => response.end('welcome'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** Returns `trusted`, or the code of the handshake's error. */
async function connectTo(authority: CertificateAuthority, options: ConnectionOptions = {}): Promise<unknown> {
  const socket = tls.connect({ host: '127.0.0.1', port: await serve(authority), ...options });
  onTestFinished(() => void socket.destroy());
  return once(socket, 'secureConnect').then(
    () => 'trusted',
    ({ code }: NodeJS.ErrnoException) => code,
  );
}

test("a client without its own CAs trusts the machine's, and still Node's", async () => {
  const response = await fetch(`https://127.0.0.1:${await serve(inFile)}`);
  expect(await response.text()).toBe('welcome');
  expect(await connectTo(inFolder)).toBe('trusted');
  expect(await connectTo(stranger)).toMatch(UNTRUSTED);
  const withoutLineBreaks = (pem: string): string => pem.replaceAll('\n', '');
  const loaded = tls.getCACertificates('default').map(withoutLineBreaks);
  expect(loaded).toEqual(expect.arrayContaining(nodeCas.map(withoutLineBreaks)));
});

test("a member trusts only its cluster's CA", async () => {
  const options = clientOptions(await memberOf(cluster, 'agent'), { roles: ['broker'] });
  expect(await connectTo(cluster, options)).toBe('trusted');
  expect(await connectTo(inFile, options)).toMatch(UNTRUSTED);
});

test("a renewal replaces the cluster's CA, and keeps the machine's", async () => {
  trustClusterCa(stranger.certificate);
  expect(await connectTo(stranger)).toBe('trusted');
  trustClusterCa(cluster.certificate);
  expect(await connectTo(cluster)).toBe('trusted');
  expect(await connectTo(stranger)).toMatch(UNTRUSTED);
  expect(await connectTo(inFile)).toBe('trusted');
});

test("a worker thread trusts the machine's CAs and the cluster's", async () => {
  trustClusterCa(cluster.certificate);
  const program = `
    const { parentPort, workerData } = require('node:worker_threads');
    require(workerData.module).trustMachineCas();
    const read = async (port) => (await fetch('https://127.0.0.1:' + port)).text();
    Promise.all(workerData.ports.map(read)).then((texts) => parentPort.postMessage(texts));`;
  const ports = [await serve(inFile), await serve(cluster)];
  const workerData = { module: join(import.meta.dirname, 'default-cas.ts'), ports };
  const worker = new Worker(program, { eval: true, workerData, execArgv: [] });
  onTestFinished(() => worker[Symbol.asyncDispose]());
  expect(await once(worker, 'message')).toEqual([['welcome', 'welcome']]);
});
