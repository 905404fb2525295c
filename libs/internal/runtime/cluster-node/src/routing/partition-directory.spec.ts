import type { ControlState } from '@ringwatch/cluster';
import { foundedState } from '@ringwatch/cluster/fake';
import { expect, test } from 'vitest';
import { PartitionDirectory } from './partition-directory.ts';

test('the replicas of a partition end with the non-voters whose copies are still needed', () => {
  const { members, map } = foundedState(['a', 'b', 'c', 'd', 'e', 'f']);
  const states = { d: 'unverified', a: 'unverified', b: 'unverified', c: 'copying', e: 'complete' };
  const copies = {
    of: () => new Map(Object.entries(states)),
    isNeeded: (_: number, id: string) => id !== 'e',
  } as unknown as ControlState['copies'];
  const placements = [{ replicas: ['a', 'b'], term: 1 }];
  const directory = new PartitionDirectory({
    nodeId: members.get('f')?.nodeId ?? 0,
    state: () => ({ members, map, placements, copies }),
    addressOf: () => undefined,
    localLeaderOf: () => members.get('b')?.nodeId ?? 0,
    serves: () => false,
  });
  expect(directory.replicasOf(0).map(({ id }) => id)).toEqual(['b', 'a', 'd']);
});
