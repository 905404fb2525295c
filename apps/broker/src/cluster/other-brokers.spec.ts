import type { ClusterMember } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { Greeter } from './greetings.ts';
import { OtherBrokers } from './other-brokers.ts';

const memberOf = (id: string, nodeId: number): ClusterMember => {
  const addresses = { cluster: `${id}:3`, raft: `${id}:4`, grpc: `${id}:2`, http: `${id}:1` };
  return { id, addresses, zone: '', weight: 1, version: 3, nodeId, state: 'active', sinceMs: 0 };
};
const [self, other] = [memberOf('a', 1), memberOf('b', 2)];

test('a broker may lack all up to now until it says what it lacks', () => {
  const clock = new FakeClock();
  const now = clock.nowMs() / 1_000;
  const options = { clusterId: 'c', peers: () => [], greeter: {} as Greeter, clock };
  const others = new OtherBrokers({ ...options, self: { nodeId: 1, member: self } });
  others.know(new Map([self, other].map((member) => [member.id, member])), 3);
  expect(others.lacksUntil).toEqual({ a: now, b: now });
  others.tellLack(() => undefined);
  // It answers before its store is open, and asks.
  const second = new OtherBrokers({ ...options, self: { nodeId: 2, member: other } });
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: now });
  second.tellLack(() => 5);
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: 5 });
  second.tellLack(() => undefined);
  others.asked(second.asker);
  expect(others.lacksUntil).toEqual({ a: undefined, b: undefined });
});

test('a number is that of the member which the control log gave it to', () => {
  const options = { clusterId: 'c', peers: () => [], greeter: {} as Greeter, clock: new FakeClock() };
  const others = new OtherBrokers({ ...options, self: { nodeId: 1, member: self } });
  // Before that log is read a broker believes the others, for it needs them to read it.
  others.asked({ member: memberOf('forged', 2), nodeId: 2 });
  expect(others.addressOf(2, 'raft')).toBe('forged:4');
  others.know(new Map([self, other].map((member) => [member.id, member])), 3);
  expect(others.addressOf(2, 'raft')).toBe('b:4');
  others.asked({ member: memberOf('forged', 2), nodeId: 2 });
  others.asked({ member: memberOf('forged', 9), nodeId: 9 });
  expect([others.addressOf(2, 'raft'), others.addressOf(9, 'raft')]).toEqual(['b:4', undefined]);
});
