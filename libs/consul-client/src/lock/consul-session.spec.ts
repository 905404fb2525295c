import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ConsulLink } from '../link/consul-link.ts';
import { ConsulSession } from './consul-session.ts';

test('a session expires with its TTL even while a renewal is in flight', async () => {
  const silent = createServer(({ url }, response) => {
    if (url?.includes('/session/create'))
      response.writeHead(200, { 'content-type': 'application/json' }).end('{"ID":"1"}');
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const link = new ConsulLink({ url, timeoutMs: 30_000 });
  const clock = new FakeClock();
  const session = await ConsulSession.begin({ link, clock, name: 'lock', ttlMs: 10_000, lockDelayMs: 0 });

  await clock.advance(9_999);
  expect(session.over.aborted).toBe(false);
  await clock.advance(1);
  expect(session.over.aborted).toBe(true);

  link.close();
  silent.closeAllConnections();
  silent.close();
});
