/** Group-level tests of linearizable reads (Raft §8, thesis §6.4). */
import { describe, expect, test } from 'vitest';
import { Cluster, type ClusterOptions } from '../cluster/cluster.ts';
import { newMessage, type Message, type NodeId } from './message.ts';

const electedCluster = (options: ClusterOptions = {}): Cluster => new Cluster(options).elect(1);
/** Returns the contexts and indexes of the reads granted to node `id` since the last call. */
const granted = (cluster: Cluster, id: NodeId = 1): string[] => cluster.member(id).reads.splice(0);
const heartbeats = (cluster: Cluster): Message[] =>
  cluster.network.filter(({ type }) => type === 'MsgHeartbeat');

function remove(cluster: Cluster, nodeId: NodeId): void {
  cluster.change(1, { kind: 'v1', type: 'ConfChangeRemoveNode', nodeId, context: new Uint8Array(0) });
  cluster.settle();
}

describe('a read', () => {
  test('waits until a quorum confirms the leadership after the read arrived', () => {
    const cluster = electedCluster({ start: 5 });
    cluster.read(1, 'x');
    cluster.work(1).deliverAll();
    cluster.work(2).deliverAll().work(1);
    expect(granted(cluster)).toEqual([]);
    cluster.work(3).deliverAll().work(1);
    expect(granted(cluster)).toEqual(['x@2']);
  });

  test('gets the commit index at its arrival, even if more entries commit while it waits', () => {
    const cluster = electedCluster();
    cluster.propose(1, 'a');
    cluster.settle().read(1, 'x');
    cluster.propose(1, 'b');
    cluster.settle();
    expect(granted(cluster)).toEqual(['x@3']);
  });

  test('is not granted by a deposed leader that is unaware of the new term', () => {
    const cluster = electedCluster().isolate(1).elect(2);
    cluster.propose(2, 'a');
    cluster.settle().read(1, 'x');
    cluster.pass(5);
    expect(cluster.node(1).isLeader).toBe(true);
    expect(granted(cluster)).toEqual([]);
    expect(cluster.heal().pass(30).member(1).reads).toEqual([]);
  });

  test('is not granted after its leader is deposed and re-elected, as commits may have been missed', () => {
    const cluster = electedCluster().isolate(1).elect(2);
    cluster.read(1, 'x');
    cluster.propose(2, 'a');
    cluster.settle().heal().pass(5).elect(1).read(1, 'y');
    expect(granted(cluster.settle())).toEqual(['y@5']);
  });

  test('waits for the first commit of the term, because the commit index may be stale until then', () => {
    const cluster = electedCluster();
    cluster.propose(1, 'a');
    cluster.work(1).deliverAll();
    cluster.work(2).deliverAll();
    expect(cluster.node(1).committed).toBe(3);
    cluster.crash(1).network.length = 0;
    cluster.node(2).campaign();
    cluster.settleUntil(() => cluster.node(2).isLeader);
    expect(cluster.node(2).committed).toBe(2);
    cluster.read(2, 'x');
    expect(granted(cluster.settle(), 2)).toEqual(['x@4']);
  });

  test('on a follower is confirmed by the leader and granted on the follower', () => {
    const cluster = electedCluster();
    cluster.propose(1, 'a');
    cluster.settle().read(3, 'x');
    expect(granted(cluster.settle(), 3)).toEqual(['x@3']);
    expect(granted(cluster, 1)).toEqual([]);
  });

  test('is dropped if no leader is known or too many reads are pending', () => {
    expect(new Cluster().read(2, 'x')).toBe('dropped');
    const cluster = electedCluster({ readsPendingMax: 2 }).isolate(1);
    expect(['x', 'y', 'z'].map((context) => cluster.read(1, context))).toEqual([
      'accepted',
      'accepted',
      'dropped',
    ]);
  });

  test('on a single voter needs no round, but waits for the first commit of the term', () => {
    const cluster = electedCluster({ start: 1 }).restart(1);
    cluster.node(1).campaign();
    cluster.handle(1);
    expect(cluster.node(1).isLeader).toBe(true);
    cluster.read(1, 'x');
    expect(granted(cluster.settle())).toEqual(['x@3']);
  });

  test('on a removed leader needs confirmation from the remaining voter, which may have been elected', () => {
    const cluster = electedCluster({ start: 2 });
    remove(cluster, 1);
    cluster.isolate(1).elect(2);
    cluster.propose(2, 'a');
    cluster.settle().read(1, 'x');
    expect(granted(cluster.settle())).toEqual([]);
  });
});

describe("a follower's request", () => {
  const roundsAfterRead = (cluster: Cluster): number => {
    cluster.read(2, 'x');
    return heartbeats(cluster.work(2).deliverAll().work(1)).length;
  };

  test('confirms the leader of three voters without a round', () => {
    const cluster = electedCluster();
    expect(roundsAfterRead(cluster)).toBe(0);
    expect(granted(cluster.settle(), 2)).toEqual(['x@2']);
  });

  test('needs a round among five voters', () => {
    expect(roundsAfterRead(electedCluster({ start: 5 }))).toBe(4);
  });

  test.for([0, 2])('with the term %i does not confirm the leader of term 1', (logTerm) => {
    const cluster = electedCluster();
    cluster.read(2, 'x');
    const [request] = cluster.work(2).network.splice(0);
    cluster.send({ ...(request as Message), logTerm });
    expect(heartbeats(cluster.deliverAll().work(1))).toHaveLength(2);
  });
});

describe('a round of heartbeats', () => {
  test('confirms all reads that arrive before it is sent, and no later read', () => {
    const cluster = electedCluster();
    cluster.read(1, 'x');
    cluster.read(1, 'y');
    cluster.work(1);
    expect(heartbeats(cluster)).toHaveLength(2);
    cluster.read(1, 'z');
    cluster.work(1);
    expect(heartbeats(cluster)).toHaveLength(4);
    const [first] = heartbeats(cluster);
    cluster.network.length = 0;
    cluster.send(first as Message);
    expect(granted(cluster.settle())).toEqual(['x@2', 'y@2']);
    expect(granted(cluster.pass(1))).toEqual(['z@2']);
  });

  test('is resent with every heartbeat while a read waits for it', () => {
    const cluster = electedCluster();
    cluster.read(1, 'x');
    cluster.work(1).network.length = 0;
    cluster.tick(1, 1).work(1);
    expect(heartbeats(cluster).map(({ readRound }) => readRound)).toEqual([1, 1]);
    expect(granted(cluster.settle())).toEqual(['x@2']);
  });

  test('confirms no newer read if its responses are delayed or duplicated', () => {
    const cluster = electedCluster();
    cluster.read(1, 'x');
    cluster.work(1).deliverAll().work(2).work(3);
    const responses = cluster.network.slice();
    expect(granted(cluster.settle())).toEqual(['x@2']);
    cluster.read(1, 'y');
    cluster.work(1).network.length = 0;
    cluster.send(...responses, ...responses);
    cluster.deliverAll().work(1);
    expect(granted(cluster)).toEqual([]);
  });

  test('from an earlier term confirms nothing in a later term', () => {
    const cluster = electedCluster();
    cluster.read(1, 'x');
    cluster.work(1).deliverAll().work(2).work(3);
    const responses = cluster.network.splice(0);
    cluster.node(1).step(newMessage('MsgHeartbeatResp', 2, 1, 2));
    cluster.elect(1).read(1, 'y');
    cluster.work(1).network.length = 0;
    cluster.send(...responses);
    cluster.deliverAll().work(1);
    expect([cluster.node(1).isLeader, granted(cluster)]).toEqual([true, []]);
  });
});

describe('a lease', () => {
  const leased = (options: ClusterOptions = {}): Cluster =>
    electedCluster({ checkQuorum: true, readOnly: 'lease-based', ...options }).pass(1);

  test('grants reads without a round, and starts when the last confirmed round was sent', () => {
    const cluster = leased().isolate(1);
    cluster.read(1, 'x');
    expect(granted(cluster.work(1))).toEqual(['x@2']);
    cluster.tick(8, 1).read(1, 'y');
    expect(granted(cluster.work(1))).toEqual(['y@2']);
    cluster.tick(1, 1).read(1, 'z');
    expect(granted(cluster.work(1))).toEqual([]);
  });

  test('expires before the followers can elect, even if they ticked just after the heartbeat', () => {
    const cluster = leased().isolate(1);
    for (const id of [2, 3]) cluster.node(id).setElectionTimeout(20);
    cluster.tick(9, 1).tick(10, 2, 3).elect(2);
    expect(cluster.leader).toBe(2);
    cluster.read(1, 'x');
    expect(granted(cluster.work(1))).toEqual([]);
  });

  test('is void once MsgTimeoutNow was sent, even after the transfer has failed', () => {
    const cluster = leased();
    cluster.step(1, (node) => node.transferLeadership(2));
    cluster.work(1);
    const offer = cluster.network.splice(0);
    cluster.pass(10);
    expect(cluster.node(1).status()).toMatchObject({ leadTransferee: 0, softState: { lead: 1 } });
    cluster.isolate(1).read(1, 'x');
    expect(granted(cluster.work(1))).toEqual([]);
    expect(offer).toMatchObject([{ type: 'MsgTimeoutNow', to: 2 }]);
  });

  test('is not violated by calling campaign() or forgetLeader() on a follower', () => {
    const cluster = leased().isolate(1);
    cluster.step(2, (node) => node.forgetLeader());
    cluster.step(2, (node) => node.campaign());
    expect(cluster.settle().members.map(({ node }) => node.term)).toEqual([1, 1, 1]);
  });

  test('of a single voter needs no rounds', () => {
    const cluster = leased({ start: 1 }).pass(100);
    cluster.read(1, 'x');
    expect(granted(cluster.settle())).toEqual(['x@2']);
  });
});
