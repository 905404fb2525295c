import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Endpoints } from '../endpoints.ts';
import { choosePorts } from '../ports.ts';
import { parseListenOption, type ListenOption } from './listen-option.ts';
import { findMove, type ListenRecord } from './listen-record.ts';

test.each([
  [{ listen: '10.0.0.5:7301' }, {}, 'without a port'],
  [{ listen: 'https://a' }, {}, 'without a port'],
  [{ listen: '10.0.0.256' }, {}, 'IP address or a host name'],
  [{ advertise: 'a' }, {}, 'needs --listen'],
  [{ listen: '0.0.0.0', advertise: '0.0.0.0' }, {}, 'one name or address'],
  [{ listen: 'a', advertise: 'b:1,,2' }, {}, 'ports from 1 to 65535'],
  [{ listen: 'a', advertise: 'b:65536' }, {}, 'ports from 1 to 65535'],
  [{ listen: 'a', advertise: 'b:https' }, {}, 'optionally :PORT'],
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

const TWO_BROKERS = { broker: 1, brokerGrpc: 2, 'broker-2': 3, 'broker-2Grpc': 4, gateway: 5 };
const advertising = (advertise: string): ListenOption =>
  parseListenOption({ listen: '0.0.0.0', advertise }, {}) as ListenOption;

test.each([
  ['m', 'm:5 m:2 m:4 m:1 m:3'],
  ['m:443', 'm:443 m:2 m:4 m:1 m:3'],
  ['m:443,21,22,23,24', 'm:443 m:21 m:22 m:23 m:24'],
  ['fd00::5', '[fd00::5]:5 [fd00::5]:2 [fd00::5]:4 [fd00::5]:1 [fd00::5]:3'],
  ['[fd00::5]:443,21', '[fd00::5]:443 [fd00::5]:21 [fd00::5]:4 [fd00::5]:1 [fd00::5]:3'],
])('--advertise %s changes only the addresses for other machines', (advertise, expected) => {
  const endpoints = new Endpoints(TWO_BROKERS, advertising(advertise));
  const listeners = ['gateway', 'brokerGrpc', 'broker-2Grpc', 'broker', 'broker-2'];
  expect(listeners.map((name) => endpoints.publicAddress(name)).join(' ')).toBe(expected);
  expect(endpoints.address('brokerGrpc')).toBe('127.0.0.1:2');
});

test('--advertise refuses a port without a listener', () => {
  expect(() => new Endpoints(TWO_BROKERS, advertising('m:1,2,3,4,5,6'))).toThrow('6 ports (limit 5)');
});

test("a change of the agents' forwarded port is a move, and one of the gateway's is not", () => {
  const record = (advertise: string): ListenRecord => ({ ...advertising(advertise), ports: TWO_BROKERS });
  expect(findMove(record('m:443,21'), record('m'))?.flags).toMatch(/--advertise '?m:443,21'?$/);
  expect(findMove(record('m:443,21'), record('m:8443,21'))).toBeUndefined();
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
