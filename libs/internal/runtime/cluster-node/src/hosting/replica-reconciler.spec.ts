import { ControlState, encodeControl, type ControlEntry } from '@ringwatch/cluster';
import { profileOf } from '@ringwatch/cluster/fake';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { bootstrapMembers, initialPartitions } from './initial-replicas.ts';
import {
  isServing,
  FREE_BYTES_MIN,
  MOVES_MAX,
  ReplicaReconciler,
  type PlacedReplica,
} from './replica-reconciler.ts';

const PARTITIONS = 8;
const NEW: PlacedReplica = { hasCaughtUp: false, hasGap: true, logBytes: 0 };
const CAUGHT_UP: PlacedReplica = { hasCaughtUp: true, hasGap: false, logBytes: 1_000 };
const everywhere = (ids: string[]): string[][] => Array.from({ length: PARTITIONS }, () => ids);
const founding = {
  clusterId: 'c',
  partitions: PARTITIONS,
  members: ['a', 'b', 'c', 'd'].map((id) => profileOf(id)),
  replicas: everywhere(['a', 'b', 'c']),
};

/** Returns the broker `self` of a cluster whose partitions are all assigned to move from a to d. */
function brokerOf(self: string, hasImported = (): boolean => false) {
  const state = ControlState.founded(founding);
  const propose = async (entry: ControlEntry): Promise<void> => {
    const refusal = state.apply(state.appliedIndex + 1, encodeControl(entry, 0));
    if (refusal !== undefined) throw refusal;
  };
  const local = new Map(initialPartitions(state, self, []).map((partition) => [partition, CAUGHT_UP]));
  void propose({ kind: 'map', epoch: 1, replicas: everywhere(['b', 'c', 'd']) });
  const calls: string[] = [];
  const host = {
    local,
    isDiskFull: false,
    freeBytes: FREE_BYTES_MIN,
    openReplica: async (partition: number) => void local.set(partition, NEW),
    stopReplica: async (partition: number) => void local.delete(partition),
    deleteLog: async (partition: number) => void calls.push(`log ${partition}`),
  };
  const history = {
    isComplete: (partition: number) => local.get(partition)?.hasGap === false,
    drop: async (partition: number) => void calls.push(`history ${partition}`),
  };
  const clock = new FakeClock();
  const control = { state, propose };
  const reconciler = new ReplicaReconciler({
    self,
    control,
    host,
    history,
    hasImported,
    freeBytes: async () => host.freeBytes,
    clock,
    logger: silentLogger,
  });
  const turn = async (): Promise<void> => {
    await reconciler.turn();
    await clock.advance(1);
  };
  return { state, propose, local, host, history, calls, clock, reconciler, turn };
}

async function releaseFirst({ state, propose }: ReturnType<typeof brokerOf>): Promise<void> {
  await propose({
    kind: 'copy',
    id: 'd',
    partitions: [0],
    state: 'complete',
    afterIndex: state.appliedIndex,
  });
  await propose({ kind: 'moved', partition: 0, term: 1, replicas: ['b', 'c', 'd'], learners: [] });
  await propose({ kind: 'release', id: 'a', partitions: [0] });
}

test('a broker starts with its share and its stored logs, and bootstraps only its own groups', () => {
  const state = ControlState.founded(founding);
  expect([initialPartitions(state, 'd', []), initialPartitions(state, 'd', [3])]).toEqual([[], [2]]);
  expect(bootstrapMembers(founding, 0, 1)).toMatchObject({ voters: [1, 2, 3], learners: [] });
  expect(bootstrapMembers(founding, 0, 4)).toBeUndefined();
  const old = { ...founding, members: founding.members.map((member) => ({ ...member, version: 6 })) };
  expect(bootstrapMembers(old, 0, 4)).toMatchObject({ learners: [4] });
  expect(initialPartitions(ControlState.founded(old), 'd', [])).toHaveLength(PARTITIONS);
});

test('moves are bounded, serve only when complete, and stuck ones do not block the others', async () => {
  const { state, local, clock, turn } = brokerOf('d');
  await turn();
  await turn();
  expect([local.size, isServing(state, 1, 'd', true)]).toEqual([MOVES_MAX, false]);
  local.set(1, CAUGHT_UP);
  await turn();
  await turn();
  expect([local.size, isServing(state, 1, 'd', true)]).toEqual([MOVES_MAX + 1, true]);
  await clock.advance(61_000);
  await turn();
  expect(local.size).toBe(PARTITIONS);
});

test('the next move waits until the copy rate has paid for the last log', async () => {
  const { propose, local, clock, turn } = brokerOf('d');
  await propose({ kind: 'copying', bytesPerSecond: 100 });
  await turn();
  await turn();
  local.set(0, CAUGHT_UP);
  await turn();
  await clock.advance(9_000);
  await turn();
  expect(local.size).toBe(MOVES_MAX);
  await clock.advance(1_000);
  await turn();
  expect(local.size).toBe(MOVES_MAX + 1);
});

test('moves onto a full disk stop, name the reason and resume', async () => {
  const { state, local, host, reconciler, turn } = brokerOf('d');
  await turn();
  host.isDiskFull = true;
  local.set(0, CAUGHT_UP);
  await turn();
  expect([local.size, state.copiesOf(0).get('d')]).toEqual([MOVES_MAX, 'copying']);
  expect(reconciler.problem).toContain("the log's disk is full");
  host.isDiskFull = false;
  await turn();
  expect([reconciler.problem, state.copiesOf(0).get('d')]).toEqual([undefined, 'complete']);
});

test('no move starts on a disk without free space, although the log still has room', async () => {
  const { local, host, reconciler, turn } = brokerOf('d');
  host.freeBytes = FREE_BYTES_MIN - 1;
  await turn();
  expect([local.size, reconciler.problem]).toEqual([0, expect.stringContaining('disk is full')]);
  host.freeBytes = FREE_BYTES_MIN;
  await turn();
  expect([local.size, reconciler.problem]).toEqual([MOVES_MAX, undefined]);
});

test('a replica is dropped only after its release, and keeps its log until its history is gone', async () => {
  const broker = brokerOf('a');
  const { history, calls, local, turn } = broker;
  await turn();
  expect([local.size, calls]).toEqual([PARTITIONS, []]);
  await releaseFirst(broker);
  const { drop } = history;
  history.drop = () => Promise.reject(new Error('the store is busy'));
  await turn();
  expect([local.has(0), calls]).toEqual([false, []]);
  history.drop = drop;
  await turn();
  await turn();
  expect(calls).toEqual(['history 0', 'log 0']);
});

test('a released replica that is assigned again before its drop keeps its data', async () => {
  const broker = brokerOf('a');
  await releaseFirst(broker);
  await broker.propose({ kind: 'map', epoch: 2, replicas: founding.replicas });
  await broker.turn();
  expect([broker.calls, broker.state.copies?.of(0).get('a')]).toEqual([[], 'unverified']);
});

test('a broker that was forced out keeps its data', async () => {
  const broker = brokerOf('a');
  await broker.propose({ kind: 'state', id: 'a', state: 'leaving', force: true });
  await releaseFirst(broker);
  await broker.turn();
  expect([broker.calls, broker.local.size]).toEqual([[], PARTITIONS]);
});

test('a complete copy that gets a gap no longer counts as complete', async () => {
  const { state, local, turn } = brokerOf('b');
  local.set(0, { ...CAUGHT_UP, hasGap: true });
  await turn();
  expect(state.copies?.of(0).get('b')).toBe('unverified');
});

test('after an import, the history of partitions without a replica is deleted once', async () => {
  let hasImported = false;
  const { calls, turn } = brokerOf('d', () => hasImported);
  await turn();
  expect(calls).toEqual([]);
  hasImported = true;
  await turn();
  await turn();
  expect(calls).toEqual(['history 4', 'history 5', 'history 6', 'history 7']);
});

test('a cluster that shrinks to three brokers moves its partitions, and none serves with a gap', async () => {
  const { state, propose, local, turn } = brokerOf('d');
  await propose({ kind: 'state', id: 'a', state: 'leaving' });
  await turn();
  expect(state.copies?.isFullyReplicated).toBe(true);
  expect([...local.keys()].map((partition) => isServing(state, partition, 'd', true))).toEqual(
    Array(MOVES_MAX).fill(false),
  );
});
