import { mkdtempSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InitialCluster, Greeting } from '@ringwatch/cluster';
import {
  numberOf,
  saveClusterFile,
  type GreetingRequest,
  type Membership,
  type Proposal,
} from '@ringwatch/cluster-node';
import { profileOf } from '@ringwatch/cluster/fake';
import { DroppingProxy, MemoryLogger } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { afterEach, expect, test } from 'vitest';
import { importWithBug } from '../../../../tools/services/planted-bug.mjs';
import { brokerConfig } from '../config.ts';
import { Greeter } from './greeter.ts';
import { listenForGreetings } from './greetings.ts';
import { joinCluster } from './join-cluster.ts';

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0)) await close();
});

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

function foundingOf(clusterId: string, ...ids: string[]): InitialCluster {
  return { clusterId, partitions: 1, members: ids.map((id) => profileOf(id)), replicas: [ids] };
}

/** Opens the folder of broker `a`, which belongs to `founding`. */
async function openAs(
  founding: InitialCluster,
  peers: readonly number[],
  clusterPort = 0,
): Promise<Membership> {
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-membership-'));
  await saveClusterFile(dataDir, { version: 1, brokerId: 'a', founding });
  const addresses = peers.map((port) => `127.0.0.1:${port}`);
  const config = brokerConfig.parse({ dataDir, peers: addresses, clusterPort });
  const membership = await joinCluster({ config, clock: systemClock, logger: new MemoryLogger() });
  closers.push(membership.close);
  return membership;
}

/**
 * Starts another broker of the cluster `founding`.
 * @returns its cluster port.
 */
async function answerAs(
  id: string,
  founding: InitialCluster,
  numbers = new Map<string, number>(),
  host = '127.0.0.1',
): Promise<number> {
  const port = await freePort();
  const greet = ({ member }: GreetingRequest): Greeting => ({
    member: profileOf(id),
    sees: [],
    founding,
    nodeId: numberOf(founding, id),
    yours: numbers.get(member.id),
  });
  const propose = async ({ entry }: Proposal): Promise<void> => {
    if (entry.kind === 'join') numbers.set(entry.member.id, founding.members.length + 1);
  };
  closers.push(await listenForGreetings({ greet, propose }, { host, port }));
  return port;
}

test("a moved member's new address is learned from its greeting", async () => {
  const founding = foundingOf('ours', 'a', 'b');
  const port = await freePort();
  const { others } = await openAs(founding, [await freePort()], port);
  const moved = { ...profileOf('b'), addresses: profileOf('elsewhere').addresses };
  const asking = new Greeter();
  await asking.ask({ member: moved, clusterId: 'ours', nodeId: 2 }, [`127.0.0.1:${port}`]);
  asking.close();
  expect([...others.raftAddresses]).toEqual([[2, 'elsewhere:7104']]);
});

test.each([
  ['a member', foundingOf('ours', 'a', 'b')],
  ['an empty broker', undefined],
])('%s refuses to start beside an outdated peer, and gives the steps', async (_, founding) => {
  const port = await freePort();
  const member = { ...profileOf('b'), version: 10 };
  const greet = (): Greeting => ({ member, sees: [], founding: foundingOf('ours', 'a', 'b'), nodeId: 2 });
  closers.push(await listenForGreetings({ greet, propose: async () => {} }, { host: '127.0.0.1', port }));
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-membership-'));
  if (founding !== undefined) await saveClusterFile(dataDir, { version: 1, brokerId: 'a', founding });
  const config = brokerConfig.parse({ dataDir, peers: [`127.0.0.1:${port}`], clusterPort: 0 });
  await expect(joinCluster({ config, clock: systemClock, logger: new MemoryLogger() })).rejects.toThrow(
    /broker at b:7103: .* before 0\.5\.0 .* Stop all brokers.*helm upgrade.*push\.sh --together/,
  );
});

test('an empty broker joins an existing cluster', async () => {
  const port = await answerAs('b', foundingOf('ours', 'b', 'c'));
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-membership-'));
  const config = brokerConfig.parse({ dataDir, peers: [`127.0.0.1:${port}`], clusterPort: 0 });
  const open = async (): Promise<Membership> => {
    const membership = await joinCluster({ config, clock: systemClock, logger: new MemoryLogger() });
    closers.push(membership.close);
    return membership;
  };
  expect(await open()).toMatchObject({ nodeId: 3, founding: { clusterId: 'ours' } });
  expect(await open()).toMatchObject({ nodeId: 3 });
});

test('a broker with peers advertises free ports instead of port 0', async () => {
  const peer = await answerAs('b', foundingOf('ours', 'b', 'c'));
  const dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-membership-'));
  const config = brokerConfig.parse({ dataDir, peers: [`127.0.0.1:${peer}`], clusterPort: 0, raftPort: 0 });
  const { member, close } = await joinCluster({ config, clock: systemClock, logger: new MemoryLogger() });
  closers.push(close);
  expect(member.addresses.raft).toMatch(/:[1-9]\d*$/);
  expect(member.addresses.raft).not.toBe(member.addresses.cluster);
  await expect.poll(greeterAt(member.addresses.cluster).greet).toBe(member.id);
});

function greeterAt(address: string, Subject = Greeter) {
  const logger = new MemoryLogger();
  const greeter = new Subject(undefined, logger);
  closers.unshift(async () => greeter.close());
  const greet = async () => {
    const answers = await greeter.ask({ member: profileOf('a') }, [address]);
    return answers.get(address)?.member.id;
  };
  return { greeter, greet, logger };
}

/** Silences a working connection, and greets twice. */
async function greetAfterFault(Subject: typeof Greeter) {
  const proxy = await DroppingProxy.open(await answerAs('b', foundingOf('ours', 'b')));
  closers.unshift(async () => proxy.close());
  const { greet, logger } = greeterAt(proxy.address, Subject);
  await expect.poll(greet).toBe('b');
  const connectionsBefore = proxy.connections.length;
  proxy.dropExisting('to-client');
  await greet();
  await greet();
  return { greet, logger, hasReconnected: () => proxy.connections.length > connectionsBefore };
}

test('a dead membership connection is logged and replaced', async () => {
  const { greet, logger, hasReconnected } = await greetAfterFault(Greeter);
  await expect.poll(greet).toBe('b');
  expect(hasReconnected()).toBe(true);
  expect(logger.lines.at(-1)?.message).toBe('cannot reach the cluster port of a broker');
});

test('that check finds a planted bug', async () => {
  const planted = await importWithBug<{ Greeter: typeof Greeter }>(
    new URL('..', import.meta.url),
    ['cluster/greeter.ts', '=== contact', '!== contact'],
    'cluster/greeter.ts',
  );
  const { hasReconnected } = await greetAfterFault(planted.Greeter);
  expect(hasReconnected()).toBe(false);
});

test('a proposal outlasts a greeting that times out on its connection', async () => {
  const port = await freePort();
  let commit = (): void => undefined;
  const committed = new Promise<void>((resolve) => (commit = resolve));
  // The server never sends the greeting.
  const handler = { greet: () => new Promise(() => undefined) as never, propose: () => committed };
  closers.push(await listenForGreetings(handler, { host: '127.0.0.1', port }));
  const { greeter, greet } = greeterAt(`127.0.0.1:${port}`);
  const entry = { kind: 'join', member: profileOf('a') } as const;
  const proposed = greeter.propose(`127.0.0.1:${port}`, { clusterId: 'ours', entry, isHandedOn: false });
  const outcome = proposed.then(() => 'committed', String);
  expect(await greet()).toBeUndefined();
  commit();
  expect(await outcome).toBe('committed');
});

test('a broker is greeted at an IPv6 address', async () => {
  const port = await answerAs('b', foundingOf('ours', 'b'), undefined, '::1');
  await expect.poll(greeterAt(`[::1]:${port}`).greet).toBe('b');
});
