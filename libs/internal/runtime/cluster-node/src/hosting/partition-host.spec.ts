import { expect, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { applied } from './hosted-partition.ts';
import { shareOf } from './log-share.ts';
import { partOf } from './partition-host.ts';

test('waiting for the log to be applied outlasts read timeouts', async () => {
  const refusals = ['no_leader', 'raft_busy', 'raft_busy'];
  const readIndex = (): Promise<number> => {
    const reason = refusals.shift();
    return reason === undefined
      ? Promise.resolve(1)
      : Promise.reject(new Fault('unavailable', '', { reason }));
  };
  const clock = new FakeClock();
  const waiting = applied({ readIndex }, clock, () => false);
  await clock.advance(100);
  await waiting;
  expect(refusals).toEqual([]);
  refusals.push('closed', 'raft_busy');
  await expect(applied({ readIndex }, clock, () => false)).rejects.toMatchObject({ reason: 'closed' });
});

test('waiting for the log to be applied ends when the partition stops', async () => {
  const readIndex = (): Promise<number> =>
    Promise.reject(new Fault('unavailable', '', { reason: 'raft_busy' }));
  let hasStopped = false;
  const clock = new FakeClock();
  const waiting = applied({ readIndex }, clock, () => hasStopped);
  await clock.advance(100);
  hasStopped = true;
  await clock.advance(100);
  await expect(waiting).resolves.toBeUndefined();
});

test('each partition gets a share of the new-host quota, with headroom', () => {
  const settings = (max: number) => ({ newHostsPerHourMax: max, newSchemasPerHostHourMax: 60 });
  expect(partOf(settings(10_000), 16)).toEqual({ newHostsPerHourMax: 846, newSchemasPerHostHourMax: 60 });
  expect(partOf(settings(5), 16)).toEqual(settings(5));
  expect(partOf(settings(10_000), 1)).toEqual(settings(10_000));
});

test.each([
  { title: 'an equal share if all need more', sizes: [500, 900], share: 200 },
  { title: 'the bytes that smaller partitions leave unused', sizes: [500, 20, 900, 80], share: 150 },
  { title: 'all free bytes if no partition is over its share', sizes: [50, 20, 30], share: 350 },
])('a partition may keep $title', ({ sizes, share }) => {
  expect(shareOf(400, sizes)).toBe(share);
});
