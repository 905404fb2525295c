import { Fault } from '@ringwatch/kernel';
import { FakeClock, settle } from '@ringwatch/kernel/fake';
import { PartitionState, writeSnapshot } from '@ringwatch/partition';
import { confStateOf } from '@ringwatch/raft';
import type { RaftThread, ThreadGroup, ThreadGroupOptions } from '@ringwatch/raft-node';
import type { PartitionReplica } from '@ringwatch/replica';
import { expect, test } from 'vitest';
import { HostedPartition } from './hosted-partition.ts';

const settings = { newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 };

/**
 * Opens a three-node partition on node 1.
 * @returns the partition, its recorded calls, and functions that signal a role change or install a snapshot.
 */
async function openOver(group: object, clock = new FakeClock()) {
  const done: string[] = [];
  const note = (what: string) => (): void => void done.push(what);
  let replicas = 0;
  const newReplica = () => {
    const of = replicas++ === 0 ? '' : ` ${replicas}`;
    const started = note(`start${of}`);
    const start = (after?: Promise<void>): void =>
      void (after === undefined ? started() : after.then(started));
    const stop = async (): Promise<void> => {
      await settle();
      done.push(`stopped${of}`);
    };
    const work = { start, stop, lead: note(`lead${of}`), follow: note(`follow${of}`) };
    return { ...work, state: { firstIndex: 7 } } as unknown as PartitionReplica;
  };
  let [onRole, install] = [(): void => undefined, (): void => undefined];
  const raft = {
    open: async (options: ThreadGroupOptions) => {
      onRole = () => options.onRole?.(group as ThreadGroup);
      install = () => {
        const parts = writeSnapshot(new PartitionState(settings));
        const source = { next: () => parts.next().value ?? undefined, close: () => undefined };
        options.machine.restore(9, source, () => undefined);
      };
      const hold = (index: number): void => void done.push(`hold ${index}`);
      return Object.assign(group, { members: confStateOf([1, 2, 3]), hold });
    },
  };
  const partition = await HostedPartition.open(raft as unknown as RaftThread, {
    partition: 0,
    nodeId: 1,
    clusterId: 'c',
    clock,
    settings,
    group: { id: 1 },
    replicaOf: newReplica,
    onFailed: note('failed'),
  });
  return { partition, done, onRole, install };
}

test("a replica adopts its group's role once a leader is known", async () => {
  const group = { lead: 0, term: 1, readIndex: async () => 1 };
  const { done, onRole } = await openOver(group);
  await settle();
  expect(done).toEqual(['follow']);
  Object.assign(group, { lead: 1, term: 2 });
  onRole();
  await settle();
  expect(done).toEqual(['follow', 'start', 'hold 7', 'lead']);
  Object.assign(group, { lead: 2, term: 3 });
  onRole();
  await settle();
  expect(done.slice(4)).toEqual(['follow']);
});

test('the replica of a snapshot starts after the previous replica has stopped', async () => {
  const { done, install } = await openOver({ lead: 2, term: 1, readIndex: async () => 1 });
  await settle();
  done.length = 0;
  install();
  await settle();
  await settle();
  expect(done).toEqual(['stopped', 'start 2']);
});

test('a stopped partition ignores role changes, and catchUp reports its fault', async () => {
  const group = { lead: 2, term: 1, readIndex: async () => 1 };
  const { partition, done, onRole } = await openOver(group);
  await settle();
  partition.failed = new Fault('data_loss', 'an entry cannot be read');
  done.length = 0;
  Object.assign(group, { lead: 1, term: 2 });
  onRole();
  await settle();
  expect(done).toEqual([]);
  expect(await partition.catchUp()).toMatchObject({ why: expect.stringContaining('cannot be read') });
});

test('a broker that is deposed while it applies its log does not lead', async () => {
  let confirm = (): void => undefined;
  const readIndex = () => new Promise<number>((resolve) => (confirm = () => resolve(1)));
  const group = { lead: 0, term: 1, readIndex };
  const { done, onRole } = await openOver(group);
  Object.assign(group, { lead: 1, term: 2 });
  onRole();
  await settle();
  // The worker's response and the role change arrive in one message.
  confirm();
  group.lead = 0;
  onRole();
  await settle();
  expect(done).not.toContain('lead');
});

test('a re-elected broker leads only after it has applied the intervening entries', async () => {
  const confirms: (() => void)[] = [];
  const readIndex = () => new Promise<number>((resolve) => confirms.push(() => resolve(1)));
  const group = { lead: 0, term: 1, readIndex };
  const { done, onRole } = await openOver(group);
  for (const role of [1, 2, 1].map((lead, i) => ({ lead, term: 2 + i }))) {
    Object.assign(group, role);
    onRole();
    await settle();
  }
  const [ofTheFirst, , ofTheLast] = confirms;
  ofTheFirst?.();
  await settle();
  expect(done).not.toContain('lead');
  ofTheLast?.();
  await settle();
  expect(done).toContain('lead');
});

test('a stopping leader tries the active members, longest log first', async () => {
  const asked: number[] = [];
  const group = {
    lead: 1,
    term: 2,
    readIndex: async () => 1,
    status: async () => ({
      progress: [1, 2, 3, 4, 5].map((id) => ({ id, match: id % 4, isActive: id !== 3 })),
    }),
    transferLeadership: async (to: number) => {
      asked.push(to);
      if (to === 5) group.lead = 5;
    },
  };
  const clock = new FakeClock();
  const { partition } = await openOver(group, clock);
  const handedOver = partition.handOver();
  await clock.advance(2_000);
  await handedOver;
  expect([asked, group.lead]).toEqual([[2, 5], 5]);
});

test.each([
  { activeAtMs: 200, lead: 2 },
  { activeAtMs: Infinity, lead: 1 },
])('a stopping leader briefly waits for an active member ($activeAtMs ms)', async ({ activeAtMs, lead }) => {
  const clock = new FakeClock();
  const startMs = clock.monotonicMs();
  const group = {
    lead: 1,
    term: 2,
    readIndex: async () => 1,
    status: async () => ({
      progress: [{ id: 2, match: 1, isActive: clock.monotonicMs() - startMs >= activeAtMs }],
    }),
    transferLeadership: async (to: number) => void (group.lead = to),
  };
  const { partition } = await openOver(group, clock);
  const handedOver = partition.handOver();
  await clock.advance(600);
  await handedOver;
  expect(group.lead).toBe(lead);
});
