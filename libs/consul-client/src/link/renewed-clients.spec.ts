/** Tests existing connections when their certificate is renewed or expires. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect, createServer as createTlsServer } from 'node:tls';
import { ConsulKv } from '../index.ts';
import { systemClock } from '@ringwatch/kernel/system';
import { FakeClock } from '@ringwatch/kernel/fake';
import { Certificates, clientOptions, memberAt, serverOptions } from '@ringwatch/tls';
import { guardedGrpc } from '@ringwatch/tls/grpc';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { certify, closeMembers, memberOf, newAuthority } from '@ringwatch/tls/fake';

afterAll(closeMembers);

test('the next Consul request uses the renewed certificate despite keep-alive connections', async () => {
  const authority = await newAuthority();
  const own = await authority.issue({ role: 'config-sync', name: 'c', addresses: ['127.0.0.1'] });
  const shown: (string | undefined)[] = [];
  const options = { ca: own.ca, cert: own.certificate, key: own.key, requestCert: true };
  const server = createServer(options, ({ socket }, response) => {
    shown.push(memberAt(socket)?.name);
    response.writeHead(404, { 'x-consul-index': '1' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  let member = await memberOf(authority, 'broker', 'before');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const kv = new ConsulKv({ url, tls: () => member.current.context });
  onTestFinished(() => {
    kv.close();
    server.close();
  });
  await kv.get('a');
  member = await memberOf(authority, 'broker', 'renewed');
  await kv.get('a');
  expect(shown).toEqual(['before', 'renewed']);
});

test('a gRPC connection is closed when its certificate expires', async () => {
  const authority = await newAuthority();
  const agent = Certificates.open(await certify(authority, 'agent', 'a', 90), {
    clock: systemClock,
    readsOnce: true,
  });
  const clock = new FakeClock(agent.current.expiresAtMs - 200);
  const broker = Certificates.open(await certify(authority, 'broker', 'b'), { clock, readsOnce: true });
  const server = createTlsServer(serverOptions(broker));
  guardedGrpc(broker).onSecureServer(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: '127.0.0.1', port, ...clientOptions(agent, { roles: ['broker'] }) });
  await once(socket.resume(), 'secureConnect');
  await once(socket, 'close');
  expect(broker.refusals).toBe(0);
});
