import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { answerClientError } from './client-error.ts';

test.each(['GET', 'POST'])('a plain %s on a TLS port gets a response that names https://', async (method) => {
  const server = createServer().on('clientError', answerClientError);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { method });
  expect(response.status).toBe(503);
  expect(await response.json()).toMatchObject({
    reason: 'tls_required',
    detail: expect.stringContaining('use https://') as string,
  });
});
