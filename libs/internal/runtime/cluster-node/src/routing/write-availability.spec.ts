import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import type { BrokerCondition } from '../membership/greeting-protocol.ts';
import { WriteAvailability } from './write-availability.ts';

/** A host's id is the number of its partition. A suffix routes the host to the store `cold`. */
function availabilityOf(
  leaders: number[],
  { failed = [], full = [], fullElsewhere = [], cut = [] }: Record<string, number[]> = {},
) {
  const faults = new Map(failed.map((partition) => [partition, new Fault('data_loss', 'corrupt')]));
  const condition: Partial<BrokerCondition> = { fullStores: fullElsewhere.map((at) => [at, 'main']) };
  const routes = { clusters: ['main', 'cold'], clusterAt: (id: string) => (id.length > 1 ? 'cold' : 'main') };
  const targets = { fillOf: (cluster: string) => Number(cluster === 'cold') };
  const replica = { isLeading: true, state: { routes }, targets };
  const local = new Map(full.map((partition) => [partition, { replica } as never]));
  return new WriteAvailability({
    partitions: { count: leaders.length, failed: faults, local, partitionOf: (id) => Number(id[0]) },
    others: { conditions: [condition as BrokerCondition] },
    links: { canForwardTo: (node) => !cut.includes(node) },
    leaderOf: (partition) => leaders[partition]!,
  });
}

test('a broker can commit while it knows the leader of a partition that has not stopped', () => {
  expect(availabilityOf([0, 0, 2]).canCommit).toBe(true);
  expect(availabilityOf([0, 0, 0]).canCommit).toBe(false);
  expect(availabilityOf([0, 0, 2], { failed: [2] }).canCommit).toBe(false);
});

test('a broker cannot commit if it can forward to no leader', () => {
  expect(availabilityOf([2, 3], { cut: [2] }).canCommit).toBe(true);
  expect(availabilityOf([2, 3], { cut: [2, 3] }).canCommit).toBe(false);
});

test('a host is blocked by a missing leader, and by its full store on any leader', () => {
  expect(availabilityOf([1, 2]).findBlockedHosts()).toBeUndefined();
  const isBlocked = availabilityOf([0, 1, 2, 2], { full: [1], fullElsewhere: [2] }).findBlockedHosts()!;
  expect(['0', '1', '1-cold', '2', '3'].filter(isBlocked)).toEqual(['0', '1-cold', '2']);
});
