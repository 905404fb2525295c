import { readServerInfo } from '@ringwatch/redis-client';
import { expect, test } from 'vitest';
import { checkFitness, compareDestination } from './redis-fitness.ts';

const SOUND = ['used_memory:100', 'maxmemory:1000', 'maxmemory_policy:noeviction', 'aof_enabled:1'];
const read = (text: string) => readServerInfo({ call: async () => text });
const parse = (...lines: string[]) => read([...SOUND, ...lines].join('\r\n'));

test.each([
  [['used_memory:401'], 'capacity', true],
  [['maxmemory:0', 'total_system_memory:600'], 'capacity', true],
  [['maxmemory:0'], 'capacity', false],
  [['aof_enabled:0'], 'persistence', true],
  [['aof_enabled:0', 'connected_slaves:1'], 'persistence', false],
  [['aof_last_write_status:err'], 'persistence', true],
  [['maxmemory_policy:volatile-lru'], 'eviction', true],
])('one primary with %j causes a finding of %s', async (lines, check, isFailure) => {
  expect(checkFitness([await parse(), await parse(...lines)], 1_000)).toMatchObject([{ check, isFailure }]);
});

test('a server that refuses INFO causes only warnings', async () => {
  expect(checkFitness([await read('')], 1e12).map(({ isFailure }) => isFailure)).toEqual([
    false,
    false,
    false,
  ]);
});

test('the slowest online replica sets the replicated offset', async () => {
  const replicas = ['online,offset=9', 'online,offset=7', 'wait_bgsave,offset=0'].map(
    (state, i) => `slave${i}:ip=::1,port=1,state=${state},lag=0`,
  );
  expect((await parse(...replicas)).replicatedOffset).toBe(7);
});

test('a move between servers fails only the checks that make the history less safe', async () => {
  const safe = {
    usedBytes: 1,
    limitBytes: 100,
    evictionPolicy: 'noeviction',
    hasAof: true,
    hasFailedSave: false,
    replicas: 0,
  };
  const volatile = { ...safe, hasAof: false };
  const failed = (source: typeof safe, destination: typeof safe, addedBytes = 0) =>
    compareDestination([source], [destination], addedBytes)
      .filter(({ isFailure }) => isFailure)
      .map(({ check }) => check);
  expect(failed(safe, volatile)).toEqual(['persistence']);
  expect(failed(volatile, volatile)).toEqual([]);
  expect(failed(volatile, { ...volatile, evictionPolicy: 'allkeys-lru' })).toEqual(['eviction']);
  expect(failed({ ...safe, usedBytes: 99 }, safe, 99)).toEqual(['capacity']);
});
