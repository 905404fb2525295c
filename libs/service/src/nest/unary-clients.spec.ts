import { ChannelCredentials, Server, ServerCredentials, status, type sendUnaryData } from '@grpc/grpc-js';
import { DroppingProxy } from '@ringwatch/kernel/internal/dropping-proxy';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../tools/services/planted-bug.mjs';
import { UnaryClients } from './unary-clients.ts';

const encode = (value: unknown) => Buffer.from(JSON.stringify(value));
const decode = (bytes: Buffer): unknown => JSON.parse(bytes.toString());
const SERVICE = {
  Ping: {
    path: '/test.Service/Ping',
    requestStream: false,
    responseStream: false,
    requestSerialize: encode,
    requestDeserialize: decode,
    responseSerialize: encode,
    responseDeserialize: decode,
  },
};

/** Lets one call time out on a connection whose handshake is lost, and makes another after the repair. */
async function callAfterTimeout(Subject: typeof UnaryClients) {
  const server = new Server();
  server.addService(SERVICE, { Ping: (_: unknown, done: sendUnaryData<string>) => done(null, 'pong') });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound));
  });
  const proxy = await DroppingProxy.open(port);
  const clients = new Subject({
    package: 'test',
    packageDefinition: { 'test.Service': SERVICE },
    service: 'Service',
    method: 'Ping',
    credentials: ChannelCredentials.createInsecure(),
  });
  const call = () =>
    clients.call(proxy.address, {}, new AbortController().signal).catch((error: unknown) => error);
  try {
    proxy.dropAll();
    expect(await call()).toMatchObject({ code: status.DEADLINE_EXCEEDED });
    proxy.heal();
    return await call();
  } finally {
    clients.close();
    proxy.close();
    server.forceShutdown();
  }
}

test.concurrent('a call that times out gives the next call a new connection', async () => {
  expect(await callAfterTimeout(UnaryClients)).toBe('pong');
});

test.concurrent('that check finds a planted bug', async () => {
  const file = 'nest/unary-clients.ts';
  const planted = await importWithBug<{ UnaryClients: typeof UnaryClients }>(
    new URL('..', import.meta.url),
    [file, 'if (isLost &&', 'if (!isLost &&'],
    file,
  );
  expect(await callAfterTimeout(planted.UnaryClients)).toMatchObject({ code: status.DEADLINE_EXCEEDED });
});
