import { CLUSTER_VERSION, type ClusterMember } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { GreetingClient } from './greeting-protocol.ts';
import { OtherBrokers } from './other-brokers.ts';

const memberOf = (id: string, nodeId: number): ClusterMember => {
  const addresses = { cluster: `${id}:3`, raft: `${id}:4`, grpc: `${id}:2`, http: `${id}:1` };
  return {
    id,
    addresses,
    zone: '',
    weight: 1,
    version: CLUSTER_VERSION,
    nodeId,
    state: 'active',
    sinceMs: 0,
  };
};
const [self, other] = [memberOf('a', 1), memberOf('b', 2)];
const guard = { generation: 0, isRolledBack: false, checkGeneration: () => undefined };

test('a broker is assumed to lack all history until it reports its gap', () => {
  const clock = new FakeClock();
  const now = clock.nowMs() / 1_000;
  const options = { clusterId: 'c', peers: () => [], greeter: {} as GreetingClient, guard, clock };
  const others = new OtherBrokers({ ...options, self: { nodeId: 1, member: self } });
  others.know(new Map([self, other].map((member) => [member.id, member])), 3);
  expect(others.lacksUntil).toEqual({ a: now, b: now });
  others.setGapSource(() => undefined);
  // A broker sends heartbeats before its store is open.
  const second = new OtherBrokers({ ...options, self: { nodeId: 2, member: other } });
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: now });
  second.setGapSource(() => 5);
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: 5 });
  second.setGapSource(() => undefined);
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: undefined });
});

test('a member cannot claim a node id that the control log assigned to another', () => {
  const options = {
    clusterId: 'c',
    peers: () => [],
    greeter: {} as GreetingClient,
    guard,
    clock: new FakeClock(),
  };
  const others = new OtherBrokers({ ...options, self: { nodeId: 1, member: self } });
  // Until the control log is read, claims are trusted, because reading it requires the peers.
  others.asked({ member: memberOf('forged', 2), nodeId: 2 });
  expect(others.addressOf(2, 'raft')).toBe('forged:4');
  others.know(new Map([self, other].map((member) => [member.id, member])), 3);
  expect(others.addressOf(2, 'raft')).toBe('b:4');
  others.asked({ member: memberOf('forged', 2), nodeId: 2 });
  others.asked({ member: memberOf('forged', 9), nodeId: 9 });
  expect([others.addressOf(2, 'raft'), others.addressOf(9, 'raft')]).toEqual(['b:4', undefined]);
});

test('an outdated member gets no Raft traffic and counts as silent, until it is upgraded', async () => {
  const clock = new FakeClock();
  const options = { clusterId: 'c', peers: () => [], greeter: {} as GreetingClient, guard, clock };
  const others = new OtherBrokers({ ...options, self: { nodeId: 1, member: self } });
  others.know(new Map([self, other].map((member) => [member.id, member])), 3);
  const outdated: string[] = [];
  others.onOutdated(({ id }) => outdated.push(id));
  await clock.advance(20_000);
  others.asked({ member: { ...other, version: 10 }, nodeId: 2 });
  expect(others.raftAddresses.size).toBe(0);
  expect(others.silentMs).toEqual({ b: 20_000 });
  expect(outdated).toEqual(['b']);
  others.asked({ member: other, nodeId: 2 });
  expect([...others.raftAddresses]).toEqual([[2, 'b:4']]);
});
