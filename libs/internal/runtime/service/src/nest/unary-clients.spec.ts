import { setTimeout as delay } from 'node:timers/promises';
import { ChannelCredentials, Server, ServerCredentials, status, type sendUnaryData } from '@grpc/grpc-js';
import { DroppingProxy } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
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

type Fault = (proxy: DroppingProxy, call: () => Promise<unknown>) => Promise<void>;

/** Lets one call time out on a connection whose handshake is lost. */
const loseHandshake: Fault = async (proxy, call) => {
  proxy.dropAll();
  expect(await call()).toMatchObject({ code: status.DEADLINE_EXCEEDED });
  proxy.heal();
};

const loseIdleConnection: Fault = async (proxy, call) => {
  expect(await call()).toBe('pong');
  proxy.dropExisting();
  // grpc-js uses real timers. Each wait ends after its counterpart, however slow the process is.
  await delay(10_100);
  await delay(3_100);
};

async function callAfter(fault: Fault, Subject: typeof UnaryClients) {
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
    await fault(proxy, call);
    return await call();
  } finally {
    clients.close();
    proxy.close();
    server.forceShutdown();
  }
}

test.concurrent('a call that times out gives the next call a new connection', async () => {
  expect(await callAfter(loseHandshake, UnaryClients)).toBe('pong');
});

test.concurrent('keepalive replaces a connection that dies while it is idle', async () => {
  expect(await callAfter(loseIdleConnection, UnaryClients)).toBe('pong');
});

test.concurrent.for([
  ['if (isLost &&', 'if (!isLost &&', loseHandshake],
  ["'grpc.keepalive_time_ms': 10_000,", '', loseIdleConnection],
] as const)('those checks find a planted bug in `%s`', async ([from, to, fault]) => {
  const file = 'nest/unary-clients.ts';
  const planted = await importWithBug<{ UnaryClients: typeof UnaryClients }>(
    new URL('..', import.meta.url),
    [file, from, to],
    file,
  );
  expect(await callAfter(fault, planted.UnaryClients)).toMatchObject({ code: status.DEADLINE_EXCEEDED });
});
