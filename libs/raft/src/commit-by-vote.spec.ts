/** Tests the option `commitByVote`, with which vote rejections carry the commit index. */
import { expect, test } from 'vitest';
import { Cluster } from '../cluster/cluster.ts';
import { NO_DATA, type NodeId } from './message.ts';

/** Node 1 has applied its own removal. Nodes 3 and 4 have that entry but not its commit. Node 2 is down. */
function afterLeaving(commitByVote: boolean): Cluster {
  const options = { start: 4, preVote: true, checkQuorum: true, stepDownOnRemoval: true, commitByVote };
  const cluster = new Cluster(options).elect(1).crash(2);
  cluster.change(1, { kind: 'v1', type: 'ConfChangeRemoveNode', nodeId: 1, context: NO_DATA });
  cluster.work(1);
  while (cluster.network.length > 0) cluster.deliver();
  // Node 1's log is now longer than theirs, so it rejects their vote requests.
  cluster.propose(1, 'a');
  return cluster.cut(1, 3).cut(1, 4).settle().heal();
}

const voters = (cluster: Cluster, id: NodeId): readonly NodeId[] =>
  cluster.node(id).status().confState.voters;

test("the remaining voters learn of a committed removal from the removed node's vote rejection", () => {
  const cluster = afterLeaving(true);
  expect(voters(cluster, 1)).toEqual([2, 3, 4]);
  expect(voters(cluster, 3)).toEqual([1, 2, 3, 4]);
  expect(cluster.pass(60).leader).toBeGreaterThan(2);
  expect(voters(cluster, 3)).toEqual([2, 3, 4]);
});

test('without commitByVote the remaining voters never elect a leader', () => {
  expect(afterLeaving(false).pass(200).leader).toBeUndefined();
});

test('an entry that differs from the committed entry at its index stays uncommitted', () => {
  const cluster = new Cluster({ start: 3, logs: [[1, 1], [2], [2]], commitByVote: true }).cut(2, 1).elect(2);
  expect(cluster.node(2).committed).toBe(3);
  cluster.heal().crash(3);
  cluster.node(1).campaign();
  cluster.settle();
  expect(cluster.node(1).committed).toBe(1);
});

test('a candidate that learns of its own removal does not become leader, despite a majority', () => {
  const cluster = new Cluster({ start: 4, commitByVote: true }).elect(1);
  cluster.change(1, { kind: 'v1', type: 'ConfChangeRemoveNode', nodeId: 4, context: NO_DATA });
  cluster.work(1).deliverAll();
  for (const id of [2, 3, 4]) cluster.work(id);
  cluster.deliverAll();
  cluster.propose(1, 'a');
  for (const id of [2, 3, 4]) cluster.cut(1, id);
  cluster.settle().heal().node(4).campaign();
  cluster.work(4).deliverAll().work(1).deliverAll().work(4);
  expect(voters(cluster, 4)).toEqual([1, 2, 3]);
  expect(cluster.settle().node(4).softState.role).toBe('StateFollower');
});
