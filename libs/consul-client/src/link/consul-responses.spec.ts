/** Responses that the tests' real Consul does not produce: those of later versions, and of broken proxies. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Consul } from '../index.ts';

const HEADERS = { 'content-type': 'application/json', 'x-consul-index': '4', 'x-consul-knownleader': 'true' };

async function consulOf(listener: RequestListener): Promise<Consul> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const consul = new Consul({ url, timeoutMs: 1_000 });
  onTestFinished(async () => {
    await consul.close();
    server.closeAllConnections();
    server.close();
  });
  return consul;
}

const instancesOn = (port: number): string =>
  JSON.stringify([{ Node: { Node: 'n', Address: 'a' }, Service: { ID: 'web', Port: port }, Checks: [] }]);

test('a blocking query of the streaming backend is accepted although it reports no leader', async () => {
  const consul = await consulOf((request, response) => {
    const streaming = { 'x-consul-knownleader': 'false', 'x-consul-query-backend': 'streaming' };
    const isBlocking = request.url?.includes('index=') === true;
    response
      .writeHead(200, { ...HEADERS, ...(isBlocking && streaming) })
      .end(instancesOn(isBlocking ? 2 : 1));
  });
  const faults: unknown[] = [];
  const group = await consul.discovery.follow('web', { onFault: (fault) => faults.push(fault) });
  await expect.poll(() => group.instances[0]?.port, { timeout: 5_000 }).toBe(2);
  expect(faults).toEqual([]);
});

test('a response of the blocking-query backend without a leader is a fault', async () => {
  const headers = { ...HEADERS, 'x-consul-knownleader': 'false', 'x-consul-query-backend': 'blocking-query' };
  const consul = await consulOf((_, response) => void response.writeHead(200, headers).end('[]'));
  await expect(consul.discovery.find('web')).rejects.toMatchObject({ code: 'unavailable' });
});

test('a listing that is marked as filtered is a fault, even when it has entries', async () => {
  const headers = { ...HEADERS, 'x-consul-results-filtered-by-acls': 'true' };
  const consul = await consulOf((_, response) => void response.writeHead(200, headers).end(instancesOn(1)));
  const { kv, discovery } = consul;
  const reads = [
    () => kv.list('a/'),
    () => kv.keys('a/'),
    () => discovery.find('web'),
    () => discovery.follow('web'),
  ];
  for (const read of reads)
    await expect(read()).rejects.toMatchObject({ code: 'permission_denied', reason: 'consul_filtered' });
});

test('a filtered listing is accepted if the selection allows hidden nodes', async () => {
  const headers = { ...HEADERS, 'x-consul-results-filtered-by-acls': 'true' };
  const consul = await consulOf((_, response) => void response.writeHead(200, headers).end(instancesOn(1)));
  const group = await consul.discovery.follow('web', { allowsHiddenNodes: true });
  expect(group.instances).toHaveLength(1);
});

test('a watch that has worked outlives a 400 response', async () => {
  let requests = 0;
  const consul = await consulOf((_, response) => {
    response.writeHead(++requests === 2 ? 400 : 200, HEADERS).end(instancesOn(Math.min(requests, 3)));
  });
  const group = await consul.discovery.follow('web');
  await expect.poll(() => group.instances[0]?.port, { timeout: 5_000 }).toBe(3);
});

test.each<[string, RequestListener]>([
  ['invalid JSON', (_, response) => void response.writeHead(200, HEADERS).end('[{')],
  ['a null entry', (_, response) => void response.writeHead(200, HEADERS).end('[null]')],
  ['a closed socket', (_, response) => void response.destroy()],
  [
    'half a body',
    (_, response) => void response.writeHead(200, HEADERS).write('[', () => response.destroy()),
  ],
  ['another protocol', (request) => void request.socket.end('-ERR unknown command\r\n')],
])('%s rejects the request and throws nowhere else', async (_title, listener) => {
  const { kv, discovery } = await consulOf(listener);
  const outcomes = await Promise.allSettled([kv.get('a'), kv.list('a/'), discovery.find('web')]);
  expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'rejected']);
});
