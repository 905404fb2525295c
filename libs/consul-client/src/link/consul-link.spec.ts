import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ConsulKv } from '../index.ts';

const consul = { 'content-type': 'application/json', 'x-consul-index': '4', 'x-consul-knownleader': 'true' };
const CLOSED = 'http://127.0.0.1:1';

/** Starts a server that runs `listener` and counts its requests. */
async function serverOf(listener: RequestListener): Promise<{ readonly url: string; asked: number }> {
  const seen = { url: '', asked: 0 };
  const server = createServer((request, response) => {
    seen.asked++;
    listener(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  seen.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return seen;
}

function clientOf(...urls: readonly string[]): ConsulKv {
  const kv = new ConsulKv({ url: urls.join(','), timeoutMs: 1_000 });
  onTestFinished(() => kv.close());
  return kv;
}

const good: RequestListener = (request, response) =>
  void response.writeHead(200, consul).end(request.method === 'GET' ? '[{"Key":"p/a"}]' : 'true');
const says =
  (status: number, text: string): RequestListener =>
  (_, response) =>
    void response.writeHead(status).end(text);

test('the client fails over to the next address and keeps using it', async () => {
  const second = await serverOf(good);
  const kv = clientOf(CLOSED, second.url);
  expect((await kv.list('p/')).index).toBe(4);
  expect(await kv.put('a', '1')).toBe(true);
  expect(second.asked).toBe(2);
});

test('a read is retried after a lost response, but a write is not', async () => {
  const first = await serverOf((_, response) => void response.destroy());
  const second = await serverOf(good);
  await expect(clientOf(first.url, second.url).put('a', '1')).rejects.toMatchObject({ code: 'unavailable' });
  expect([first.asked, second.asked]).toEqual([1, 0]);
  await clientOf(first.url, second.url).list('p/');
  expect(second.asked).toBe(1);
});

test.each(['No cluster leader', 'rpc error making call: No cluster leader', 'rpc error getting client: EOF'])(
  'a write waits until there is a leader: %s',
  async (text) => {
    const server = await serverOf((request, response) =>
      (server.asked < 4 ? says(500, text) : good)(request, response),
    );
    expect(await clientOf(server.url).put('a', '1')).toBe(true);
    expect(server.asked).toBe(4);
  },
);

test('without a leader a request fails within its timeout, after a bounded number of attempts', async () => {
  const server = await serverOf(says(500, 'No cluster leader'));
  const startedMs = performance.now();
  await expect(clientOf(server.url).put('a', '1')).rejects.toMatchObject({ reason: 'consul_no_leader' });
  expect(performance.now() - startedMs).toBeLessThan(3_000);
  expect(server.asked).toBeGreaterThan(1);
  expect(server.asked).toBeLessThan(40);
});

test('an unresponsive address uses only its share of the timeout before failover', async () => {
  const first = await serverOf(() => undefined);
  const second = await serverOf(good);
  const kv = clientOf(first.url, second.url);
  expect((await kv.list('p/')).index).toBe(4);
  expect((await kv.list('p/')).index).toBe(4);
  expect([first.asked, second.asked]).toEqual([1, 2]);
});

test('a blocking query gets its full wait time at the next address', async () => {
  const first = await serverOf((_, response) => void setTimeout(() => response.destroy(), 500));
  const second = await serverOf((...asked) => void setTimeout(() => good(...asked), 1_500));
  const listing = clientOf(first.url, second.url).list('p/', { index: 4, waitMs: 1_500 });
  expect((await listing).index).toBe(4);
});

test('every request has a timeout, even after a long pause', async () => {
  const server = await serverOf((request, response) => {
    if (server.asked === 1) says(500, 'No cluster leader')(request, response);
  });
  const ended = clientOf(server.url)
    .put('a', '1')
    .catch((error: unknown) => error);
  while (server.asked === 0) await new Promise((resolve) => setTimeout(resolve, 1));
  await new Promise((resolve) => setTimeout(resolve, 5));
  const untilMs = performance.now() + 1_100;
  while (performance.now() < untilMs); // The process is busy.
  expect(await ended).toMatchObject({ code: 'unavailable' });
});

test('close rejects in-flight and later requests', async () => {
  const silent = await serverOf(() => undefined);
  const kv = new ConsulKv({ url: `${silent.url},${silent.url}` });
  const waiting = kv.list('p/', { index: 4, waitMs: 60_000 }).catch((error: unknown) => error);
  while (silent.asked === 0) await new Promise((resolve) => setTimeout(resolve, 1));
  kv.close();
  expect(await waiting).toMatchObject({ code: 'unavailable', reason: 'consul_closed' });
  await expect(kv.get('a')).rejects.toMatchObject({ reason: 'consul_closed' });
  expect(silent.asked).toBe(1);
});

test('a denied transaction is not reported as a conflict', async () => {
  const errors = { Results: null, Errors: [{ OpIndex: 0, What: 'Permission denied' }] };
  const server = await serverOf(
    (_, response) => void response.writeHead(409, consul).end(JSON.stringify(errors)),
  );
  const refused = clientOf(server.url).transact([{ kind: 'delete', key: 'a' }]);
  await expect(refused).rejects.toMatchObject({ code: 'permission_denied' });
});

test('a client error is not retried, and names the address that returned it', async () => {
  const first = await serverOf(says(403, 'Permission denied'));
  const second = await serverOf(good);
  await expect(clientOf(first.url, second.url).list('p/')).rejects.toMatchObject({
    code: 'permission_denied',
  });
  expect([first.asked, second.asked]).toEqual([1, 0]);
});

test.each(['', ',', 'http://a:1,', 'http://a:1,b:2', 'ftp://a'])('%j is refused', (url) => {
  expect(() => new ConsulKv({ url })).toThrow('not a Consul URL');
});

test.each([
  ['127.0.0.1:8501', 'the scheme is missing: use http://127.0.0.1:8501,'],
  ['[::1]', 'the scheme is missing: use http://[::1]:8500,'],
  ['http://a:1,b:2', 'the scheme is missing: use http://b:2,'],
  ['http://a:1, http://b:2', 'remove the white space'],
  ['unix:///nowhere/consul.sock', 'Unix sockets are not supported'],
  ['tcp://a:1', 'expected http://HOST:PORT'],
  ['http://user:se/cret@a:1', /not a Consul URL: "http:\/\/a:1"; .* percent-encoded user and password$/],
])('the refusal of %j gives the remedy', (url, remedy) => {
  expect(() => new ConsulKv({ url })).toThrow(remedy);
});

test('onResult reports once per request whether it reached Consul', async () => {
  let listener = good;
  const { url } = await serverOf((request, response) => listener(request, response));
  const results: boolean[] = [];
  const kv = new ConsulKv({ url, timeoutMs: 1_000, onResult: (isReachable) => results.push(isReachable) });
  onTestFinished(() => kv.close());
  const dropped: RequestListener = (_, response) => void response.destroy();
  for (listener of [good, dropped, says(403, 'Permission denied'), says(500, 'No cluster leader')])
    await kv.list('p/').catch(() => undefined);
  expect(results).toEqual([true, false, true, false]);
});
