import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { RedisClient } from './redis-client.ts';

/** Replies to the first GET, then closes the connection. */
function serve(socket: Socket): void {
  socket.on('error', () => undefined);
  socket.on('data', (data) => {
    for (const [, name = ''] of String(data).matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)) {
      if (name === 'get') return void socket.end('$1\r\na\r\n');
      socket.write(/hello/i.test(name) ? '%1\r\n+proto\r\n:3\r\n' : '+OK\r\n');
    }
  });
}

test('a connection that is cut between replies fails the other commands without a timeout', async () => {
  const server = createServer(serve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = new RedisClient({ url: `redis://127.0.0.1:${(server.address() as AddressInfo).port}` });
  await client.ready();
  const get = { key: 'k', name: 'get', args: ['k'] };
  const replies = await client.send([get, get, get]);
  await client.close();
  server.close();
  const aborted = expect.stringContaining('aborted') as unknown;
  expect(replies.map(([error, value]) => error?.message ?? value)).toEqual(['a', aborted, aborted]);
});
