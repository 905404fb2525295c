import { createServer, type AddressInfo, type Socket } from 'node:net';
import { packValues, schemaOf } from '@ringwatch/metrics';
import { expect, onTestFinished, test } from 'vitest';
import { RedisStore } from '../index.ts';

/** Returns the URL of a fake server that replies `info` to INFO, `script` to scripts, and otherwise OK. */
async function serverThatSays(info: string, script = '+OK'): Promise<string> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('data', (chunk) => {
      for (const [, name] of String(chunk).matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)) {
        if (name?.toLowerCase() === 'info') socket.write(`$${info.length}\r\n${info}\r\n`);
        else socket.write(`${name?.toLowerCase().startsWith('eval') ? script : '+OK'}\r\n`);
      }
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `redis://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ['an old server', 'redis_version:6.0.16', 'redis_too_old', /Redis 6\.0\.16.* 6\.2\.0/],
  ['a node of a cluster', 'redis_version:7.2.4\r\ncluster_enabled:1', 'redis_is_cluster', /cluster/],
])('%s is rejected with its reason before any write', async (_title, info, reason, words) => {
  const store = new RedisStore({ url: await serverThatSays(info) });
  onTestFinished(() => store.close());
  const fault = (): Promise<unknown> => store.identity().catch((error: unknown) => error);
  await expect.poll(fault).toMatchObject({ reason, detail: expect.stringMatching(words) });
});

test('a server that became a replica is reported with its own error', async () => {
  const url = await serverThatSays('redis_version:7.2.4', "-READONLY You can't write against a replica.");
  const store = new RedisStore({ url });
  onTestFinished(() => store.close());
  const report = { hostId: 'h', timestamp: 1, intervalMs: 0, labels: undefined, late: false };
  const options = { retentionMs: 1_000, nowMs: 0 };
  const said: string[] = [];
  const write = (): Promise<unknown> =>
    store
      .write([{ ...report, schema: schemaOf(['a']), values: packValues([1]) }], options)
      .catch((error: Error) => (said.push(error.message), error));
  await expect
    .poll(write)
    .toMatchObject({ code: 'unavailable', detail: expect.stringContaining('READONLY') });
  expect(said.join()).not.toContain('enableOfflineQueue'); // ioredis mentions this option in its error.
});
