import { Fault, silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { PartitionState } from '@ringwatch/partition';
import { loadReport } from '@ringwatch/replica/fake';
import { expect, test } from 'vitest';
import { HostFinder } from './host-finder.ts';

test('the hosts of local partitions are found once, although another store is unreachable', async () => {
  const clock = new FakeClock();
  const found: number[] = [];
  const state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  const partitions = {
    local: new Map([[3, { replica: { isLeading: true, knowsTarget: true, state } }]]),
    partitionOf: (hostId: string) => (hostId === 'web-1' ? 3 : 0),
    submitHere: async (partition: number) => void found.push(partition),
  };
  const unreachable = { hostIds: () => Promise.reject(new Fault('unavailable', 'not now')) };
  const well = {
    hostIds: async (offset: number) => (offset === 0 ? ['elsewhere', 'web-1'] : []),
    host: async () => ({ latest: loadReport('web-1', 1) }),
  };
  const stores = () => [unreachable, well] as never;
  const finder = new HostFinder({ partitions: partitions as never, stores, clock, logger: silentLogger });
  await clock.advance(60_000);
  await finder.stop();
  expect(found).toEqual([3]);
});
