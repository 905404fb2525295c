import type { GroupReplica } from '@ringwatch/contracts';
import { expect, test } from 'vitest';
import { planGroups, type Survivor } from './recovery-plan.ts';

function replica(partition: number | undefined, voters: number[], rest: Partial<GroupReplica> = {}) {
  return { partition, voters, lastIndex: 10, lastTerm: 2, timeMs: 0, isLeader: false, ...rest };
}

function survivor(nodeId: number, ...replicas: GroupReplica[]): Survivor {
  return { id: `b${nodeId}`, nodeId, takesPartitions: true, replicas };
}

/** Returns `partition@broker` for each recovery, with `!` if the partition restarts empty. */
function planned(partitions: number, ...survivors: Survivor[]): string[] {
  return planGroups(survivors, partitions).recoveries.map(({ partition, broker, replica }) => {
    return `${partition ?? 'control'}@${broker.id}${replica === undefined ? '!' : ''}`;
  });
}

const LED_CONTROL = replica(undefined, [1, 2, 3], { isLeader: true });

test('a partition recovers alone while the control group keeps its quorum', () => {
  expect(planned(1, survivor(1, LED_CONTROL), survivor(3, replica(0, [3, 4, 5])))).toEqual(['0@b3']);
});

test('the control group recovers alone while a partition keeps its quorum', () => {
  const control = (lastIndex: number): GroupReplica => replica(undefined, [1, 2, 3, 4, 5], { lastIndex });
  const survivors = [
    survivor(1, control(7), replica(0, [1, 2, 3])),
    survivor(2, control(8), replica(0, [1, 2, 3])),
  ];
  expect(planned(1, ...survivors)).toEqual(['control@b2']);
  expect(planGroups(survivors, 1).isElecting).toBe(true);
});

test('a later term beats a longer log, also on a learner', () => {
  const voter = survivor(1, LED_CONTROL, replica(0, [1, 4, 5], { lastIndex: 90 }));
  const learner = survivor(2, replica(0, [1, 4, 5], { lastTerm: 3 }));
  expect(planGroups([voter, learner], 1).recoveries).toMatchObject([{ broker: learner, holders: [1, 2] }]);
});

test('a voter that survives without its replica does not count towards the quorum', () => {
  expect(planned(1, survivor(1, LED_CONTROL, replica(0, [1, 2, 5])), survivor(2))).toEqual(['0@b1']);
});

test('partitions without a replica restart empty, spread over the brokers that take partitions', () => {
  const leaving = { ...survivor(3), takesPartitions: false };
  expect(planned(3, survivor(1, LED_CONTROL), survivor(2), leaving)).toEqual(['0@b2!', '1@b1!', '2@b2!']);
});

test('an empty replica is no surviving replica, so an interrupted restart is confirmed again', () => {
  const empty = replica(0, [], { lastIndex: 0, lastTerm: 0 });
  expect(planned(1, survivor(1, LED_CONTROL, empty), survivor(2))).toEqual(['0@b1!']);
});
