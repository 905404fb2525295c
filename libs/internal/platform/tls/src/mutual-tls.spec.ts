import { once } from 'node:events';
import { connect as connectPlainly, type AddressInfo } from 'node:net';
import { connect, createServer, type ConnectionOptions, type Server, type TLSSocket } from 'node:tls';
import { systemClock } from '@ringwatch/kernel/system';
import { Certificates, clientOptions, guardServer, serverOptions } from './index.ts';
import { writeCertificates, type CertificateAuthority } from './authority.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { certify, closeMembers, memberOf, newAuthority } from './fake.ts';

const DAY_MS = 86_400_000;
const asBroker = { roles: ['broker'] } as const;
const welcomed = { roles: ['broker', 'agent'] } as const;

let authority: CertificateAuthority;
let broker: Certificates;
let server: Server;
let port: number;
/** The reasons for the server's refusals. */
const refusals: string[] = [];
/** The offset of the server's clock. */
let aheadMs = 0;

beforeAll(async () => {
  authority = await newAuthority('prod');
  const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs };
  const onRefused = (why: string): void => void refusals.push(why);
  broker = Certificates.open(await certify(authority, 'broker', 'b1'), { clock, onRefused });
  server = createServer(serverOptions(broker));
  guardServer(server, broker, welcomed);
  server.on('secureConnection', (socket) => {
    if (!socket.destroyed) socket.end('welcome');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  ({ port } = server.address() as AddressInfo);
});

afterAll(() => {
  server.close();
  broker.close();
  closeMembers();
});

/** Returns the server's response, or the connection error. */
async function said(options: ConnectionOptions): Promise<string> {
  const socket: TLSSocket = connect({ host: '127.0.0.1', port, ...options });
  let text = '';
  socket.on('data', (data) => (text += data.toString()));
  return new Promise((resolve) => {
    socket.on('error', ({ message }) => resolve(message));
    socket.on('close', () => resolve(text));
  });
}

test('members of a cluster connect', async () => {
  expect(await said(clientOptions(await memberOf(authority, 'agent'), asBroker))).toBe('welcome');
  const named = { ...asBroker, name: 'b1' };
  expect(await said(clientOptions(await memberOf(authority, 'broker', 'b2'), named))).toBe('welcome');
});

test('a client without a certificate, or with one from another CA, is refused', async () => {
  expect(await said({ rejectUnauthorized: false })).not.toBe('welcome');
  expect(refusals.at(-1)).toBe('the peer presented no certificate');
  const other = await newAuthority('prod');
  const stranger = clientOptions(await memberOf(other, 'broker'), asBroker);
  expect(await said(stranger)).toMatch(/self-signed|issuer/);
  expect(await said({ ...stranger, ca: authority.certificate })).not.toBe('welcome');
  expect(refusals.at(-1)).toMatch(/^the peer certificate was rejected: /);
});

async function resumes(options: ConnectionOptions): Promise<boolean> {
  const first = connect({ host: '127.0.0.1', port, ...options });
  const [session] = (await once(first, 'session')) as [Buffer];
  first.destroy();
  const second = connect({ host: '127.0.0.1', port, ...options, session });
  await once(second, 'secureConnect');
  const isResumed = second.isSessionReused();
  second.destroy();
  return isResumed;
}

test('sessions are not resumed, and an expired certificate is refused', async () => {
  const agent = clientOptions(await memberOf(authority, 'agent'), asBroker);
  expect(await resumes(agent)).toBe(false);
  aheadMs = authority.expiresAtMs + DAY_MS - Date.now();
  expect(await said(agent)).not.toBe('welcome');
  aheadMs = 0;
  expect(refusals.at(-1)).toContain('whose certificate has expired');
});

test('stalled handshakes do not lock members out', async () => {
  const silent = Array.from({ length: 300 }, () =>
    connectPlainly(port, '127.0.0.1').on('error', () => undefined),
  );
  await Promise.all(silent.map((socket) => once(socket, 'connect')));
  expect(await said(clientOptions(await memberOf(authority, 'agent'), asBroker))).toBe('welcome');
  await expect.poll(() => silent.filter(({ closed }) => !closed).length).toBeLessThanOrEqual(64);
  for (const socket of silent) socket.destroy();
});

test('TLS 1.2 is refused', async () => {
  const options = clientOptions(await memberOf(authority, 'broker', 'b2'), asBroker);
  expect(await said({ ...options, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' })).toMatch(
    /protocol version/,
  );
});

test('a member with another role or cluster is refused, even with the same CA', async () => {
  expect(await said(clientOptions(await memberOf(authority, 'gateway', 'g1'), asBroker))).not.toBe('welcome');
  expect(refusals.at(-1)).toBe('the peer is gateway g1 of prod, not broker or agent');
  const ofTest = await memberOf(authority, 'broker', 'b2');
  const member = { ...ofTest.current.member, cluster: 'test' };
  const renamed = { current: { ...ofTest.current, member }, nowMs: Date.now } as Certificates;
  expect(await said(clientOptions(renamed, asBroker))).toBe('the peer is broker b1 of prod, not of test');
});

test('a client detects that the server is not the expected member', async () => {
  const agent = await memberOf(authority, 'agent');
  expect(await said(clientOptions(agent, { roles: ['gateway'] }))).toBe(
    'the peer is broker b1 of prod, not gateway',
  );
  expect(await said(clientOptions(agent, { ...asBroker, name: 'b2' }))).toBe(
    'the peer is broker b1 of prod, not b2',
  );
});

test('a server presents a renewed certificate without a restart', async () => {
  const renewed = new Promise((resolve) => broker.onRenewed(resolve));
  const texts = await authority.issue({ role: 'broker', name: 'b1' }, 5);
  await writeCertificates(broker.folder, texts);
  await renewed;
  const agent = await memberOf(authority, 'agent');
  expect(await resumes(clientOptions(agent, asBroker))).toBe(false);
  const socket = connect({ host: '127.0.0.1', port, ...clientOptions(agent, asBroker) });
  await once(socket, 'secureConnect');
  const days = (Date.parse(socket.getPeerCertificate().valid_to) - Date.now()) / 86_400_000;
  expect(Math.round(days)).toBe(5);
  socket.destroy();
});
