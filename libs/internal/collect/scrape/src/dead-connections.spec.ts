import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { DroppingProxy } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import * as product from './http-client.ts';

const POOLED = 4;

/** Returns how many requests time out when all pooled connections lose their responses. */
async function countTimeouts({ sendRequest }: typeof product, body?: string): Promise<number> {
  const server = createServer({ keepAliveTimeout: 0 }, (_, response) => void response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = await DroppingProxy.open((server.address() as AddressInfo).port);
  onTestFinished(() => {
    proxy.close();
    server.close();
  });
  const send = async ({ signal } = new AbortController()): Promise<void> => {
    const response = await sendRequest(
      new URL(`http://${proxy.address}`),
      { http: {}, headers: {}, signal },
      body,
    );
    await response.toArray();
  };
  await Promise.all(Array.from({ length: POOLED }, () => send()));
  proxy.dropExisting('to-client');
  for (let timeouts = 0; ; timeouts++) {
    const deadline = new AbortController();
    const sent = send(deadline);
    await once(server, 'request');
    if (proxy.connections.length > POOLED) return sent.then(() => timeouts);
    deadline.abort();
    await expect(sent).rejects.toThrow('aborted');
  }
}

test.each([
  ['scrape', undefined],
  ['notification', '{}'],
])('a pool of dead connections costs one %s', async (_kind, body) => {
  expect(await countTimeouts(product, body)).toBe(1);
});

test('planted bug: each dead connection costs a timeout if the pool is kept', async () => {
  const bug = ['http-client.ts', 'if (isStale && isAborted)', 'if (false)'] as const;
  const library = await importWithBug<typeof product>(new URL('.', import.meta.url), bug, 'http-client.ts');
  expect(await countTimeouts(library)).toBe(POOLED);
});
