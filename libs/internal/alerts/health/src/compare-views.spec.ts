import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../tools/services/planted-bug.mjs';
import type { ClusterState } from './cluster-problems.ts';
import { compareViews } from './compare-views.ts';

const VOTERS = ['a', 'b', 'c'];
const CLUSTER: ClusterState = {
  id: 'ours',
  members: VOTERS.map((id) => ({ id, state: 'active', silentMs: 0, addresses: { http: `${id}:1` } })),
  partitions: [{ leader: 'a', replicas: VOTERS, wanted: VOTERS }],
  voters: VOTERS,
  movesPaused: false,
};

/** Returns the id and the view of the broker `self`, to which the brokers `silent` are silent. */
function responseOf(self: number, silent: number[]): [string, ClusterState] {
  const members = CLUSTER.members.map((member, at) => ({
    ...member,
    silentMs: silent.includes(at) ? 9_000 : 0,
  }));
  return [members[self]!.id, { ...CLUSTER, members }];
}

function checkComparison(compare: typeof compareViews) {
  const first = responseOf(0, [1, 2]);
  const majority = [responseOf(1, [0]), responseOf(2, [0])];
  const isolated = compare(first[1], [first, ...majority]);
  expect(isolated.brokenLinks, 'a broken link is not named').toHaveLength(2);
  expect(isolated.cluster.members, 'the majority is blamed').toEqual(majority[0]![1].members);
  expect(compare(majority[0]![1], majority).brokenLinks, 'a crash is called a link').toEqual([]);
}

test('the views tell an isolated broker from a crashed broker', () => {
  expect(() => checkComparison(compareViews)).not.toThrow();
});

test.for([
  ['silentMs > SILENT_MS && views.has(to.id)', 'false', 'a broken link is not named'],
  ['countFaults(a) - countFaults(b)', '0', 'the majority is blamed'],
  ['views.has(to.id)', 'true', 'a crash is called a link'],
] as const)('that check finds a planted bug in `%s`', async ([from, to, violation]) => {
  const file = 'compare-views.ts';
  const sources = new URL('.', import.meta.url);
  const planted = await importWithBug<{ compareViews: typeof compareViews }>(sources, [file, from, to], file);
  expect(() => checkComparison(planted.compareViews)).toThrow(violation);
});
