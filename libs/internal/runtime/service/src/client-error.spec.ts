import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { answerClientError } from './client-error.ts';
import { SERVER_OPTIONS } from './connections.ts';

test('a long URL is served, and an oversized URL gets 431 on the same connection', async () => {
  const server = createServer(SERVER_OPTIONS, (_, response) => void response.end());
  server.on('clientError', answerClientError);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const get = async (length: number): Promise<string> => {
    socket.write(`GET /?${'x'.repeat(length)} HTTP/1.1\r\n\r\n`);
    return String(await once(socket, 'data'));
  };
  expect(await get(100_000)).toContain('HTTP/1.1 200');
  expect(await get(132_000)).toContain('HTTP/1.1 431');
});
