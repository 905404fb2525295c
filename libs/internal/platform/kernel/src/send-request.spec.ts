import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { sendRequest } from './send-request.ts';

async function serve(listener: RequestListener): Promise<URL> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test('a response of any status is returned with its headers and its body', async () => {
  const url = await serve((request, response) => {
    request.pipe(response.writeHead(409, { 'x-method': request.method }));
  });
  const response = await sendRequest(url, { method: 'PUT', body: 'é', timeoutMs: 10_000 });
  expect(response).toMatchObject({ status: 409, headers: { 'x-method': 'PUT' }, bytes: Buffer.from('é') });
});

test.each<[string, RequestListener]>([
  ['headers', () => undefined],
  ['body', (_, response) => void response.write('part')],
])('the timeout covers the wait for the %s', async (_, listener) => {
  const sending = sendRequest(await serve(listener), { timeoutMs: 100 });
  await expect(sending).rejects.toMatchObject({ code: 'ETIMEDOUT', message: 'timed out after 0.1 s' });
});

test("the caller's signal ends the request", async () => {
  const stop = new AbortController();
  const url = await serve(() => stop.abort());
  const sending = sendRequest(url, { signal: stop.signal, timeoutMs: 10_000 });
  await expect(sending).rejects.toMatchObject({ code: 'ABORT_ERR' });
});
