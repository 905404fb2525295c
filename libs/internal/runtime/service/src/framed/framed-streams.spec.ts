import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setImmediate as tick } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  ChannelCredentials,
  Client,
  connectivityState,
  Metadata,
  Server,
  ServerCredentials,
  status,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServiceError,
} from '@grpc/grpc-js';
import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { findRegisteredMethod } from '../nest/registered-method.ts';
import { http2ServersOf } from '../widen-windows.ts';
import { encodeOpen } from './frame-bodies.ts';
import { BODY_BYTES_MAX, FrameKind, FrameSocket, STREAMS_HELLO, WINDOW_BYTES } from './frame-socket.ts';
import { framedChannels, HELLO_TIMEOUT_MS } from './framed-channel.ts';
import { FramedServer } from './framed-server.ts';
import { STREAMS_MAX } from './served-streams.ts';
import { UNAUTHORIZED_BYTES_MAX } from './server-connection.ts';

type Duplex = ServerDuplexStream<Buffer, Buffer>;

const [STREAM, UNARY] = ['/test.Service/Stream', '/test.Service/Unary'];
const same = (bytes: Buffer): Buffer => bytes;

interface Parts {
  readonly framedChannels?: typeof framedChannels;
  readonly FramedServer?: typeof FramedServer;
}

/** A gRPC server whose streams the test serves. Its unary rpc returns the caller's metadata `name`. */
async function open({ isFramed = true, ...parts }: Parts & { readonly isFramed?: boolean } = {}) {
  const clock = new FakeClock();
  const grpc = new Server();
  const served: Duplex[] = [];
  const greet = (call: ServerUnaryCall<Buffer, Buffer>, answer: sendUnaryData<Buffer>): void =>
    answer(null, Buffer.from(`${call.request.toString()} ${call.metadata.get('name').join()}`));
  grpc.register(STREAM, (call: Duplex) => void served.push(call), same, same, 'bidi');
  grpc.register(UNARY, greet, same, same, 'unary');
  const port = await promisify(grpc.bindAsync.bind(grpc))('127.0.0.1:0', ServerCredentials.createInsecure());
  const server = new (parts.FramedServer ?? FramedServer)({
    packageDefinition: {},
    http2Servers: () => (isFramed ? http2ServersOf(grpc) : []),
    authorizeSocket: () => undefined,
    findStreamMethod: (path) => findRegisteredMethod(grpc, path, []),
    onCallEnded: () => undefined,
    drainGraceMs: 1_000,
    random: new SeededRandom(1),
    clock,
  });
  server.listen(() => undefined);
  onTestFinished(() => grpc.forceShutdown());
  const dial = (to = port): Client => {
    const channelFactoryOverride = (parts.framedChannels ?? framedChannels)(clock);
    const client = new Client(`127.0.0.1:${to}`, ChannelCredentials.createInsecure(), {
      channelFactoryOverride,
    });
    onTestFinished(() => client.close());
    return client;
  };
  return { clock, server, served, port, dial };
}

/** Returns the response, or the name of the status. */
function callUnary(
  client: Client,
  { path = UNARY, request = Buffer.from('hello'), deadline = Infinity } = {},
) {
  const metadata = new Metadata();
  metadata.set('name', 'web-1');
  return new Promise<string>((resolve) => {
    client.makeUnaryRequest(path, same, same, request, metadata, { deadline }, (error, response) =>
      resolve(error === null ? String(response) : status[error.code]),
    );
  });
}

async function listen(onSocket: (socket: Socket) => void) {
  const server = createServer((socket) => onSocket(socket.on('error', () => undefined)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

test('a call reaches the handler of gRPC with its metadata', async () => {
  const { server, dial } = await open();
  expect(await callUnary(dial())).toBe('hello web-1');
  expect(server.countConnections('streams')).toBe(1);
});

test('an unknown rpc and an oversized message fail only their own call', async () => {
  const client = (await open()).dial();
  expect(await callUnary(client, { path: '/test.Service/Other' })).toBe('UNIMPLEMENTED');
  expect(await callUnary(client, { request: Buffer.alloc(BODY_BYTES_MAX + 1) })).toBe('RESOURCE_EXHAUSTED');
  expect(await callUnary(client, { request: Buffer.alloc(BODY_BYTES_MAX) })).toBe('RESOURCE_EXHAUSTED');
  expect(await callUnary(client)).toBe('hello web-1');
});

test('a server that speaks only gRPC gets the calls that were waiting, and later ones', async () => {
  const { served, dial } = await open({ isFramed: false });
  const client = dial();
  const stream = client.makeBidiStreamRequest(STREAM, same, same);
  stream.end(Buffer.from('early'));
  expect(await callUnary(client)).toBe('hello web-1');
  expect(await callUnary(client)).toBe('hello web-1');
  await vi.waitUntil(() => served.length === 1);
  const [echo] = served as [Duplex];
  echo.on('data', (message: Buffer) => echo.write(message)).on('end', () => echo.end());
  expect((await stream.toArray()).map(String)).toEqual(['early']);
});

test('a closed port fails a call as in gRPC, without an attempt of gRPC', async () => {
  const { dial } = await open();
  const { port, server } = await listen(() => undefined);
  await once(server.close(), 'close');
  const client = dial(port);
  const [error] = (await once(client.makeBidiStreamRequest(STREAM, same, same), 'error')) as [ServiceError];
  expect(error.details).toMatch(/^No connection established\. Last error: connect ECONNREFUSED /);
  expect(client.getChannel().getConnectivityState(false)).toBe(connectivityState.IDLE);
});

test('a proxy that ignores the hello gets nothing else, and then gRPC', async () => {
  const { clock, port, dial } = await open({ isFramed: false });
  const ignored: Buffer[] = [];
  const proxy = await listen((socket) => {
    if (ignored.length === 0) socket.on('data', (bytes: Buffer) => ignored.push(bytes));
    else socket.pipe(connect(port, '127.0.0.1').on('error', () => undefined)).pipe(socket);
  });
  const client = dial(proxy.port);
  const hurried = callUnary(client, { deadline: clock.nowMs() + 100 });
  const patient = callUnary(client);
  await vi.waitUntil(() => ignored.length > 0);
  await clock.advance(HELLO_TIMEOUT_MS);
  expect(await hurried).toBe('DEADLINE_EXCEEDED');
  expect(await patient).toBe('hello web-1');
  expect(Buffer.concat(ignored).includes('web-1')).toBe(false);
});

test('a stopping server serves its streams for the grace period, and then all calls fail', async () => {
  const { clock, server, served, dial } = await open();
  const client = dial();
  const stream = client.makeBidiStreamRequest(STREAM, same, same);
  const failed = once(stream, 'error') as Promise<[ServiceError]>;
  await vi.waitUntil(() => served.length === 1);
  const cancelled = once(served[0] as Duplex, 'cancelled');
  const closed = server.close();
  expect(await callUnary(client)).toBe('hello web-1');
  await clock.advance(1_000);
  await Promise.all([closed, cancelled]);
  expect((await failed)[0].code).toBe(status.UNAVAILABLE);
  expect(await callUnary(client)).toBe('UNAVAILABLE');
});

const openBody = (metadata = new Metadata()): Buffer => encodeOpen({ path: STREAM, host: '', metadata });

test.each<[string, (frames: FrameSocket) => void]>([
  [
    'sends a message before its handler reads',
    (frames) => frames.send(FrameKind.message, 0, Buffer.alloc(1)),
  ],
  ['opens a stream twice', (frames) => frames.send(FrameKind.open, 0, openBody())],
  ['makes a call, which needs another hello', (frames) => frames.send(FrameKind.request, 1, Buffer.alloc(1))],
  ['sends malformed metadata', (frames) => frames.send(FrameKind.open, 1, Buffer.from('{"metadata":1}'))],
  [
    'sends a large frame before any handler reads',
    (frames) => frames.send(FrameKind.message, 1, Buffer.alloc(UNAUTHORIZED_BYTES_MAX + 1)),
  ],
  [
    'opens too many streams',
    (frames) => {
      for (let call = 1; call <= STREAMS_MAX; call++) frames.send(FrameKind.open, call, openBody());
    },
  ],
])('a client that %s is disconnected', async (_, misbehave) => {
  const { served, port, dial } = await open();
  const { promise: closed, resolve: onClosed } = Promise.withResolvers<string>();
  const frames = new FrameSocket(connect(port, '127.0.0.1'), new FakeClock(), { onFrame: vi.fn(), onClosed });
  frames.send(FrameKind.hello, 0, STREAMS_HELLO);
  frames.send(FrameKind.open, 0, openBody());
  await vi.waitUntil(() => served.length === 1);
  const cancelled = once(served[0] as Duplex, 'cancelled');
  misbehave(frames);
  await Promise.all([closed, cancelled]);
  expect(await callUnary(dial())).toBe('hello web-1');
});

const MESSAGE_BYTES_MAX = 2 ** 17;
/** The window, the message that overdraws it, and the buffer of the handler's stream. */
const UNREAD_BYTES_MAX = WINDOW_BYTES + 17 * MESSAGE_BYTES_MAX;
/** A stream of the model ends within a few round trips of each window. */
const ROUND_TRIPS_MAX = 300;

/**
 * Concurrent streams whose handlers pause at random, and answer each message with its size.
 * @returns the first difference from the model.
 */
async function runModel(seed: number, parts: Parts = {}): Promise<string | undefined> {
  const { served, dial } = await open(parts);
  const client = dial();
  const random = new SeededRandom(seed);
  const below = (bound: number): number => randomBelow(random, bound);
  const streams = Array.from({ length: 3 }, () => {
    const call = client.makeBidiStreamRequest(STREAM, same, String);
    const sizes = Array.from({ length: 150 }, () => below(below(2) === 0 ? 4 : MESSAGE_BYTES_MAX));
    const model = { call, sizes, answers: [] as string[], unreadBytes: 0, ending: '' };
    call.on('data', (answer: string) => model.answers.push(answer));
    call.on('error', vi.fn()).on('status', ({ code }) => (model.ending = status[code]));
    for (const size of sizes) call.write(Buffer.alloc(size), () => (model.unreadBytes += size));
    call.end();
    return model;
  });
  const isCancelled = (i: number): boolean => i === seed % 3;
  await callUnary(client);
  for (const [i, call] of served.entries()) {
    call.pause().on('end', () => call.end());
    call.on('data', ({ length }: Buffer) => {
      (streams[i] as (typeof streams)[0]).unreadBytes -= length;
      call.write(Buffer.from(String(length)));
      if (below(8) === 0) call.pause();
    });
  }
  for (let trip = 0; trip < ROUND_TRIPS_MAX && streams.some(({ ending }) => ending === ''); trip++) {
    if ((await callUnary(client)) !== 'hello web-1') return `seed ${seed}: a call beside the streams failed`;
    if (streams.some(({ unreadBytes }) => unreadBytes > UNREAD_BYTES_MAX))
      return `seed ${seed}: no backpressure`;
    if (trip === 5) streams[seed % 3]?.call.cancel();
    if (trip >= 3) for (const call of served) if (below(3) > 0) call.resume();
    await tick();
  }
  for (const [i, { sizes, answers, ending }] of streams.entries()) {
    if (ending !== (isCancelled(i) ? 'CANCELLED' : 'OK')) return `seed ${seed}: stream ${i} did not finish`;
    const expected = isCancelled(i) ? sizes.slice(0, answers.length) : sizes;
    if (answers.join() !== expected.join()) return `seed ${seed}: stream ${i} has other answers`;
    if (isCancelled(i) && served[i]?.cancelled !== true)
      return `seed ${seed}: a cancelled handler still runs`;
  }
  return undefined;
}

test('each stream delivers its messages in order, at the pace of its handler', async () => {
  for (let seed = 0; seed < 6; seed++) expect(await runModel(seed)).toBeUndefined();
});

test.each([
  [
    'read bytes are not granted again',
    'served-streams',
    'this.#freed += creditFor(message);',
    '',
    'not finish',
  ],
  [
    'the client ignores its credit',
    'client-stream',
    'this.#credit -= creditFor(next.message);',
    '',
    'failed',
  ],
  ['messages are read newest first', 'served-streams', '#unread.shift()', '#unread.pop()', 'other answers'],
  ['a cancellation is lost', 'served-streams', 'this.streams.get(call)?.close()', 'undefined', 'still runs'],
])('the model finds a planted bug: %s', async (_, file, from, to, violation) => {
  const entry = file === 'client-stream' ? 'framed/framed-channel.ts' : 'framed/framed-server.ts';
  const planted = await importWithBug<Parts>(
    new URL('..', import.meta.url),
    [`framed/${file}.ts`, from, to],
    entry,
  );
  expect(await runModel(0, planted)).toContain(violation);
});
