import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect, createServer, type ConnectionOptions } from 'node:tls';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { writeCertificates } from './authority.ts';
import { Certificates } from './certificates.ts';
import { certify, newAuthority } from './fake.ts';
import { httpsOf, type HttpsOptions } from './process-certificates.ts';

const authority = await newAuthority();
const host = '127.0.0.1';
/** The first suite of the policy with which AWS load balancers reach their targets by default. */
const BALANCER = {
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256',
} as const;

/** The server responds with the protocol version and the member that it has identified. */
async function listen(minVersion?: 'TLS12') {
  const folder = await certify(authority, 'gateway', 'g1');
  const issue = async () =>
    writeCertificates(folder, await authority.issue({ role: 'gateway', name: 'g1', addresses: [host] }));
  await issue();
  const certificates = Certificates.open(folder, { clock: systemClock });
  const https = httpsOf(true, certificates, { asksForCertificates: true, minVersion }) as HttpsOptions;
  const server = createServer(https.options, (socket) => {
    socket.end(`${socket.getProtocol()} ${https.memberAt(socket)?.name ?? 'anonymous'}`);
  });
  https.follow(server);
  onTestFinished(() => {
    server.close();
    certificates.close();
  });
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    request: (options: ConnectionOptions) =>
      text(connect({ host, port, ...certificates.current.context, ...options })),
    renew: () => Promise.all([new Promise((resolve) => certificates.onRenewed(resolve)), issue()]),
  };
}

test('HTTPS refuses TLS 1.2 by default', async () => {
  const { request } = await listen();
  await expect(request(BALANCER)).rejects.toThrow('protocol version');
});

test('TLS12 admits a load balancer, also after a renewal, but a member needs TLS 1.3', async () => {
  const { request, renew } = await listen('TLS12');
  expect(await request(BALANCER)).toBe('TLSv1.2 anonymous');
  await renew();
  expect(await request(BALANCER)).toBe('TLSv1.2 anonymous');
  expect(await request({})).toBe('TLSv1.3 g1');
});

test('TLS12 refuses a suite without authenticated encryption', async () => {
  const { request } = await listen('TLS12');
  await expect(request({ ...BALANCER, ciphers: 'ECDHE-ECDSA-AES128-SHA256' })).rejects.toThrow(
    'handshake failure',
  );
});
