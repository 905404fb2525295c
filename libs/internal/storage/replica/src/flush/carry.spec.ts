import { PartitionState } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { Carrier, type CarrierOptions } from './carry.ts';
import { EntryCache } from '../log/entry-cache.ts';
import { loadReport } from '../fake.ts';
import { PartitionBench } from '../fake-partition.ts';
import type { FlushMark } from '../ports.ts';
import { RetainedLog } from '../log/retained-log.ts';

const identity = { server: 's', data: 'd' };

/** Returns a target's mark after a log that starts after entry 100 was carried forward up to 120. */
async function carried(mark: Omit<FlushMark, 'identity'>): Promise<FlushMark | undefined> {
  let remembered: FlushMark | undefined;
  const carrier = new Carrier({
    retained: { firstIndex: 101, read: async () => [{ index: 120, entry: { kind: 'clock' } }] },
    state: { appliedIndex: 120, forgottenUntil: () => 7, hosts: new Map() },
    tiersAt: () => ['raw'],
    failing: () => [],
    log: async () => undefined,
  } as unknown as CarrierOptions);
  await carrier.carry('raw', { identity, ...mark }, async (known) => void (remembered = known));
  return remembered;
}

test('trimmed entries that the target acknowledged are assumed to survive a failover', async () => {
  const mark = { flushed: 110, believed: 90 };
  expect(await carried(mark)).toEqual({ identity, flushed: 110, believed: 100, carried: 120 });
});

test('entries that were trimmed before the target was rewritten are lost', async () => {
  const mark = { flushed: 95, believed: 90 };
  const lost = { lostUntil: 7, heard: 95 };
  expect(await carried(mark)).toEqual({ identity, flushed: 100, believed: 100, carried: 120, ...lost });
});

/** Creates a carrier over three reports, the first of which is not packed, and records the copy sizes. */
async function overThreeReports({ refusals = 0, failing = ['raw', 'packed'] } = {}) {
  const bench = new PartitionBench();
  for (const host of ['a', 'b', 'c']) await bench.submit(loadReport(host, bench.now));
  await bench.close();
  const state = new PartitionState(bench.replica.state.settings);
  const retained = new RetainedLog(state, bench.log, new EntryCache());
  for (const { index, data } of bench.log.entries) retained.add(state.apply(index, data), data.length);
  const copies: number[] = [];
  let left = refusals;
  const carrier = new Carrier({
    retained,
    state,
    tiersAt: (hostId) => (hostId === 'a' ? ['raw'] : ['raw', 'packed']),
    failing: () => failing,
    logSamples: async () => undefined,
    log: async (selections) => {
      if (left-- > 0) throw new Error('the log is full');
      copies.push(selections.flatMap(({ records }) => records).length);
    },
  });
  const carry = async (tier: string, believed = 0): Promise<number | undefined> => {
    let until: number | undefined;
    await carrier.carry(tier, { identity, flushed: believed, believed }, async (mark) => {
      until = mark.carried;
    });
    return until;
  };
  return { carry, copies, end: state.appliedIndex };
}

test('tiers share a copy, concurrently or one after the other', async () => {
  const { carry, copies, end } = await overThreeReports();
  expect(await Promise.all([carry('packed'), carry('raw')])).toEqual([end, end]);
  expect(await carry('raw', end - 1)).toBe(end);
  expect(copies).toEqual([3]);
});

test('a tier that lacks more than was copied gets a copy of everything it lacks', async () => {
  const { carry, copies, end } = await overThreeReports();
  await carry('raw', end - 1);
  await carry('packed');
  expect(copies).toEqual([1, 3]);
});

test('the reports of a tier that keeps up are not copied', async () => {
  const { carry, copies } = await overThreeReports({ failing: ['packed'] });
  await carry('packed');
  await carry('raw');
  expect(copies).toEqual([2, 3]);
});

test('tiers that lag at the same time also share a copy', async () => {
  const { carry, copies } = await overThreeReports({ failing: [] });
  await Promise.all([carry('packed'), carry('raw')]);
  expect(copies).toEqual([3]);
});

test('a copy that the log refused counts for no tier', async () => {
  const { carry, copies, end } = await overThreeReports({ refusals: 1 });
  const outcomes = await Promise.allSettled([carry('raw'), carry('packed')]);
  expect(outcomes).toMatchObject([{ status: 'rejected' }, { value: end }]);
  expect(copies).toEqual([3]);
});
