import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { Logger } from '@nestjs/common';
import { ClientTCP } from '@nestjs/microservices';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { NestLogger } from './nest-logger.ts';
import { PatternListener } from './pattern-listener.ts';

const host = '127.0.0.1';
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

/** Returns a function that lists the levels of Nest's log lines. */
function recordLevels(): () => string[] {
  const logger = new MemoryLogger();
  Logger.overrideLogger(new NestLogger(logger));
  onTestFinished(() => Logger.overrideLogger(false));
  return () => logger.lines.map(({ level }) => level);
}

test.for([
  { name: 'no error for a reset', end: (socket: Socket) => socket.resetAndDestroy(), expected: [] },
  {
    name: 'an error for a malformed message',
    end: (socket: Socket) => socket.end('x#'),
    expected: ['error'],
  },
])('a listener logs $name', async ({ end, expected }) => {
  const levels = recordLevels();
  const listener = new PatternListener({ host, port: 0 }, {});
  await new Promise((resolve) => listener.listen(resolve));
  onTestFinished(() => listener.close());
  const server = listener.unwrap<Server>();
  const client = connect(portOf(server), host);
  const [accepted] = (await once(server, 'connection')) as [Socket];
  end(client);
  await new Promise((resolve) => accepted.once('close', resolve));
  expect(levels()).toEqual(expected);
});

test('a client logs a reset at the level debug', async () => {
  const levels = recordLevels();
  const server = createServer((socket) => socket.once('data', () => socket.resetAndDestroy()));
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => void server.close());
  const client = new ClientTCP({ host, port: portOf(server) });
  await new Promise((resolve) => client.send('greet', {}).subscribe({ error: resolve }));
  expect(levels()).toEqual(['debug']);
});
