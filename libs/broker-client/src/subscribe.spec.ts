import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { subscribe } from './subscribe.ts';

test('a broker may send 256 KiB of events per round trip', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const over = new AbortController();
  const brokers = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const firstEvent = subscribe({ brokers, signal: over.signal }).next();
  onTestFinished(async () => {
    over.abort();
    await firstEvent;
    server.close();
  });
  const [{ session }] = await once(server, 'stream');
  expect(session.remoteSettings.initialWindowSize).toBe(256 * 1024);
  expect(session.state.remoteWindowSize).toBe(256 * 1024);
});
