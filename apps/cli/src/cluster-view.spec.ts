import { expect, test } from 'vitest';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { listProblems } from '@ringwatch/health';
import { memberOf, memberRows, movesText, partitionRows, planText, table } from './cluster-view.ts';

const member = (id: string, state = 'active'): ClusterMember => ({
  id,
  state,
  sinceMs: 1_000,
  silentMs: 0,
  zone: '',
  weight: 1,
  inMaintenance: false,
  version: 1,
  addresses: { http: `${id}:7101` },
});

const clusterOf = (...members: ClusterMember[]): Cluster => ({
  id: 'ours',
  leader: 'aaaa',
  version: 1,
  movesPaused: false,
  copyBytesPerSecond: 0,
  foundBy: '',
  voters: ['aaaa', 'aabb', 'cccc'],
  epoch: 3,
  members,
  partitions: [
    { hosts: 2, leader: 'aaaa', wanted: ['aaaa', 'aabb', 'dddd'], replicas: ['aaaa', 'aabb', 'cccc'] },
  ],
});

const whole = clusterOf(member('aaaa'), member('aabb'), member('cccc'), member('dddd'));

test('a broker is identified by an id prefix or by its address', () => {
  expect(memberOf(whole, 'aab').id).toBe('aabb');
  expect(memberOf(whole, 'dddd:7101').id).toBe('dddd');
  expect(() => memberOf(whole, 'aa')).toThrow('matches 2 broker ids');
  expect(() => memberOf(whole, 'x')).toThrow('no broker x');
});

test('members and partitions are printed as tables', () => {
  const text = table(memberRows(whole, 121_000));
  expect(text.split('\n').slice(0, 2)).toEqual([
    'broker  address    state   since  zone  weight  votes  leads',
    'aaaa    aaaa:7101  active  2 min  -     1       1      1      control leader',
  ]);
  expect(table(partitionRows(whole)).split('\n')[1]).toBe('0          aaaa    aaaa aabb cccc  +dddd -cccc');
});

test('a plan lists the moves and the unmet placement goals', () => {
  const change = { partition: 7, add: ['dddd'], remove: ['aaaa'], lead: 'aabb', bytes: 0 };
  expect(
    planText({ changes: [change], limits: ['few_members'], bytes: 0, unmeasured: [] })
      .split('\n')
      .slice(1),
  ).toEqual([
    '7          +dddd -aaaa  aabb',
    'no data would be copied',
    'afterwards, some partitions have too few voters',
    '',
  ]);
  expect(planText({ changes: [], limits: [], bytes: 0, unmeasured: [] })).toBe('nothing moves\n');
});

test('a plan states the bytes to copy, and the partitions of unknown size', () => {
  const changes = [{ partition: 7, add: ['new'], remove: ['aaaa'], bytes: 1_536 }];
  expect(planText({ changes, limits: [], bytes: 1_536, unmeasured: [8] }).split('\n')).toEqual([
    'partition  moves       leader  size',
    '7          +new -aaaa          1.5 KiB',
    'about 1.5 KiB would be copied',
    'not counted, because no replica responded: 8',
    '',
  ]);
});

test('the load adds replicas, moves and the reason for a stopped move', () => {
  const progress = { phase: 'stopped', bytesDone: 512, bytesTotal: 2 ** 20, problem: 'the disk is full' };
  const replicas = [{ partition: 0, hosts: 2, logBytes: 9, snapshotBytes: 0, historyBytes: 1_024 }];
  const brokers = [{ id: 'aaaa', cpuCores: 0.25, logBytes: 1_024, replicas, moves: [] }];
  const cluster = { ...whole, load: { brokers, moves: [{ partition: 0, target: 'dddd', ...progress }] } };
  expect(
    memberRows(cluster, 0)
      .slice(0, 3)
      .map((row) => row.slice(-4, -1)),
  ).toEqual([
    ['replicas', 'disk', 'cpu'],
    ['1', '2.0 KiB', '0.25'],
    ['-', '-', '-'],
  ]);
  expect(movesText(cluster)).toMatch(/^0 +- +dddd +stopped +512 B of 1.0 MiB +the disk is full$/m);
  expect(listProblems(cluster, [])).toEqual([
    'the move of partition 0 to dddd has stopped: the disk is full',
  ]);
});

test('a waiting move shows its reason, and is not a problem', () => {
  const progress = { phase: 'waiting', bytesDone: 0, bytesTotal: 0, waitReason: 'moves are paused' };
  const cluster = { ...whole, load: { brokers: [], moves: [{ partition: 0, target: 'dddd', ...progress }] } };
  expect(movesText(cluster)).toMatch(/waiting +- +moves are paused$/m);
  expect(listProblems(cluster, [])).toEqual([]);
});

test('a broker may stop if the others form a quorum', () => {
  expect(listProblems(whole, [])).toEqual([]);
  expect(listProblems(whole, [member('aaaa')])).toEqual([]);
  const one = clusterOf(member('aaaa'), member('aabb', 'down'), member('cccc'));
  expect(listProblems(one, [])).toEqual(['aabb (aabb:7101) has been silent for 0 s']);
  expect(listProblems(one, [member('cccc')])).toContain('each of these partitions would have no quorum: 0');
});

test('a broker that is still copying history is reported', () => {
  const copying = clusterOf(member('aaaa'), { ...member('aabb'), lacksUntil: 1_700_000_000 });
  expect(listProblems(copying, [])).toEqual(['aabb (aabb:7101) is still copying history']);
});

test('a replaced broker without a vote is not a problem, and its address names its successor', () => {
  const old = { ...member('zzzz', 'down'), addresses: { http: 'cccc:7101' } };
  const replaced = clusterOf(old, ...whole.members);
  expect(listProblems(replaced, [])).toEqual([]);
  expect(memberOf(replaced, 'cccc:7101').id).toBe('cccc');
  expect(memberOf(replaced, 'zz').id).toBe('zzzz');
  expect(listProblems({ ...replaced, voters: [...replaced.voters, 'zzzz'] }, [])).toHaveLength(1);
  const elsewhere = clusterOf(member('zzzz', 'down'), ...whole.members);
  expect(listProblems(elsewhere, [])).toEqual(['zzzz (zzzz:7101) has been silent for 0 s']);
  expect(listProblems(elsewhere, [member('aaaa')])).toEqual([]);
});
