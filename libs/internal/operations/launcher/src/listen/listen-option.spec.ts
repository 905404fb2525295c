import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Endpoints } from '../endpoints.ts';
import { choosePorts } from '../ports.ts';
import { parseListenOption } from './listen-option.ts';

test.each([
  [{ listen: '10.0.0.5:7301' }, {}, 'without a port'],
  [{ listen: 'https://a' }, {}, 'without a port'],
  [{ listen: '10.0.0.256' }, {}, 'IP address or a host name'],
  [{ advertise: 'a' }, {}, 'needs --listen'],
  [{ listen: '0.0.0.0', advertise: '0.0.0.0' }, {}, 'one name or address'],
  [{ listen: 'a' }, { RINGWATCH_INSECURE: 'true' }, 'unset RINGWATCH_INSECURE'],
])('%j with %j is refused', (flags, env, message) => {
  expect(() => parseListenOption(flags, env)).toThrow(message);
});

test.each([
  [{ listen: '[FD00::5]' }, 'https://[fd00::5]:1', 'https://[fd00::5]:1'],
  [{ listen: '0.0.0.0', advertise: 'Monitor.example' }, 'https://127.0.0.1:1', 'https://monitor.example:1'],
])('%j moves only the listeners of agents, senders and viewers', (flags, local, remote) => {
  const ports = { gateway: 1, 'broker-2': 1, 'broker-2Raft': 2, sync: 3, syncGrpc: 4 };
  const endpoints = new Endpoints(ports, parseListenOption(flags, {}));
  expect(endpoints.url('gateway')).toBe(local);
  expect(endpoints.publicUrl('broker-2')).toBe(remote);
  for (const listener of ['broker-2Raft', 'sync', 'syncGrpc'])
    expect(endpoints.publicAddress(listener)).toMatch(/^127\.0\.0\.1:/);
});

test('a port that agents know is never replaced silently', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const known = { brokerGrpc: (server.address() as AddressInfo).port };
  await expect(choosePorts(undefined, 1, {}, { address: '127.0.0.1', known })).rejects.toThrow(
    'Enrolled agents',
  );
});
