import { expect, test } from 'vitest';
import type { ClusterMember } from './cluster-topology.ts';
import { foundedState } from './fake.ts';
import { queryRoleOf } from './query-role.ts';

function rolesOf(ids: readonly string[], leader: number, change: Partial<ClusterMember> = {}): string[] {
  const state = foundedState(ids);
  const members = new Map(state.members);
  members.set('a', { ...members.get('a')!, ...change });
  return ids.map((_, i) => queryRoleOf({ members, copies: state.copies }, i + 1, leader));
}

test('three brokers have one primary and one standby, whichever leads', () => {
  expect(rolesOf(['a', 'b', 'c'], 1)).toEqual(['primary', 'standby', 'reserve']);
  expect(rolesOf(['a', 'b', 'c'], 2)).toEqual(['standby', 'primary', 'reserve']);
  expect(rolesOf(['a', 'b', 'c'], 3)).toEqual(['standby', 'reserve', 'primary']);
});

test.each(['down', 'leaving'] as const)('the reserve replaces a standby that is %s', (state) => {
  expect(rolesOf(['a', 'b', 'c'], 2, { state })[2]).toBe('standby');
});

test('a standby in maintenance keeps its role, so that it is warm when the maintenance ends', () => {
  expect(rolesOf(['a', 'b', 'c'], 2, { inMaintenance: true })).toEqual(['standby', 'primary', 'reserve']);
});

test('every broker of a larger cluster serves queries', () => {
  expect(new Set(rolesOf(['a', 'b', 'c', 'd'], 1))).toEqual(new Set(['primary']));
});
