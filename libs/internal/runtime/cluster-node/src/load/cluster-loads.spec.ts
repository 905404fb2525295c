import { ControlState, planOf, type MemberProfile } from '@ringwatch/cluster';
import type { BrokerLoad } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, test } from 'vitest';
import { ClusterLoads } from './cluster-loads.ts';
import { listMoves, sizePlan } from './partition-moves.ts';

const addresses = { cluster: '', raft: '', grpc: '', http: '' };
const member = (id: string, version = 7): MemberProfile => ({ id, addresses, zone: '', weight: 1, version });

function clusterOf(members: readonly MemberProfile[]): ControlState {
  const replicas = ['abc', 'bca', 'cab', 'abc'].map((ids) => ids.split(''));
  return ControlState.founded({ clusterId: 'c', partitions: 4, members, replicas });
}

function loadOf(id: string, partitions: readonly number[], moves: BrokerLoad['moves'] = []): BrokerLoad {
  const sizes = { hosts: 1, logBytes: 100, snapshotBytes: 10, historyBytes: 1_000 };
  return {
    id,
    cpuCores: 0,
    logBytes: 0,
    replicas: partitions.map((partition) => ({ partition, ...sizes })),
    moves,
  };
}

test('readers share one collection, which omits failing and replaced brokers', async () => {
  const state = clusterOf([member('a'), member('b'), member('d'), member('e')]);
  const asked: string[] = [];
  let nowMs = 0;
  const loads = new ClusterLoads({
    self: 'a',
    state: () => state,
    readOwn: () => loadOf('a', []),
    readPeer: ({ id }) => {
      asked.push(id);
      return id === 'd' ? Promise.reject(new Error('timeout')) : Promise.resolve(loadOf('b', []));
    },
    clock: { ...systemClock, monotonicMs: () => nowMs },
  });
  await Promise.all([loads.read(), loads.read()]);
  expect((await loads.read()).brokers.map(({ id }) => id)).toEqual(['a', 'b']);
  expect(asked).toEqual(['b', 'd', 'e']);
  nowMs = 1_000;
  await loads.read();
  expect(asked).toHaveLength(6);
});

test('each assigned replica is a move with the phase that its target reports, stopped moves first', () => {
  const { placements } = clusterOf([member('a'), member('b'), member('c')]);
  const map = { epoch: 1, replicas: ['abd', 'bcd', 'cad', 'abe'].map((ids) => ids.split('')) };
  const copiesOf = (partition: number) => new Map(partition === 1 ? [['d', 'complete' as const]] : []);
  const state = { map, placements, copiesOf, arePaused: false, copyBytesPerSecond: 0 };
  const stopped = {
    partition: 2,
    target: 'd',
    phase: 'stopped',
    bytesDone: 1,
    bytesTotal: 4,
    problem: 'full',
  };
  const refill = { partition: 3, target: 'a', phase: 'history', bytesDone: 0, bytesTotal: 0 };
  expect(listMoves(state, [loadOf('d', [1, 2], [stopped]), loadOf('a', [3], [refill])])).toMatchObject([
    { ...stopped, source: 'b' },
    { partition: 1, target: 'd', source: 'a', phase: 'promoting' },
    { partition: 3, target: 'e', source: 'c', phase: 'unknown' },
    { ...refill, source: undefined },
    { partition: 0, target: 'd', source: 'c', phase: 'waiting' },
  ]);
  const [first] = listMoves(state, [{ ...loadOf('e', []), problem: 'no space' }]);
  expect(first).toMatchObject({ target: 'e', phase: 'stopped', problem: 'no space' });
});

test.each([
  ['moves are paused', { arePaused: true }, 0],
  ['receiving 4 partitions (limit 4)', {}, 4],
  ['limited to 100 bytes/s', { copyBytesPerSecond: 100 }, 1],
  ['opening the replica', { arePaused: true }, 5],
  ['has not committed', {}, 0],
])('a waiting move states its reason: %s', (reason, settings, started) => {
  const founded = clusterOf([member('a'), member('b'), member('c')]).placements;
  const placements = [...founded, ...founded].slice(0, 5);
  const map = { epoch: 1, replicas: placements.map(() => ['a', 'b', 'd']) };
  const copiesOf = (partition: number) => new Map(partition < started ? [['d', 'copying' as const]] : []);
  const state = { map, placements, copiesOf, arePaused: false, copyBytesPerSecond: 0, ...settings };
  expect(listMoves(state, [loadOf('d', [])]).at(-1)?.waitReason).toContain(reason);
});

test('a fourth broker copies 3 of 4 partitions', () => {
  const state = clusterOf(['a', 'b', 'c'].map((id) => member(id)));
  const plan = planOf(state, { kind: 'join', member: member('new') });
  const sized = sizePlan(plan, state, [loadOf('a', [0, 1, 2, 3]), loadOf('b', [0])], true);
  expect(sized).toMatchObject({ bytes: 3 * 1_110, unmeasured: [] });
  expect(sizePlan(plan, state, [], true).unmeasured).toHaveLength(3);
});
