import { expect, test } from 'vitest';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { memberOf, memberRows, partitionRows, planText, table, troubles } from './cluster-view.ts';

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

test('a broker is named by the beginning of its id, or by its address', () => {
  expect(memberOf(whole, 'aab').id).toBe('aabb');
  expect(memberOf(whole, 'dddd:7101').id).toBe('dddd');
  expect(() => memberOf(whole, 'aa')).toThrow('the beginning of 2 ids');
  expect(() => memberOf(whole, 'x')).toThrow('no broker x');
});

test('members and partitions stand in columns', () => {
  const text = table(memberRows(whole, 121_000));
  expect(text.split('\n').slice(0, 2)).toEqual([
    'broker  address    state   since  zone  weight  votes  leads',
    'aaaa    aaaa:7101  active  2 min  -     1       1      1      looks after the cluster',
  ]);
  expect(table(partitionRows(whole)).split('\n')[1]).toBe('0          aaaa    aaaa aabb cccc  +dddd -cccc');
});

test('a plan says what moves, and what is wrong with the result', () => {
  const change = { partition: 7, add: ['dddd'], remove: ['aaaa'], lead: 'aabb' };
  expect(
    planText({ changes: [change], limits: ['few_members'] })
      .split('\n')
      .slice(1),
  ).toEqual(['7          +dddd -aaaa  aabb', 'then partitions have fewer brokers than they should', '']);
  expect(planText({ changes: [], limits: [] })).toBe('nothing moves\n');
});

test('a broker may stop while the others are a majority', () => {
  expect(troubles(whole, [])).toEqual([]);
  expect(troubles(whole, [member('aaaa')])).toEqual([]);
  const one = clusterOf(member('aaaa'), member('aabb', 'down'), member('cccc'));
  expect(troubles(one, [])).toEqual(['aabb:7101 (aabb) has been silent for 0 s']);
  expect(troubles(one, [member('cccc')])).toContain('no majority would be left of the partitions 0');
});

test('history that is still copied is worth waiting for', () => {
  const copying = clusterOf(member('aaaa'), { ...member('aabb'), lacksUntil: 1_700_000_000 });
  expect(troubles(copying, [])).toEqual(['aabb:7101 (aabb) still copies history from the others']);
});

test('a replaced broker without a vote is not a problem, and its address names its successor', () => {
  const old = { ...member('zzzz', 'down'), addresses: { http: 'cccc:7101' } };
  const replaced = clusterOf(old, ...whole.members);
  expect(troubles(replaced, [])).toEqual([]);
  expect(memberOf(replaced, 'cccc:7101').id).toBe('cccc');
  expect(memberOf(replaced, 'zz').id).toBe('zzzz');
  expect(troubles({ ...replaced, voters: [...replaced.voters, 'zzzz'] }, [])).toHaveLength(1);
  const elsewhere = clusterOf(member('zzzz', 'down'), ...whole.members);
  expect(troubles(elsewhere, [])).toEqual(['zzzz:7101 (zzzz) has been silent for 0 s']);
  expect(troubles(elsewhere, [member('aaaa')])).toEqual([]);
});
