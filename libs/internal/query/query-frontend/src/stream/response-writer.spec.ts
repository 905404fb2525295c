import { once } from 'node:events';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ResponseWriter } from './response-writer.ts';

async function connect(stallMs: number) {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const request = get({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse];
  response.flushHeaders();
  const [body] = (await once(request, 'response')) as [IncomingMessage];
  const onStall = vi.fn<() => void>();
  return {
    response,
    body,
    onStall,
    writer: new ResponseWriter(response, { clock: systemClock, stallMs, onStall }),
  };
}

test('pieces of any size arrive in order', async () => {
  const { writer, body } = await connect(60_000);
  const received = buffer(body);
  const pieces = [1, 70_000, 0, 65_535, 1_000_001, 3].map((size, i) => Buffer.alloc(size, i));
  for (const piece of pieces) await writer.write(piece);
  await writer.end();
  expect((await received).equals(Buffer.concat(pieces))).toBe(true);
});

test('a client that stops reading holds one write, and is disconnected', async () => {
  const { writer, response, body, onStall } = await connect(300);
  let buffered = 0;
  onStall.mockImplementation(() => void (buffered = response.writableLength));
  while (!writer.isClosed) await writer.write(Buffer.alloc(1024 * 1024));
  await writer.end();
  expect(onStall).toHaveBeenCalledOnce();
  expect(buffered).toBeGreaterThan(0);
  expect(buffered).toBeLessThan(130 * 1024);
  await expect(buffer(body)).rejects.toThrow('aborted');
});
