import { createServer, type Server } from 'node:net';
import { createServer as createHttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BrokerQueries } from './broker-queries.ts';
import { IngestStream } from './ingest-stream.ts';
import type { Fault } from '@ringwatch/kernel';

const opened: (() => void)[] = [];
beforeEach(() => vi.unstubAllEnvs());
afterEach(() => {
  vi.unstubAllEnvs();
  for (const close of opened.splice(0)) close();
});

async function portOf(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** The fault of the first attempt to stream to `broker`. */
async function refusalOf(broker: string): Promise<Fault> {
  const stream = new IngestStream({ brokers: [broker], key: 'web-1' });
  opened.push(() => stream.close());
  return vi.waitUntil(() => (stream.state.kind === 'waiting' ? stream.state.fault : undefined), {
    timeout: 5_000,
  });
}

describe('a connection failure names the address', () => {
  test('when the port is closed', async () => {
    expect((await refusalOf('127.0.0.1:1')).detail).toBe(
      'cannot connect to 127.0.0.1:1: connect ECONNREFUSED 127.0.0.1:1',
    );
  });

  test('when the server does not speak gRPC', async () => {
    const port = await portOf(createHttpServer((_, response) => response.end('hello')));
    expect((await refusalOf(`127.0.0.1:${port}`)).detail).toBe(
      `cannot connect to 127.0.0.1:${port}: the server does not speak gRPC`,
    );
  });

  test('when the connection is closed immediately', async () => {
    const port = await portOf(createServer((socket) => socket.destroy()));
    expect((await refusalOf(`127.0.0.1:${port}`)).detail).toBe(
      `cannot connect to 127.0.0.1:${port}: the connection was closed immediately`,
    );
  });

  test('when its name is unknown', async () => {
    expect((await refusalOf('no.such.invalid:7102')).detail).toBe(
      'cannot connect to no.such.invalid:7102: unknown host name',
    );
  });
});

test.each(['http_proxy', 'https_proxy', 'grpc_proxy'])(
  'brokers are reached without a proxy when %s is set',
  async (variable) => {
    const asked: string[] = [];
    const proxy = createHttpServer((_, response) => response.end());
    proxy.on('connect', ({ url }, socket) => {
      asked.push(String(url));
      socket.destroy();
    });
    vi.stubEnv(variable, `http://127.0.0.1:${await portOf(proxy)}`);
    expect((await refusalOf('127.0.0.1:1')).detail).toContain('ECONNREFUSED 127.0.0.1:1');
    const queries = new BrokerQueries({ brokers: ['127.0.0.1:1'] });
    opened.push(() => queries.close());
    const latest = queries.listHosts({ after: '', limit: 0, labels: {}, status: 0 });
    const detail = 'cannot connect to 127.0.0.1:1: connect ECONNREFUSED 127.0.0.1:1';
    await expect(latest).rejects.toMatchObject({ code: 'unavailable', detail });
    expect(asked).toEqual([]);
  },
);
