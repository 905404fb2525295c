import { expect, test } from 'vitest';
import type { ReadIndex } from '../hosting/read-index.ts';
import type { ReplicaSet } from '../hosting/replica-set.ts';
import { ServedPartitions } from './served-partitions.ts';

test('a replica without a leader delays one read per term, and every read names the gap', async () => {
  const hosted = { leader: 0, group: { term: 1 } };
  const gaps = [{ what: 'recent', why: 'no leader' }];
  let waits = 0;
  const partitions = {
    count: 2,
    local: new Map([[0, hosted]]),
    failed: new Map(),
    serves: (partition: number) => partition === 0,
  } as unknown as ReplicaSet;
  const readIndex = {
    catchUp: async () => (waits++, hosted.leader === 0 ? gaps : []),
  } as unknown as ReadIndex;
  const served = new ServedPartitions(partitions, readIndex, Number);
  expect([await served.catchUp(0), await served.catchUp(0), waits]).toEqual([gaps, gaps, 1]);
  hosted.group.term++;
  expect([await served.catchUp(0), waits]).toEqual([gaps, 2]);
  hosted.leader = 2;
  expect([await served.catchUp(0), waits]).toEqual([[], 3]);
});
