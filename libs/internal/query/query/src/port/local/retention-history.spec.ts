import { controlEntry, PartitionState, type RetentionEntry } from '@ringwatch/partition';
import type { ReplicaView } from '@ringwatch/replica';
import { expect, test } from 'vitest';
import { expiredGaps, expiryOf } from '../../model/expiry.ts';
import { RetentionHistory } from './retention-history.ts';

const DAY_MS = 86_400_000;

/** All numbers are days. The host exists since day 10. */
function open(initial: number, isShared = false) {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  const history = new RetentionHistory();
  let retentionMs = 0;
  const set = (days: number, day: number) => {
    retentionMs = days * DAY_MS;
    history.observe([{ hosts: '*', keptMs: retentionMs }], day * DAY_MS);
  };
  const log = (entry: RetentionEntry, day: number) =>
    state.apply(state.appliedIndex + 1, controlEntry('retention', entry, day * DAY_MS));
  const apply = (day: number) =>
    log(
      { kind: 'apply', id: String(day), by: '', rules: [{ hosts: '*', historyMs: retentionMs, rawMs: 1 }] },
      day,
    );
  /** The first day that no expired range covers. */
  const servedFrom = (day: number) => {
    const past = history.storedOf({ state, targets: { isShared } } as ReplicaView, 'a');
    const ranges = expiryOf({ firstSeenMs: 10 * DAY_MS, retentionMs, past }, day * DAY_MS);
    const days = Array.from({ length: day }, (_, i) => i);
    return days.find((one) => !ranges.some(({ start, end }) => start <= one * 86_400 && one * 86_400 < end));
  };
  const restore = (backupDay: number, day: number) =>
    history.recordRestore({ backupMs: backupDay * DAY_MS, startedMs: day * DAY_MS });
  const isGap = (queried: number, day: number) => {
    const past = history.storedOf({ state, targets: { isShared } } as ReplicaView, 'a');
    const ranges = expiryOf({ firstSeenMs: 10 * DAY_MS, retentionMs, past }, day * DAY_MS);
    return expiredGaps(ranges, { start: queried * 86_400, end: queried * 86_400 + 1 }).length > 0;
  };
  set(initial, 0);
  return { set, log, apply, servedFrom, restore, isGap };
}

test('a shortened range is expired, and stays so after a longer retention', () => {
  const { set, apply, servedFrom } = open(60);
  set(1, 100);
  expect(servedFrom(100)).toBe(40);
  apply(100);
  expect(servedFrom(100)).toBe(99);
  set(60, 102);
  apply(102);
  expect(servedFrom(120)).toBe(101);
});

test('a lengthened range is served until the new retention ends', () => {
  const { set, apply, servedFrom } = open(15);
  set(60, 100);
  expect(servedFrom(120)).toBe(100);
  apply(101);
  expect(servedFrom(120)).toBe(86);
  expect(servedFrom(150)).toBe(90);
});

test('in Redis, history expires until the keys have the longer retention', () => {
  const { set, log, apply, servedFrom } = open(15, true);
  set(60, 100);
  apply(100);
  expect(servedFrom(103)).toBe(88);
  log({ kind: 'done', index: 1, stores: '' }, 103);
  expect(servedFrom(120)).toBe(88);
});

test('a restore ends the gap only where its backup had data, until the next shortening', async () => {
  const { set, apply, restore, isGap } = open(60);
  const shortenAndUndo = (day: number) => {
    set(1, day);
    apply(day);
    set(60, day + 1);
    apply(day + 1);
  };
  shortenAndUndo(100);
  await restore(102, 103);
  expect(isGap(80, 103)).toBe(true);
  await restore(95, 104);
  expect(isGap(80, 104)).toBe(false);
  expect(isGap(96, 104)).toBe(true);
  shortenAndUndo(105);
  expect(isGap(80, 107)).toBe(true);
});
