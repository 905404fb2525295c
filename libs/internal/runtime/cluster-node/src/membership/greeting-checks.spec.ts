import { profileOf } from '@ringwatch/cluster/fake';
import { expect, test } from 'vitest';
import { checkGreetingRequest, checkGreeting, checkProposal } from './greeting-checks.ts';

const member = profileOf('a');

test('valid messages are accepted unchanged, including fields of later releases', () => {
  const asker = {
    member: { ...member, later: 1 },
    clusterId: 'c',
    nodeId: 2,
    silentMs: { b: 7 },
    lacksUntil: 1.5,
  };
  expect(checkGreetingRequest(asker)).toEqual(asker);
  // JSON encodes NaN and Infinity as null.
  expect(checkGreetingRequest({ member, silentMs: { b: null }, lacksUntil: null }).member).toEqual(member);
  const greeting = { member, sees: [], nodeId: 1, yours: 0, timeMs: 5 };
  expect(checkGreeting(greeting)).toEqual(greeting);
  const proposal = {
    clusterId: 'c',
    isHandedOn: true,
    entry: { kind: 'moved', partition: 1, term: 2, replicas: ['a'] },
  };
  expect(checkProposal(proposal)).toEqual(proposal);
});

test.each([
  null,
  {},
  { member: { id: 'a' } },
  { member: { ...member, addresses: { ...member.addresses, raft: 'nowhere' } } },
  { member: { ...member, addresses: { ...member.addresses, raft: 'b@host:1' } } },
  { member: { ...member, addresses: { ...member.addresses, http: 'host:70000' } } },
  { member, nodeId: -1 },
])('%j is rejected as a greeting', (value) => {
  for (const check of [checkGreetingRequest, checkGreeting])
    expect(() => check(value)).toThrow('[invalid_argument]');
});

test.each([
  { kind: 'king' },
  { kind: 'join', member: { id: 'a' } },
  { kind: 'map', epoch: 1, replicas: null },
  { kind: 'moved', partition: 0, term: 1, replicas: [7] },
  { kind: 'weight', id: 'a', weight: 'much' },
])('%j is rejected before it reaches the control log', (entry) => {
  expect(() => checkProposal({ clusterId: 'c', isHandedOn: true, entry })).toThrow('[invalid_argument]');
});
