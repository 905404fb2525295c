import type { Cluster, ClusterMember, ClusterPartition } from '@ringwatch/contracts';
import { listFindings } from '@ringwatch/health';
import { expect, test } from 'vitest';
import { brokerRows, type BrokerRow } from './broker-rows.ts';
import { leaderless } from './cluster-health.ts';

const member = (id: string, change: Partial<ClusterMember> = {}): ClusterMember => ({
  id,
  state: 'active',
  sinceMs: 0,
  silentMs: 0,
  zone: '',
  weight: 1,
  inMaintenance: false,
  version: 1,
  addresses: { http: `${id}:7101` },
  ...change,
});

const partition = (change: Partial<ClusterPartition>): ClusterPartition => ({
  leader: 'a',
  replicas: ['a', 'b'],
  wanted: ['a', 'b'],
  hosts: 0,
  ...change,
});

const clusterOf = (members: ClusterMember[], partitions: ClusterPartition[]): Cluster => ({
  id: 'ours',
  version: 1,
  movesPaused: false,
  copyBytesPerSecond: 0,
  foundBy: '',
  voters: [],
  epoch: 1,
  leader: 'a',
  members,
  partitions,
});

const allOf = <K extends keyof BrokerRow>(key: K, cluster: Cluster): BrokerRow[K][] =>
  brokerRows(cluster).map((row) => row[key]);

test('the share of a broker is the fraction of hosts in the partitions that it leads', () => {
  const partitions = [partition({ hosts: 6 }), partition({ hosts: 3, leader: 'b' }), partition({ hosts: 3 })];
  const cluster = clusterOf([member('a'), member('b'), member('c')], partitions);
  expect(allOf('share', cluster)).toEqual([0.75, 0.25, 0]);
});

test('the share is undefined when there are no hosts', () => {
  expect(allOf('share', clusterOf([member('a')], [partition({})]))).toEqual([undefined]);
});

test('the target share of a broker is its fraction of the weights of the active brokers', () => {
  const heavy = member('b', { weight: 3, silentMs: 5_000 });
  const others = [member('c', { state: 'down' }), member('d', { state: 'leaving' })];
  expect(allOf('targetShare', clusterOf([member('a'), heavy, ...others], []))).toEqual([0.25, 0.75, 0, 0]);
  expect(allOf('targetShare', clusterOf([member('a', { weight: 0 })], []))).toEqual([0]);
});

test('an active broker is silent after three seconds, and leaving and down take precedence', () => {
  const members = [
    member('a', { silentMs: 3_000 }),
    member('b', { silentMs: 3_001 }),
    member('c', { silentMs: 9_000, state: 'down' }),
    member('d', { silentMs: 9_000, state: 'leaving' }),
  ];
  expect(allOf('state', clusterOf(members, []))).toEqual(['active', 'silent', 'down', 'leaving']);
});

test.each([
  ['leads', { leader: 'x' }],
  ['votes', { replicas: ['a', 'x'], wanted: ['x', 'a'] }],
  ['arrives', { wanted: ['a', 'b', 'x'] }],
  ['leaves', { replicas: ['a', 'b', 'x'] }],
  ['leads', { leader: 'x', replicas: ['a', 'x'], wanted: ['a', 'b'] }],
] as const)('a broker %s for the partition %o', (duty, change) => {
  const [row] = brokerRows(clusterOf([member('x')], [partition(change)]));
  expect(row?.duties).toEqual([duty]);
});

test('a broker follows only the partitions that it reports as open', () => {
  const replicas = [{ partition: 1, hosts: 0, logBytes: 0, snapshotBytes: 0, historyBytes: 0 }];
  const load = { brokers: [{ id: 'x', cpuCores: 0, logBytes: 0, replicas, moves: [] }], moves: [] };
  const cluster = { ...clusterOf([member('x')], [partition({}), partition({})]), load };
  expect(allOf('duties', cluster)).toEqual([['none', 'follows']]);
});

test('partitions without a leader are listed by number', () => {
  const partitions = [partition({}), partition({ leader: undefined }), partition({})];
  expect(leaderless(clusterOf([member('a')], partitions))).toEqual([1]);
});

test('brokers are sorted by address', () => {
  const members = ['10', '9', '2'].map((port) => member(port, { addresses: { http: `h:${port}` } }));
  expect(allOf('id', clusterOf(members, []))).toEqual(['2', '9', '10']);
});

test.each<[Partial<ClusterMember>, Partial<ClusterPartition>, string | undefined]>([
  [{}, {}, undefined],
  [{ inMaintenance: true }, {}, undefined],
  [{ state: 'leaving' }, {}, undefined],
  [{ silentMs: 4_000 }, {}, '1 of 2 brokers'],
  [{ state: 'down' }, {}, '1 of 2 brokers'],
  [{}, { leader: undefined }, '1 of 1 partitions without a leader'],
])('a broker with %j and a partition with %j degrade the cluster to: %s', (broker, change, text) => {
  const members = [member('a'), member('b', broker)];
  const cluster = { ...clusterOf(members, [partition(change)]), voters: ['a'] };
  expect(listFindings({ cluster })[0]?.title).toBe(text);
});
