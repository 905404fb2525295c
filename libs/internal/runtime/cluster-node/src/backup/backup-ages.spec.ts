import { changeSchedules, toSavedSchedule, type BackupSchedule } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { BackupAges } from './backup-ages.ts';

test('an attempt is not shown as a backup, and a schedule from a snapshot claims neither', async () => {
  const clock = new FakeClock();
  let schedules: readonly BackupSchedule[] = [];
  const ages = new BackupAges(() => schedules, clock);
  const record = async (isComplete: boolean): Promise<void> => {
    const change = { destination: '/backups', everyMs: 1_000, isComplete, atMs: clock.nowMs() };
    schedules = changeSchedules(schedules, change) as BackupSchedule[];
    await clock.advance(1_000);
  };
  await record(false);
  await record(false);
  expect(ages.list()).toMatchObject([{ ageMs: 2_000, hasCompleted: false, isOverdue: true }]);
  await record(true);
  expect(ages.list()).toMatchObject([{ ageMs: 1_000, hasCompleted: true, isOverdue: false }]);
  await record(false);
  expect(ages.list()).toMatchObject([{ ageMs: 2_000, hasCompleted: true, isOverdue: true }]);
  schedules = schedules.map(toSavedSchedule);
  await record(false);
  expect(ages.list()).toMatchObject([{ ageMs: 3_000, hasCompleted: undefined }]);
});
