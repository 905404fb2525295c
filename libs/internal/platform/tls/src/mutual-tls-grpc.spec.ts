import { once } from 'node:events';
import { connect as connectPlainly, type AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import { promisify } from 'node:util';
import {
  Client,
  credentials as grpcCredentials,
  Server,
  ServerInterceptingCall,
  type ChannelCredentials,
  type ServiceError,
} from '@grpc/grpc-js';
import type { GrpcCallers } from './grpc-callers.ts';
import type { Certificates } from './index.ts';
import { writeCertificates, type CertificateAuthority } from './authority.ts';
import { channelCredentials, guardedGrpc, serverCredentials } from './grpc.ts';
import { clientOptions, serverOptions } from './mutual-tls.ts';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { closeMembers, memberOf, newAuthority } from './fake.ts';

const bytes = (value: Buffer): Buffer => value;
const codec = {
  requestStream: false,
  responseStream: false,
  requestSerialize: bytes,
  requestDeserialize: bytes,
  responseSerialize: bytes,
  responseDeserialize: bytes,
} as const;

let authority: CertificateAuthority;
let broker: Certificates;
let server: Server;
let address: string;
let handled = 0;

beforeAll(async () => {
  authority = await newAuthority('prod');
  broker = await memberOf(authority, 'broker');
  server = new Server();
  const echo = (call: { request: Buffer }, answer: (error: null, reply: Buffer) => void): void => {
    handled++;
    answer(null, call.request);
  };
  const service = { echo: { path: '/s/echo', ...codec }, inner: { path: '/s/inner', ...codec } };
  server.addService(service, { echo, inner: echo });
  const rolesOf = (path: string) =>
    path === '/s/inner' ? (['broker'] as const) : (['broker', 'agent'] as const);
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', serverCredentials(broker, { rolesOf }), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  address = `127.0.0.1:${port}`;
});

afterAll(() => {
  server.forceShutdown();
  closeMembers();
});

async function call(credentials: ChannelCredentials, path = '/s/echo', target = address): Promise<string> {
  const client = new Client(target, credentials, { 'grpc.use_local_subchannel_pool': 1 });
  const answer = new Promise<string>((resolve) => {
    const done = (error: ServiceError | null, reply?: Buffer): void =>
      resolve(error === null ? String(reply) : `${error.code}: ${error.details}`);
    client.makeUnaryRequest(path, bytes, bytes, Buffer.from('hello'), { deadline: Date.now() + 5_000 }, done);
  });
  return answer.finally(() => client.close());
}

test('a member may call only the methods of its role, and other calls reach no handler', async () => {
  const agent = await memberOf(authority, 'agent', 'a1');
  expect(await call(channelCredentials(agent))).toBe('hello');
  const before = handled;
  expect(await call(channelCredentials(agent), '/s/inner')).toBe(
    '7: /s/inner: the peer is agent a1 of prod, not broker',
  );
  expect(handled).toBe(before);
  expect(await call(channelCredentials(broker), '/s/inner')).toBe('hello');
});

test('unauthorized clients and servers with the wrong role are refused', async () => {
  const other = await newAuthority('prod');
  expect(await call(channelCredentials(undefined))).toMatch(/^14: /);
  expect(await call(channelCredentials(await memberOf(other, 'agent')))).toMatch(/^14: .*certificate/);
  const agent = await memberOf(authority, 'agent');
  expect(await call(channelCredentials(agent, ['gateway']))).toMatch(/^14: .*not gateway/);
});

test('the observer is notified of an accepted call without a certificate', async () => {
  const accepted: string[] = [];
  const open = new Server();
  const echo = (_call: unknown, respond: (error: null, reply: Buffer) => void): void =>
    respond(null, Buffer.from('ok'));
  open.addService({ echo: { path: '/s/echo', ...codec } }, { echo });
  const callers: GrpcCallers = {
    observer: { accept: (peer) => void accepted.push(peer), refuse: () => undefined },
    guests: (_method, inner) => new ServerInterceptingCall(inner),
  };
  const port = await promisify(open.bindAsync.bind(open))('127.0.0.1:0', serverCredentials(broker, callers));
  // The broker's certificate has no address to match.
  const anonymous = grpcCredentials.createSsl(Buffer.from(authority.certificate), null, null, {
    checkServerIdentity: () => undefined,
  });
  const response = await call(anonymous, '/s/echo', `localhost:${port}`).finally(() => open.forceShutdown());
  expect(response).toBe('ok');
  expect(accepted).toEqual([expect.stringMatching(/^127\.0\.0\.1:/)]);
});

test('no call fails during a CA rotation', async () => {
  const agent = await memberOf(authority, 'agent');
  const next = await newAuthority('prod');
  const both = `${authority.certificate}${next.certificate}`;
  const steps = [
    { issuer: authority, ca: both },
    { issuer: next, ca: both },
    { issuer: next, ca: next.certificate },
  ];
  for (const { issuer, ca } of steps) {
    for (const certificates of [broker, agent]) {
      const issued = await issuer.issue(certificates.current.member);
      await writeCertificates(certificates.folder, { ...issued, ca });
      // A reload between two of the files is a renewal too, but not the last one of this step.
      await expect.poll(() => certificates.current.context).toMatchObject({ key: issued.key });
      expect(await call(channelCredentials(agent))).toBe('hello');
    }
  }
  // Certificates from the old CA are no longer trusted.
  expect(await call(channelCredentials(await memberOf(authority, 'agent')))).toMatch(/^14: /);
}, 30_000);

test('a handshake completes although hundreds of agents connect after it has begun', async () => {
  const options = clientOptions(await memberOf(authority, 'agent'), { roles: ['broker'] });
  const certificates = await memberOf(authority, 'broker');
  const listener = createServer(serverOptions(certificates), (socket) => socket.end('welcome'));
  guardedGrpc(certificates).onSecureServer(listener);
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const { port } = listener.address() as AddressInfo;
  const sockets = Array.from({ length: 300 }, () => connectPlainly(port, '127.0.0.1'));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    listener.close();
  });
  const countConnections = promisify(listener.getConnections.bind(listener));
  await expect.poll(() => countConnections()).toBe(sockets.length);
  expect(String(await once(connect({ ...options, socket: sockets[0] }), 'data'))).toBe('welcome');
});
