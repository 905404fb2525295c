import { promisify } from 'node:util';
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  ServerInterceptingCall,
  status,
  type ServerDuplexStream,
  type ServerInterceptor,
} from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { pipelineResponses, UNSENT_BYTES_MAX, UNSENT_MAX } from './pipeline-responses.ts';

type Arguments = Parameters<ServerInterceptor>;

/** An endless handler, and a client that consumes the received messages when `read` is called. */
function counting(requestStream: boolean, messageBytes = 1): { readonly read: () => readonly number[] } {
  const unsent: { readonly message: number; readonly left: () => void }[] = [];
  const wire: Partial<Arguments[1]> & { stream?: object } = {
    get stream() {
      return { writableLength: unsent.length * messageBytes };
    },
    sendMetadata: () => undefined,
    sendMessage: (message: number, left) => void unsent.push({ message, left }),
  };
  const call = pipelineResponses(
    { requestStream, responseStream: true } as Arguments[0],
    wire as Arguments[1],
  );
  const send = (message: number): void => call.sendMessage(message, () => send(message + 1));
  send(0);
  const read = (): readonly number[] => {
    const taken = unsent.splice(0);
    for (const { left } of taken) left();
    return taken.map(({ message }) => message);
  };
  return { read };
}

test('responses are pipelined in order, up to the backpressure limit', () => {
  const { read } = counting(true);
  for (const from of [0, UNSENT_MAX, 2 * UNSENT_MAX])
    expect(read()).toEqual(Array.from({ length: UNSENT_MAX }, (_, i) => from + i));
});

test('large subscription messages are sent one at a time', () => {
  const { read } = counting(false, UNSENT_BYTES_MAX);
  expect([read(), read()]).toEqual([[0], [1]]);
});

test('small subscription messages are pipelined up to the byte limit', () => {
  const { read } = counting(false, UNSENT_BYTES_MAX / 4);
  expect(read()).toEqual([0, 1, 2, 3]);
  expect(read()).toEqual([4, 5, 6, 7]);
});

const passOn: ServerInterceptor = (_method, call) => new ServerInterceptingCall(call);

test.each([
  ['alone', [pipelineResponses]],
  ['after an interceptor', [passOn, pipelineResponses]],
])('%s, an oversized response ends the call after the earlier responses', async (_, interceptors) => {
  const same = (bytes: Buffer): Buffer => bytes;
  const server = new Server({ interceptors, 'grpc.max_send_message_length': 10 });
  const answer = (call: ServerDuplexStream<Buffer, Buffer>): void => {
    for (const length of [1, 2, 11, 3, 4]) call.write(Buffer.alloc(length));
  };
  server.register('/a/b', answer, same, same, 'bidi');
  const port = await promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const lengths: number[] = [];
  const stream = client.makeBidiStreamRequest('/a/b', same, same, { deadline: Date.now() + 5_000 });
  stream.on('data', ({ length }: Buffer) => lengths.push(length));
  const ended = await new Promise((resolve) => stream.on('error', resolve));
  expect(ended).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  expect(lengths).toEqual([1, 2]);
});
