/** Uses real TLS servers that require a client certificate, which is the Redis default. */
import { once } from 'node:events';
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { openRedis, PROBE_OPTIONS, RedisClient } from './index.ts';
import { CERTIFICATE_FILES } from '@ringwatch/tls';
import { writeCertificates, type CertificateAuthority } from '@ringwatch/tls/authority';
import { certify, newAuthority } from '@ringwatch/tls/fake';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  askRedis,
  freePort,
  redisTlsSettings,
  startRedis,
  startSentinel,
  type Server,
  testServer,
} from '../../../../../tools/services/index.mjs';

const WAIT = { timeout: 10_000 };
const servers: Server[] = [];
const clients: RedisClient[] = [];
let authority: CertificateAuthority;
let serverFiles: string;

beforeAll(async () => {
  authority = await newAuthority();
  serverFiles = mkdtempSync(join(tmpdir(), 'ringwatch-certificates-'));
  const applicant = { role: 'agent', name: 'redis', addresses: ['127.0.0.1', '::1'] } as const;
  await writeCertificates(serverFiles, await authority.issue(applicant));
});

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await Promise.all(servers.map((server) => server.stop()));
});

/** `port` is a plaintext port for the test's own commands. */
async function start(...more: readonly string[]): Promise<Readonly<Record<'port' | 'tlsPort', number>>> {
  const tlsPort = await freePort();
  const settings = redisTlsSettings(tlsPort, serverFiles).flatMap(([name, value]) => [`--${name}`, value]);
  const server = await startRedis({ args: [...settings, ...more] });
  if (server.reason !== undefined) throw new Error(server.reason);
  servers.push(server);
  return { port: server.port, tlsPort };
}

function filesIn(folder: string): string {
  const { ca, certificate, key } = CERTIFICATE_FILES;
  return `ca-file=${join(folder, ca)}&cert-file=${join(folder, certificate)}&key-file=${join(folder, key)}`;
}

/** Returns a function that pings through one client and yields `PONG` or the error. */
function pinging(url: string): () => Promise<unknown> {
  const client = new RedisClient({ url });
  clients.push(client);
  return () => client.call({ key: 'k', name: 'ping', args: [] }).catch(String);
}

test('a socket that emits several errors during its handshake does not crash the process', async () => {
  const silent = createServer((socket) => socket.on('error', () => undefined).resume()).listen(
    0,
    '127.0.0.1',
  );
  await once(silent, 'listening');
  const url = `rediss://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const { redis } = openRedis(url, { ...PROBE_OPTIONS, connectTimeout: 0 });
  const duplicate = redis.duplicate({ lazyConnect: false });
  redis.connect().catch(() => undefined);
  for (const client of [redis, duplicate]) {
    await expect.poll(() => client.stream, WAIT).toBeDefined();
    client.stream.emit('error', new Error('reset'));
    expect(() => client.stream.emit('error', new Error('alert'))).not.toThrow();
    client.stream.destroy();
  }
  await once(silent.close(), 'close');
});

describe.skipIf(!testServer('redis').available)('redis over TLS', () => {
  test('a client needs a certificate and must trust the server certificate', async () => {
    const at = `rediss://127.0.0.1:${(await start()).tlsPort}`;
    const own = await certify(authority, 'broker', 'b');
    await expect.poll(pinging(`${at}?${filesIn(own)}`), WAIT).toBe('PONG');
    await expect.poll(pinging(`${at}?ca-file=${join(own, 'ca.pem')}`), WAIT).toMatch('certificate required');
    const other = await certify(await newAuthority(), 'broker', 'b');
    await expect.poll(pinging(`${at}?${filesIn(other)}`), WAIT).toMatch(/self-signed|unable to verify/);
  });

  test('TLS 1.2 must be enabled explicitly', async () => {
    const { tlsPort } = await start('--tls-protocols', 'TLSv1.2');
    const url = `rediss://127.0.0.1:${tlsPort}?${filesIn(await certify(authority, 'broker', 'b'))}`;
    await expect.poll(pinging(url), WAIT).toMatch('protocol version');
    await expect.poll(pinging(`${url}&tls-min-version=1.2`), WAIT).toBe('PONG');
  });

  test('each connection reloads the TLS files, or falls back to the last valid set', async () => {
    const { port, tlsPort } = await start();
    const other = await newAuthority();
    const [own, next] = await Promise.all([certify(other, 'broker', 'b'), certify(authority, 'broker', 'b')]);
    const url = `rediss://127.0.0.1:${tlsPort}?${filesIn(own)}`;
    const ping = pinging(url);
    await expect.poll(ping, WAIT).toMatch('certificate');
    cpSync(next, own, { recursive: true });
    await expect.poll(ping, WAIT).toBe('PONG');
    const otherKey = join(await certify(authority, 'broker', 'b'), CERTIFICATE_FILES.key);
    for (const spoil of [
      () => cpSync(otherKey, join(own, CERTIFICATE_FILES.key)),
      () => writeFileSync(join(own, CERTIFICATE_FILES.ca), ''),
    ]) {
      cpSync(next, own, { recursive: true });
      spoil();
      expect(Number(await askRedis(port, 'client', 'kill', 'type', 'normal'))).toBeGreaterThan(0);
      for (const asking of [ping, pinging(url)]) await expect.poll(asking, WAIT).toBe('PONG');
    }
  });

  test('TLS files that were never valid are rejected with their path', () => {
    expect(() => pinging('rediss://127.0.0.1:1?ca-file=/nowhere/ca.pem')).toThrow(
      expect.objectContaining({ reason: 'redis_tls_files', detail: expect.stringContaining('/nowhere') }),
    );
  });

  test('works with Redis Cluster', async () => {
    const { port, tlsPort } = await start(
      ...'--cluster-enabled yes --tls-cluster yes --cluster-announce-ip 127.0.0.1'.split(' '),
    );
    await askRedis(port, 'cluster', 'addslots', ...Array.from({ length: 16_384 }, (_, slot) => String(slot)));
    const url = `rediss-cluster://127.0.0.1:${tlsPort}?${filesIn(await certify(authority, 'broker', 'b'))}`;
    await expect.poll(pinging(url), WAIT).toBe('PONG');
  });

  test('works with Sentinel', async () => {
    const [primary, tlsPort] = [await start(), await freePort()];
    const settings = redisTlsSettings(tlsPort, serverFiles).map((setting) => setting.join(' '));
    const watching = ['tls-replication yes', `sentinel monitor main 127.0.0.1 ${primary.tlsPort} 1`];
    servers.push(await startSentinel([...settings, ...watching]));
    const files = filesIn(await certify(authority, 'broker', 'b'));
    await expect.poll(pinging(`rediss-sentinel://127.0.0.1:${tlsPort}?${files}#main`), WAIT).toBe('PONG');
  });
});

test.each([
  'rediss://localhost:PORT',
  'rediss-cluster://localhost:PORT',
  'rediss-sentinel://localhost:PORT#main',
])('%s sends the host name as SNI', async (form) => {
  const names: string[] = [];
  const server = createTlsServer({
    SNICallback: (name, done) => {
      names.push(name);
      done(new Error('the test needs only the name'));
    },
  }).listen(0, 'localhost');
  await once(server, 'listening');
  const client = new RedisClient({
    url: form.replace('PORT', String((server.address() as AddressInfo).port)),
  });
  await expect.poll(() => names, WAIT).toContain('localhost');
  await client.close();
  await new Promise((resolve) => server.close(resolve));
});

describe.skipIf(!testServer('redis').available)('IPv6 addresses with TLS', () => {
  const BIND = ['--bind', '127.0.0.1', '::1'];

  test('a server, and the primary that a Sentinel names', async () => {
    const { tlsPort } = await start(...BIND);
    const sentinelPort = await freePort();
    const settings = redisTlsSettings(sentinelPort, serverFiles).map((setting) => setting.join(' '));
    const lines = ['bind 127.0.0.1 ::1', 'tls-replication yes', `sentinel monitor main ::1 ${tlsPort} 1`];
    servers.push(await startSentinel([...settings, ...lines]));
    const files = filesIn(serverFiles);
    await expect.poll(pinging(`rediss://[::1]:${tlsPort}?${files}`), WAIT).toBe('PONG');
    await expect.poll(pinging(`rediss-sentinel://[::1]:${sentinelPort}?${files}#main`), WAIT).toBe('PONG');
  });

  test('the node that a cluster names', async () => {
    const cluster = ['--cluster-enabled', 'yes', '--tls-cluster', 'yes', '--cluster-announce-ip', '::1'];
    const { port, tlsPort } = await start(...BIND, ...cluster);
    await askRedis(port, 'cluster', 'addslots', ...Array.from({ length: 16_384 }, (_, slot) => String(slot)));
    await expect
      .poll(pinging(`rediss-cluster://[::1]:${tlsPort}?${filesIn(serverFiles)}`), WAIT)
      .toBe('PONG');
  });
});
