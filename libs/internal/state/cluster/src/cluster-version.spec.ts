import { FakeClock } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { ClusterReconciler } from './cluster-reconciler.ts';
import { CLUSTER_VERSION, CLUSTER_VERSION_MIN, migrateCluster } from './cluster-version.ts';
import { encodeControl, type ControlEntry, type MemberProfile } from './control-entry.ts';
import { ControlState } from './control-state.ts';
import { foundedState, profileOf } from './fake.ts';

const IDS = ['b1', 'b2', 'b3'];

/** A control group that commits at once, in a cluster that brokers of `version` have bootstrapped. */
function openCluster(version: number) {
  const members = IDS.map((id) => ({ ...profileOf(id), version }));
  const { replicas } = foundedState(IDS, 1).map;
  const state = ControlState.founded({ clusterId: 'c', partitions: 1, members, replicas });
  const propose = async (entry: ControlEntry) => {
    const refusal = state.apply(state.appliedIndex + 1, encodeControl(entry, 0));
    if (refusal !== undefined) throw refusal;
  };
  const group = {
    isLeader: true,
    lead: 1,
    term: 1,
    members: confStateOf([1, 2, 3]),
    status: () => Promise.reject(new Error('nothing moves')),
    changeMembers: () => Promise.resolve(),
    transferLeadership: () => Promise.resolve(),
    readIndex: async () => {},
  };
  const control = { state, group, propose, timeMs: () => 0 };
  /** Runs a broker of this release until it has nothing left to propose. */
  const run = async (id: string, flags: Partial<MemberProfile> = {}) => {
    const member = { ...profileOf(id), ...flags };
    const options = { member, control, partitions: new Map(), sights: () => new Map() };
    const reconciler = new ClusterReconciler({ ...options, clock: new FakeClock() });
    for (let pass = 0; pass < 3; pass++) await reconciler.turn();
  };
  return { ...control, run };
}

test('the version rises when the last member has been upgraded', async () => {
  const { state, run } = openCluster(CLUSTER_VERSION_MIN);
  await run('b1');
  await run('b2');
  expect(state.clusterVersion).toBe(CLUSTER_VERSION_MIN);
  await run('b3');
  expect(state.clusterVersion).toBe(CLUSTER_VERSION);
});

test('the hold of one member outlasts a restart without it, and ends with the raise', async () => {
  const { state, run, propose } = openCluster(CLUSTER_VERSION_MIN);
  await run('b1', { holdsVersion: true });
  for (const id of IDS) await run(id);
  expect(state.clusterVersion).toBe(CLUSTER_VERSION_MIN);
  await propose({ kind: 'version', version: CLUSTER_VERSION });
  await run('b1', { holdsVersion: true });
  expect(state.members.get('b1')?.holdsVersion).toBeUndefined();
});

test('every member adopts a hold, so that it does not depend on its first holder', async () => {
  const { state, run } = openCluster(CLUSTER_VERSION_MIN);
  await run('b2');
  await run('b1', { holdsVersion: true });
  for (const id of IDS) await run(id);
  expect(IDS.map((id) => state.members.get(id)?.holdsVersion)).toEqual([true, true, true]);
});

test.each([6, 7, 8, 9, 10])('version %i migrates although two members never announce', async (version) => {
  const { state, run } = openCluster(version);
  await run('b1');
  expect(state.clusterVersion).toBe(CLUSTER_VERSION_MIN);
  expect(state.copies?.of(0).size).toBe(3);
  expect(state.members.get('b1')?.version).toBe(CLUSTER_VERSION);
});

test('a migration keeps the state and the weight of each member', async () => {
  const cluster = openCluster(10);
  await cluster.propose({ kind: 'state', id: 'b2', state: 'leaving' });
  await cluster.propose({ kind: 'state', id: 'b3', state: 'down' });
  await cluster.propose({ kind: 'weight', id: 'b1', weight: 3 });
  await migrateCluster(cluster);
  expect([...cluster.state.members.values()]).toMatchObject([
    { state: 'active', weight: 3, nodeId: 1 },
    { state: 'leaving', nodeId: 2 },
    { state: 'down', nodeId: 3 },
  ]);
});

test('a migration from a stale state adds no member that was removed', async () => {
  const cluster = openCluster(10);
  const readIndex = async () => {
    await cluster.propose({ kind: 'map', epoch: 1, replicas: [['b1', 'b2']] });
    await cluster.propose({ kind: 'recover', lost: ['b3'], copies: [{ partition: 0, id: 'b1' }] });
    await cluster.propose({ kind: 'forget', id: 'b3' });
  };
  await migrateCluster({ ...cluster, group: { readIndex } });
  expect([...cluster.state.members.keys()]).toEqual(['b1', 'b2']);
});
