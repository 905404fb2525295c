import { expect, test } from 'vitest';
import type { ClusterMember } from './cluster-topology.ts';
import { foundedState } from './fake.ts';
import { rulePeersOf } from './rule-peers.ts';

test.each<Partial<ClusterMember>>([
  { state: 'down' },
  { state: 'leaving' },
  { inMaintenance: true },
  { weight: 0 },
])('a member with %j runs no rule queries', (change) => {
  const members = new Map(foundedState(['a', 'b', 'c']).members);
  members.set('b', { ...members.get('b')!, ...change });
  expect(rulePeersOf({ members }, 'a')).toEqual(['c']);
});
