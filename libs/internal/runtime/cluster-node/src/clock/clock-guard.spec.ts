import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import type { PeerTime } from '../membership/greeting-protocol.ts';
import { ClockGuard, type ClockGuardOptions } from './clock-guard.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const YEAR_MS = 365 * 86_400_000;
const LATER_MS = NOW_MS + YEAR_MS;
/** A file of version 1, written an hour into a hold. */
const FIXTURE =
  '{"version":1,"wallMs":1798761600000,"runningMs":3600000,"allowanceMs":900000,' +
  '"jumps":[{"byMs":31536000000,"toMs":1798758000000,"dueMs":86400000}]}\n';

function createFolder(clockFile?: string, ...writeTimesMs: number[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-clock-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  if (clockFile !== undefined) writeFileSync(join(folder, 'clock.json'), clockFile);
  mkdirSync(join(folder, 'raft/wal'), { recursive: true });
  for (const timeMs of writeTimesMs) {
    const path = join(folder, 'raft/wal', String(timeMs));
    writeFileSync(path, '');
    utimesSync(path, timeMs / 1_000, timeMs / 1_000);
  }
  return folder;
}

/** Starts a broker whose clock shows {@link LATER_MS}. */
async function open(dataDir: string, peers: PeerTime[] = [], storeEndMs?: number): Promise<ClockGuard> {
  const others: ClockGuardOptions['others'] = {
    timeExchange: undefined,
    greetAll: async () => others.timeExchange?.compare(peers),
  };
  const guard = await ClockGuard.open({
    dataDir,
    others,
    clock: new FakeClock(LATER_MS),
    logger: silentLogger,
  });
  await guard.checkStore(() => storeEndMs);
  return guard;
}

test('a stored hold continues', async () => {
  const { clock } = await open(createFolder(FIXTURE));
  expect(clock.hold).toEqual({ aheadMs: YEAR_MS, jumpMs: YEAR_MS, remainingMs: 23 * 3_600_000 });
});

test.each([
  ['the files of an earlier release', [NOW_MS - YEAR_MS, NOW_MS], [], undefined],
  ['the history in copied files', [LATER_MS], [], NOW_MS],
  ['a peer that holds', [], [{ timeMs: LATER_MS, guardedMs: NOW_MS }], undefined],
  ['a peer of an earlier release', [], [{ timeMs: NOW_MS }, { timeMs: 0 }], undefined],
])('a first start takes its time from %s, and keeps it after a crash', async (_, written, peers, endMs) => {
  const folder = createFolder(undefined, ...written);
  expect((await open(folder, peers, endMs)).clock.nowMs()).toBe(NOW_MS);
  expect((await open(folder)).clock.nowMs()).toBe(NOW_MS);
});

test.each(['', FIXTURE.slice(0, 40), '{"version":2}'])('the unusable file %j ends no hold', async (text) => {
  expect((await open(createFolder(text, NOW_MS, LATER_MS))).clock.nowMs()).toBe(NOW_MS);
});

test('only a peer that deletes by the same time ends the hold', async () => {
  const guard = await open(createFolder(FIXTURE));
  const unchecked = await open(createFolder());
  guard.compare([{ timeMs: LATER_MS, guardedMs: unchecked.guardedMs }, { guardedMs: NOW_MS }]);
  guard.compare([{ guardedMs: LATER_MS + YEAR_MS }]);
  expect(guard.clock.nowMs()).toBe(NOW_MS);
  guard.compare([{ guardedMs: LATER_MS - 500 }]);
  expect(guard.clock.hold).toBeUndefined();
});

test("a confirmation needs the clock's date, and survives a crash", async () => {
  const folder = createFolder(FIXTURE);
  const guard = await open(folder);
  await expect(guard.confirm('2026-01-01', '')).rejects.toMatchObject({ reason: 'date_mismatch' });
  expect(guard.clock.nowMs()).toBe(NOW_MS);
  await guard.confirm('2027-01-01', '');
  expect((await open(folder)).clock.hold).toBeUndefined();
});
