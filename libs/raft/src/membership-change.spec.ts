/** Group-level tests of membership changes (Raft §6, thesis §4). membership.spec.ts tests the pure rules. */
import { describe, expect, test } from 'vitest';
import { Cluster, type ClusterOptions } from '../cluster/cluster.ts';
import {
  encodeConfChange,
  LEAVE_JOINT,
  type ConfChangeType,
  type ConfChangeV2,
  type Transition,
} from './conf-change.ts';
import { confStateOf } from './membership.ts';
import { newMessage, NO_DATA, type NodeId } from './message.ts';

const KINDS = {
  add: 'ConfChangeAddNode',
  learn: 'ConfChangeAddLearnerNode',
  remove: 'ConfChangeRemoveNode',
} as const;

/** Builds a change such as `change('add 4', 'remove 1')`. Multiple changes use a joint configuration. */
function change(...words: readonly string[]): ConfChangeV2 {
  return through('auto', ...words);
}

function through(transition: Transition, ...words: readonly string[]): ConfChangeV2 {
  const changes = words.map((word) => {
    const [kind, id] = word.split(' ') as [keyof typeof KINDS, string];
    return { type: KINDS[kind] satisfies ConfChangeType, nodeId: Number(id) };
  });
  return { kind: 'v2', transition, changes, context: NO_DATA };
}

const JOINT = {
  voters: [1, 2, 3],
  votersOutgoing: [3, 4, 5],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

const electedCluster = (options: ClusterOptions = {}): Cluster =>
  new Cluster({ outsiders: 2, ...options }).elect(1);
const voters = (cluster: Cluster, id: NodeId = 1): readonly NodeId[] =>
  cluster.node(id).status().confState.voters;

describe('a new member', () => {
  test('receives the log as a learner, without counting toward the quorum', () => {
    const cluster = electedCluster();
    cluster.change(1, change('learn 4'));
    cluster.settle().pass(2);
    expect(cluster.member(4).log).toEqual(cluster.member(1).log);
    cluster.crash(2, 3);
    cluster.propose(1, 'a');
    cluster.settle();
    expect(cluster.member(4).log.at(-1)).toBe('1/4 a');
    expect(cluster.member(1).state).toEqual([]);
  });

  test('installs a snapshot that predates its addition, and learns of the addition from the log', () => {
    const cluster = electedCluster();
    cluster.change(1, change('add 4'));
    cluster.settle().pass(2);
    expect(cluster.member(1).storage.snapshot().index).toBe(1);
    expect(voters(cluster, 4)).toEqual([1, 2, 3, 4]);
    expect(cluster.crash(1).pass(60).leader).toBeDefined();
  });

  test('can become leader once it has received the whole log', () => {
    const cluster = electedCluster();
    cluster.propose(1, 'a');
    cluster.change(1, change('add 4'));
    cluster.settle().pass(2);
    expect(cluster.elect(4).leader).toBe(4);
    expect(cluster.member(4).state).toEqual(['a']);
  });
});

describe('a joint configuration', () => {
  test.each([
    { down: [4, 5], commits: false },
    { down: [1, 2], commits: false },
    { down: [2, 5], commits: true },
  ])('needs both quorums: with $down down, commits and elections succeed: $commits', ({ down, commits }) => {
    const cluster = new Cluster({ start: JOINT }).elect(3).crash(...down);
    cluster.propose(3, 'a');
    cluster.settle();
    expect(cluster.member(3).state).toEqual(commits ? ['a'] : []);
    const another = new Cluster({ start: JOINT }).crash(...down).elect(3);
    expect(another.node(3).isLeader).toBe(commits);
  });

  test.each([
    { down: [4, 5], holds: false },
    { down: [1, 2], holds: false },
    { down: [2, 5], holds: true },
  ])('needs both quorums: with $down down, reads and check-quorum succeed: $holds', (scenario) => {
    const cluster = new Cluster({ start: JOINT, checkQuorum: true }).elect(3).crash(...scenario.down);
    cluster.read(3, 'a');
    cluster.settle();
    expect(cluster.member(3).reads).toHaveLength(scenario.holds ? 1 : 0);
    expect(cluster.pass(20).node(3).isLeader).toBe(scenario.holds);
  });

  test('is left automatically, or by an empty change if it was explicit', () => {
    const cluster = electedCluster();
    cluster.change(1, change('add 4', 'remove 3'));
    cluster.settle();
    expect(cluster.node(1).status().confState).toEqual(confStateOf([1, 2, 4]));
    cluster.change(1, through('explicit', 'add 5'));
    cluster.settle();
    expect(cluster.node(1).status().confState.votersOutgoing).toEqual([1, 2, 4]);
    expect(cluster.node(1).changeRefusal(change('add 3'))).toBe('pending');
    cluster.change(1, LEAVE_JOINT);
    cluster.settle();
    expect(cluster.node(1).status().confState).toEqual(confStateOf([1, 2, 4, 5]));
  });

  test('is left even if the leader that entered it is gone', () => {
    const cluster = new Cluster({ start: { ...JOINT, autoLeave: true } }).elect(2);
    expect(cluster.node(2).status().confState).toEqual(confStateOf([1, 2, 3]));
  });

  test('is left after the failure of a leadership transfer that had blocked leaving it', () => {
    const cluster = electedCluster().cut(1, 2);
    cluster.change(1, change('add 4', 'remove 3'));
    cluster.step(1, (node) => node.transferLeadership(2));
    expect(cluster.settle().node(1).status().confState.autoLeave).toBe(true);
    cluster.tick(10, 1).settle();
    expect(cluster.node(1).status().confState).toEqual(confStateOf([1, 2, 4]));
  });
});

describe('one change at a time', () => {
  test('a second change becomes an empty entry while the first is unapplied', () => {
    const cluster = electedCluster();
    expect(cluster.node(1).refusesChange(change('add 4'))).toBe(false);
    cluster.change(1, change('add 4'));
    expect(cluster.node(1).refusesChange(change('add 5'))).toBe(true);
    cluster.change(1, change('add 5'));
    cluster.settle();
    expect(voters(cluster)).toEqual([1, 2, 3, 4]);
    expect(cluster.member(1).log.slice(-2)).toEqual(['1/3 change', '1/4']);
  });

  test('a new leader rejects changes until it has applied its inherited entries', () => {
    const cluster = new Cluster({ outsiders: 1, logs: [[1], [1], [1]] });
    cluster.node(1).campaign();
    cluster.settleUntil(() => cluster.node(1).isLeader);
    expect(cluster.node(1).refusesChange(change('add 4'))).toBe(true);
    expect(cluster.settle().node(1).refusesChange(change('add 4'))).toBe(false);
  });

  test('a change dropped by the uncommitted size limit does not block later changes', () => {
    const cluster = electedCluster({ uncommittedBytesMax: 1 }).isolate(1);
    cluster.propose(1, 'a');
    expect(cluster.change(1, change('add 4'))).toBe('dropped');
    cluster.heal().pass(3);
    expect(cluster.node(1).refusesChange(change('add 4'))).toBe(false);
  });
});

test('shrinking the quorum immediately commits the entries that the smaller quorum has', () => {
  const cluster = new Cluster({ start: 4 }).elect(1);
  cluster.change(1, change('remove 4'));
  cluster.work(1).deliverAll().cut(1, 3).cut(1, 4).propose(1, 'a');
  cluster.work(1).deliverAll();
  expect(cluster.settle().member(1).state).toEqual(['a']);
});

test('a node with an unapplied committed change does not campaign, because its voter set is stale', () => {
  const cluster = electedCluster({ asyncStorageWrites: true });
  cluster.change(1, change('add 4'));
  cluster.settleUntil(() => cluster.node(2).committed === 3);
  while (cluster.handle(2) || cluster.append(2));
  cluster.node(2).campaign();
  expect(cluster.node(2).softState.role).toBe('StateFollower');
  cluster.apply(2);
  cluster.node(2).campaign();
  expect(cluster.node(2).softState.role).toBe('StateCandidate');
});

describe('an invalid change', () => {
  test.each([
    { why: 'removes all voters', refused: change('remove 1', 'remove 2', 'remove 3') },
    { why: 'leaves a configuration that is not joint', refused: LEAVE_JOINT },
    { why: 'enters a joint configuration that changes nothing', refused: through('explicit') },
  ])('is not written if it $why', ({ refused }) => {
    const cluster = electedCluster();
    expect(cluster.node(1).changeRefusal(refused)).toMatchObject({ code: 'failed_precondition' });
    expect(cluster.node(1).refusesChange(refused)).toBe(true);
    cluster.change(1, refused);
    expect(cluster.settle().member(1).log.at(-1)).toBe('1/3');
  });

  test('is not written if it cannot be decoded', () => {
    const cluster = electedCluster();
    const proposal = newMessage('MsgProp', 2, 1);
    const data = encodeConfChange(change('add 4')).data.slice(0, 5);
    proposal.entries = [{ term: 0, index: 0, type: 'EntryConfChangeV2', data }];
    expect(cluster.step(1, (node) => node.step(proposal))).toBe('accepted');
    expect(cluster.settle().member(1).log.at(-1)).toBe('1/3');
  });
});

describe('a removed leader', () => {
  test('leads until the change commits, and then steps down with stepDownOnRemoval', () => {
    const cluster = electedCluster({ stepDownOnRemoval: true, checkQuorum: true, preVote: true });
    cluster.change(1, change('remove 1'));
    cluster.settle();
    expect(cluster.node(1).softState.role).toBe('StateFollower');
    expect(cluster.pass(60).leader).toBeGreaterThan(1);
    expect(voters(cluster, 2)).toEqual([2, 3]);
  });

  test('sends MsgTimeoutNow to the most up-to-date voter before it steps down, with hand-over', () => {
    const cluster = electedCluster({ stepDownOnRemoval: 'hand-over', checkQuorum: true, preVote: true }).cut(
      1,
      2,
    );
    cluster.change(1, change('remove 1'));
    cluster.settle();
    expect(cluster.node(1).softState.role).toBe('StateFollower');
    expect(cluster.trace.filter((line) => line.includes(' MsgTimeoutNow '))).toMatchObject([/^1->3 /]);
  });

  test('without stepDownOnRemoval drops proposals, and leads until another node is elected', () => {
    const cluster = electedCluster();
    cluster.change(1, change('remove 1'));
    expect(cluster.settle().propose(1, 'a')).toBe('dropped');
    expect(cluster.node(1).isLeader).toBe(true);
    expect(cluster.elect(2).leader).toBe(2);
  });

  test('still replicates and commits its pending entries', () => {
    const cluster = electedCluster();
    cluster.change(1, change('remove 1'));
    cluster.propose(1, 'a');
    cluster.settle().pass(1);
    expect(cluster.member(2).state).toEqual(['a']);
  });
});

test('a removed node does not disrupt the group, with pre-vote and check-quorum', () => {
  const cluster = electedCluster({ preVote: true, checkQuorum: true });
  cluster.cut(1, 3);
  cluster.change(1, change('remove 3'));
  cluster.settle().heal().pass(200);
  expect([cluster.leader, cluster.node(1).term]).toEqual([1, 1]);
});

test('a demoted voter becomes a learner when the joint configuration is left', () => {
  const cluster = electedCluster();
  cluster.change(1, through('explicit', 'learn 3', 'add 4'));
  cluster.settle();
  expect(cluster.node(1).status().confState.learnersNext).toEqual([3]);
  cluster.change(1, LEAVE_JOINT);
  cluster.settle();
  expect(cluster.node(1).status().confState).toEqual(confStateOf([1, 2, 4], [3]));
});
