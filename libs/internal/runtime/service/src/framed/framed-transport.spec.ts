import { once } from 'node:events';
import { connect as connectHttp2, createServer } from 'node:http2';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { setImmediate as tick, setTimeout as delay } from 'node:timers/promises';
import { status, type ServiceError } from '@grpc/grpc-js';
import { Fault, randomBelow } from '@ringwatch/kernel';
import { DroppingProxy, FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { lastValueFrom, throwError, toArray } from 'rxjs';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { faultToGrpc } from '../fault-mapping.ts';
import { encodeRequest } from './frame-bodies.ts';
import { FrameKind, FrameSocket, HELLO, MARK } from './frame-socket.ts';
import { FramedClient } from './framed-client.ts';
import { FramedServer, type FramedServerOptions } from './framed-server.ts';

interface Request {
  readonly fill: number;
  /** The size of each message of the response. Without sizes, the call fails. */
  readonly sizes: number[];
  readonly hangs?: boolean;
}

const METHOD = {
  path: '/test.Service/Fill',
  requestStream: false,
  responseStream: true,
  requestSerialize: (request: unknown) => Buffer.from(JSON.stringify(request)),
  requestDeserialize: (reader: Buffer) => JSON.parse(Buffer.from(Reflect.get(reader, 'buf')).toString()),
  responseSerialize: vi.fn((message: unknown) => Buffer.alloc(...(message as [number, number]))),
  responseDeserialize: (bytes: Buffer) => `${bytes.length} × ${bytes.at(-1)}`,
};
const SMALL = { fill: 7, sizes: [1] };

afterEach(() => void vi.restoreAllMocks());

async function open(options: Partial<FramedServerOptions> = {}) {
  const clock = new FakeClock();
  const http2 = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(http2, 'listening');
  const { port } = http2.address() as AddressInfo;
  const hanging = new Set<() => void>();
  const server = new FramedServer({
    packageDefinition: { 'test.Service': { Fill: METHOD } },
    http2Servers: () => [http2],
    authorizeSocket: () => () => undefined,
    findStreamMethod: () => undefined,
    onCallEnded: () => undefined,
    drainGraceMs: 1_000,
    clock,
    random: new SeededRandom(1),
    ...options,
  });
  const hang = (signal: AbortSignal) =>
    new Promise<void>((resolve) => {
      hanging.add(resolve);
      signal.addEventListener('abort', () => {
        hanging.delete(resolve);
        resolve();
      });
    });
  server.addHandler(METHOD.path, async ({ fill, sizes, hangs }: Request, signal: AbortSignal) => {
    if (hangs) await hang(signal);
    if (sizes.length > 0) return sizes.map((size) => [size, fill]);
    return throwError(() => faultToGrpc(new Fault('not_found', `no ${fill}`, { reason: 'missing' })));
  });
  server.listen(() => undefined);
  const sockets: Socket[] = [];
  const dial = () => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    sockets.push(socket);
    return socket;
  };
  const client = new FramedClient(dial, clock);
  await client.connect();
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    http2.close();
  });
  const call = (request: Request, callOptions = {}) =>
    lastValueFrom(client.send(METHOD, request, callOptions).pipe(toArray())).catch((error) => error);
  return { clock, server, client, call, hanging, sockets, dial, port };
}

test('HTTP/2 is served on the same port', async () => {
  const { port, call } = await open();
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  const [headers] = await once(session.request().resume(), 'response');
  session.close();
  expect([headers[':status'], await call(SMALL)]).toEqual([200, ['1 × 7']]);
});

test('a server without the transport is tried again only after a pause', async () => {
  const { client, sockets, clock } = await open({ http2Servers: () => [] });
  expect([await client.connect(), sockets.length]).toEqual([false, 1]);
  await clock.advance(5_000);
  expect([await client.connect(), sockets.length]).toEqual([false, 2]);
});

test('a connection and each of its calls must be authorized', async () => {
  const refused = await open({ authorizeSocket: () => undefined });
  expect(refused.client.isReady).toBe(false);
  const refusal = { code: status.PERMISSION_DENIED, details: 'wrong role' };
  const { call } = await open({ authorizeSocket: () => () => refusal });
  expect(await call(SMALL)).toMatchObject(refusal);
});

test('a deadline cancels the call on the server', async () => {
  const { clock, call, hanging } = await open();
  const outcome = call({ ...SMALL, hangs: true }, { deadline: clock.nowMs() + 100 });
  await vi.waitUntil(() => hanging.size === 1);
  await clock.advance(100);
  expect(await outcome).toMatchObject({ code: status.DEADLINE_EXCEEDED });
  await vi.waitUntil(() => hanging.size === 0);
});

test('a response is encoded at the pace of its client, and a small response overtakes it', async () => {
  const { call, sockets } = await open();
  METHOD.responseSerialize.mockClear();
  sockets[0]?.pause();
  const large = call({ fill: 1, sizes: Array.from({ length: 60 }, () => 2 ** 20) });
  const small = call(SMALL);
  await delay(100);
  expect(METHOD.responseSerialize.mock.calls.length).toBeLessThan(30);
  sockets[0]?.resume();
  expect(await Promise.race([large, small])).toEqual(['1 × 7']);
  expect(await large).toHaveLength(60);
});

test('a stopping server finishes its calls, and closes connections that never sent a byte', async () => {
  const { server, client, call, hanging, dial } = await open();
  const silent = dial();
  const outcome = call({ ...SMALL, hangs: true });
  await vi.waitUntil(() => hanging.size === 1);
  const closed = Promise.all([server.close(), once(silent, 'close')]);
  await vi.waitUntil(() => !client.isReady);
  for (const release of hanging) release();
  expect(await outcome).toEqual(['1 × 7']);
  await closed;
});

test('a slow call receives a heartbeat every second', async () => {
  const { clock, call, hanging } = await open();
  const outcome = call({ ...SMALL, hangs: true });
  await vi.waitUntil(() => hanging.size === 1);
  await clock.advance(2_000);
  for (const release of hanging) release();
  expect(await outcome).toEqual(['0 × undefined', '0 × undefined', '1 × 7']);
});

test('the heartbeats of a lone slow call keep its connection open', async () => {
  const { clock, call, hanging, sockets } = await open();
  // In between, so that no heartbeat arrives together with a ping.
  await clock.advance(500);
  const outcome = call({ ...SMALL, hangs: true });
  await vi.waitUntil(() => hanging.size === 1);
  for (let step = 0; step < 24; step++) {
    await clock.advance(500);
    await delay(2);
  }
  expect(sockets[0]?.destroyed).toBe(false);
  for (const release of hanging) release();
  expect(await outcome).toContain('1 × 7');
});

test('a silent peer fails the open calls', async () => {
  const { clock, client, call, sockets } = await open();
  sockets[0]?.pause();
  const outcome = call(SMALL);
  await clock.advance(2_000);
  expect(client.isReady).toBe(false);
  await clock.advance(14_000);
  expect(await outcome).toMatchObject({ code: status.UNAVAILABLE });
});

test('a connection pings only after a tick in which it has sent nothing', async () => {
  const { clock, call } = await open();
  const send = vi.spyOn(FrameSocket.prototype, 'send');
  const countPings = (): number => send.mock.calls.filter(([kind]) => kind === FrameKind.ping).length;
  for (let i = 0; i < 5; i++) {
    await call(SMALL);
    await clock.advance(4_000);
  }
  expect(countPings()).toBe(0);
  await clock.advance(4_000);
  expect(countPings()).toBe(2);
});

test('random frames close only their own connection', async () => {
  const { call, dial } = await open();
  const random = new SeededRandom(1);
  const below = (bound: number) => randomBelow(random, bound);
  for (let round = 0; round < 200; round++) {
    const socket = dial();
    const closed = new Promise((onClosed) => {
      const frames = new FrameSocket(socket, new FakeClock(), { onFrame: () => undefined, onClosed });
      if (below(5) > 0) frames.send(FrameKind.hello, 0, HELLO);
      for (let i = 0; i < 4; i++) {
        const noise = Buffer.from(Array.from({ length: below(12) }, () => 128 + below(128)));
        frames.send(
          below(2) === 0 ? FrameKind.request : below(10),
          below(3),
          below(2) === 0 ? noise : encodeRequest(METHOD.path, noise),
        );
      }
    });
    socket.write(Buffer.alloc(10, MARK)); // Its length exceeds the limit.
    await closed;
  }
  expect(await call(SMALL)).toEqual(['1 × 7']);
});

/** Concurrent calls that succeed, fail or are cancelled. @returns the first difference from the model. */
async function runModel(seed: number): Promise<string | undefined> {
  const { client, call, hanging } = await open();
  const random = new SeededRandom(seed);
  const below = (bound: number) => randomBelow(random, bound);
  const cancels: (() => void)[] = [];
  const differences: Promise<string | undefined>[] = [];
  for (let fill = 0; fill < 100; fill++) {
    const sizes = Array.from({ length: below(4) }, () => 1 + below(2 ** below(19)));
    const expected = sizes.map((size) => `${size} × ${fill}`).join() || `no ${fill} missing`;
    const compare = (outcome: string[] | ServiceError) => {
      const actual = Array.isArray(outcome)
        ? outcome.join()
        : `${outcome.details} ${outcome.metadata.get('ringwatch-reason').join()}`;
      return actual === expected ? undefined : `seed ${seed}: ${actual} instead of ${expected}`;
    };
    if (below(3) > 0) differences.push(call({ fill, sizes }).then(compare));
    else {
      const subscription = client
        .send(METHOD, { fill, sizes, hangs: below(2) === 0 })
        .subscribe({ error: () => undefined });
      cancels.push(() => subscription.unsubscribe());
    }
    if (below(4) === 0) cancels.shift()?.();
    if (below(5) === 0) await tick();
  }
  for (const cancel of cancels) cancel();
  await call(SMALL); // The server has now read all cancellations.
  if (hanging.size > 0) return `seed ${seed}: ${hanging.size} cancelled calls still run`;
  return (await Promise.all(differences)).find(Boolean);
}

test('each call receives its own messages or status, and a cancelled call stops', async () => {
  for (let seed = 0; seed < 10; seed++) expect(await runModel(seed)).toBeUndefined();
});

test.each<[string, (kind: number, call: number) => [number, number]]>([
  ['cancellations are lost', (kind, call) => [kind === FrameKind.cancel ? FrameKind.ping : kind, call]],
  [
    'the first message ends a call',
    (kind, call) => [kind === FrameKind.message ? FrameKind.lastMessage : kind, call],
  ],
  ['a message reaches another call', (kind, call) => [kind, kind === FrameKind.message ? call + 1 : call]],
])('the model finds a planted bug: %s', async (_, change) => {
  const send = Reflect.get(FrameSocket.prototype, 'send');
  vi.spyOn(FrameSocket.prototype, 'send').mockImplementation(function (
    this: FrameSocket,
    kind,
    call = 0,
    body,
  ) {
    send.call(this, ...change(kind, call), body);
  });
  expect(await runModel(0)).toBeDefined();
});

/** Returns whether a connection that loses its requests, but still receives pings, is closed in time. */
async function closesHalfDeadConnection(Client: typeof FramedClient) {
  const { clock, port } = await open();
  const proxy = await DroppingProxy.open(port);
  onTestFinished(() => proxy.close());
  const socket = connect(proxy.port, '127.0.0.1');
  const client = new Client(() => socket, clock);
  await client.connect();
  // The hello has saved the first ping.
  await clock.advance(4_000);
  proxy.dropExisting('to-server');
  client.send(METHOD, SMALL).subscribe({ error: () => undefined });
  await Promise.all([once(socket, 'data'), clock.advance(4_000)]);
  await clock.advance(1_000);
  return socket.destroyed;
}

test('pings do not keep a connection open whose requests are lost', async () => {
  expect(await closesHalfDeadConnection(FramedClient)).toBe(true);
});

test('that check finds a planted bug', async () => {
  const planted = await importWithBug<{ FramedClient: typeof FramedClient }>(
    new URL('..', import.meta.url),
    ['framed/frame-socket.ts', '!isPing', 'true'],
    'framed/framed-client.ts',
  );
  expect(await closesHalfDeadConnection(planted.FramedClient)).toBe(false);
});
