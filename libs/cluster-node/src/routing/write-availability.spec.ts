import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import type { BrokerCondition } from '../membership/greeting-protocol.ts';
import { WriteAvailability } from './write-availability.ts';

/** A host's id is the number of its partition. */
function availabilityOf(
  leaders: number[],
  { failed = [], full = [], fullElsewhere = [] }: Record<string, number[]> = {},
) {
  const faults = new Map(failed.map((partition) => [partition, new Fault('data_loss', 'corrupt')]));
  const condition: Partial<BrokerCondition> = { fullPartitions: fullElsewhere };
  return new WriteAvailability({
    partitions: { count: leaders.length, failed: faults, full, partitionOf: Number },
    others: { conditions: [condition as BrokerCondition] },
    leaderOf: (partition) => leaders[partition]!,
  });
}

test('a broker can commit while it knows the leader of a partition that has not stopped', () => {
  expect(availabilityOf([0, 0, 2]).canCommit).toBe(true);
  expect(availabilityOf([0, 0, 0]).canCommit).toBe(false);
  expect(availabilityOf([0, 0, 2], { failed: [2] }).canCommit).toBe(false);
});

test('a host is blocked by a missing leader, and by a full log on any leader', () => {
  expect(availabilityOf([1, 2]).findBlockedHosts()).toBeUndefined();
  const isBlocked = availabilityOf([0, 1, 2, 2], { full: [1], fullElsewhere: [2] }).findBlockedHosts()!;
  expect(['0', '1', '2', '3'].filter(isBlocked)).toEqual(['0', '1', '2']);
});
