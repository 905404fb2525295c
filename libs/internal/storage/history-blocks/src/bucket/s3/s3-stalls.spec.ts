/** Dead connections and slow responses, with the default limits on a fake clock. */
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { DroppingProxy, FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug } from '../../../../../../../tools/services/planted-bug.mjs';
import { LARGE, readText } from '../bucket.suite.ts';
import { READ_DEADLINE_MS } from '../read-breaker.ts';
import * as product from './s3-bucket.ts';

const KEYS = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret' };
const HEADERS = { etag: '"1"', 'content-length': 3 };
const POOLED = 8;
const serveObject: RequestListener = (_, response) => void response.writeHead(200, HEADERS).end('abc');

async function open(respond: RequestListener, { S3Bucket } = product) {
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    request.resume().on('end', () => respond(request, response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = await DroppingProxy.open((server.address() as AddressInfo).port);
  const clock = new FakeClock();
  const endpoint = `http://${proxy.address}`;
  const bucket = new S3Bucket({ kind: 's3', endpoint, bucket: 'b', variables: KEYS }, clock);
  onTestFinished(async () => {
    await bucket.close();
    proxy.close();
    server.close();
  });
  const read = (): Promise<string> => readText(bucket, '1/a', 3).catch(String);
  return { bucket, clock, proxy, read };
}

/** Starts an operation on a pool of dead connections, and lets `limitMs` pass. */
async function loseConnections(operation: 'read' | 'upload', limitMs: number, library = product) {
  const { bucket, clock, proxy, read } = await open(serveObject, library);
  await Promise.all(Array.from({ length: POOLED }, read));
  proxy.dropExisting();
  const result = operation === 'read' ? read() : bucket.put('1/a', [LARGE.subarray(0, 1e6)]).catch(String);
  await expect.poll(() => clock.pending).toBeGreaterThan(0);
  await clock.advance(limitMs);
  return { result, hasRedialled: () => proxy.connections.length > POOLED };
}

function plant(from: string): Promise<typeof product> {
  const sources = new URL('../..', import.meta.url);
  return importWithBug(sources, ['bucket/s3/s3-connections.ts', from, ''], 'bucket/s3/s3-bucket.ts');
}

test('a read on a pool of dead connections completes before its deadline', async () => {
  const { result, hasRedialled } = await loseConnections('read', READ_DEADLINE_MS - 1_000);
  expect(await result).toBe('abc');
  expect(hasRedialled()).toBe(true);
});

test('an upload on a pool of dead connections is retried within 20 s', async () => {
  const { result } = await loseConnections('upload', 20_000);
  expect(await result).toBeUndefined();
});

test.each(['detector.expect();', 'this.closeIdle();'])(
  'planted bug: a read hangs without %s',
  async (call) => {
    const { hasRedialled } = await loseConnections('read', READ_DEADLINE_MS, await plant(call));
    expect(hasRedialled()).toBe(false);
  },
);

test.each([
  ['the second request replaces a stalled body', 1],
  ['a slow first request can still win', 0],
])('%s', async (_title, winner) => {
  const responses: ServerResponse[] = [];
  const { clock, read } = await open((_, response) => {
    response.writeHead(200, HEADERS).write('a', () => responses.push(response));
  });
  const result = read();
  await expect.poll(() => responses.length).toBe(1);
  await clock.advance(READ_DEADLINE_MS - 1_000);
  await expect.poll(() => responses.length).toBe(2);
  responses[winner]?.end('bc');
  expect(await result).toBe('abc');
  await expect.poll(() => clock.pending).toBe(0);
});

test('a body that arrives slowly is not requested again', async () => {
  const responses: ServerResponse[] = [];
  const { clock, read } = await open((_, response) => void responses.push(response.writeHead(200, HEADERS)));
  const result = read();
  await expect.poll(() => responses.length).toBe(1);
  for (const byte of 'abc') {
    await clock.advance(1_500);
    responses[0]?.write(byte);
  }
  expect(await result).toBe('abc');
  expect(responses).toHaveLength(1);
});
