import { expect, test, vi } from 'vitest';
import { ReadBarrier, type HostedPartitions } from './read-barrier.ts';

test('queries share a passed barrier, but not after a failure or a change of the replica', async () => {
  const gap = { what: 'recent', why: 'no leader' } as const;
  const catchUp = vi.fn<HostedPartitions['catchUp']>().mockResolvedValue([]).mockResolvedValueOnce([gap]);
  let tenure = {};
  const partitions = { catchUp, replica: vi.fn<HostedPartitions['replica']>(), tenureOf: () => tenure };
  const shared = new ReadBarrier();
  const query = () => new ReadBarrier(shared).catchUp(partitions, 0);
  expect([await query(), await query(), await query()]).toEqual([[gap], [], []]);
  expect(catchUp).toHaveBeenCalledTimes(2);
  tenure = {};
  await query();
  expect(catchUp).toHaveBeenCalledTimes(3);
});
