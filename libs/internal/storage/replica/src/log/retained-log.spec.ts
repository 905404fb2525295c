import { FakeClock } from '@ringwatch/kernel/fake';
import { encodeBlock } from '@ringwatch/metrics';
import { controlEntry, PartitionState, reportsEntry, ReportStatus } from '@ringwatch/partition';
import { expect, test } from 'vitest';
import { AppliedLog } from './applied-log.ts';
import { EntryCache } from './entry-cache.ts';
import { loadReport } from '../fake.ts';
import { MemoryLog } from './memory-log.ts';
import { blockIn, RetainedLog } from './retained-log.ts';

/** A log with the same report in four entries. By default, all but the newest are read back. */
async function retainedOf(cacheBytes = 1) {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  const log = new MemoryLog();
  const retained = new RetainedLog(state, log, new EntryCache(cacheBytes));
  const apply = (index: number, data: Buffer) => retained.add(state.apply(index, data), data.length);
  log.replica = { apply };
  for (let i = 0; i < 4; i++) await log.propose(reportsEntry(encodeBlock([loadReport('a', 1)]), 0));
  const trim = (before: number): Promise<number> => log.propose(controlEntry('trim', { before }, 0));
  return { log, retained, trim };
}

test('report statuses are kept for retained entries only', async () => {
  const { retained, trim } = await retainedOf();
  await trim(3);
  const duplicate = Uint8Array.of(ReportStatus.duplicate);
  expect([2, 3].map((index) => retained.statusesOf(index))).toEqual([undefined, duplicate]);
  expect(await retained.read(3)).toMatchObject([{ index: 3, statuses: duplicate }, { index: 4 }, {}]);
});

test('reading an entry that is trimmed concurrently fails', async () => {
  const { retained, trim } = await retainedOf();
  const read = retained.read(1);
  await trim(3);
  await expect(read).rejects.toMatchObject({ code: 'out_of_range', reason: 'not_retained' });
});

test.each([
  ['flush', false],
  ['feed', false],
  ['query', true],
] as const)('after a %s of old entries, unflushed entries stay cached: %s', async (purpose, isCached) => {
  const { log, retained } = await retainedOf(1_000_000);
  const minuteMs = 60_000;
  retained.uncacheFlushed(0, 2 * minuteMs);
  expect(retained.isCached(4)).toBe(false);
  expect(await retained.read(1, 1, purpose)).toHaveLength(4);
  const index = await log.propose(reportsEntry(encodeBlock([loadReport('a', 2)]), 2 * minuteMs));
  retained.uncacheFlushed(0, 2.5 * minuteMs);
  expect(retained.isCached(index)).toBe(true);
  retained.uncacheFlushed(0, 3.25 * minuteMs);
  expect(retained.isCached(index)).toBe(isCached);
  retained.uncacheFlushed(0, 3.5 * minuteMs);
  expect(retained.isCached(index)).toBe(false);
});

test('entries are cached only for a minute after a read', async () => {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  const clock = new FakeClock();
  const log = new MemoryLog();
  const applied = new AppliedLog({ state, log, cache: new EntryCache(), clock }, () => undefined);
  const { retained } = applied;
  log.replica = applied;
  applied.isStarted = true;
  const append = (second: number) =>
    log.propose(reportsEntry(encodeBlock([loadReport('a', second)]), clock.nowMs()));
  retained.uncacheFlushed(0, clock.nowMs());
  expect(retained.isCached(await append(1))).toBe(true);
  await clock.advance(60_000);
  retained.uncacheFlushed(0, clock.nowMs());
  const unread = await append(2);
  expect(retained.isCached(unread)).toBe(false);
  expect(await retained.read(unread, 1, 'feed')).toMatchObject([{ index: unread }]);
  expect(retained.isCached(await append(3))).toBe(true);
});

test('a replay caches only its recent entries, and each in memory of its own partition', async () => {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  const clock = new FakeClock();
  const log = new MemoryLog();
  const applied = new AppliedLog({ state, log, cache: new EntryCache(), clock }, () => undefined);
  log.replica = applied;
  const agesMs = [600_000, 300_000, 2_000, 1_000, 0];
  const entries = agesMs.map((ageMs, i) =>
    // A small copy lies in Node's pool, among other data.
    Buffer.from(reportsEntry(encodeBlock([loadReport('a', i + 1)]), clock.nowMs() - ageMs)),
  );
  for (const entry of entries) await log.propose(entry);
  expect([1, 2, 3, 4, 5].filter((index) => applied.retained.isCached(index))).toEqual([4, 5]);
  expect((await applied.retained.read(1)).map(({ index }) => index)).toEqual([1, 2, 3, 4, 5]);
  const [newest] = await applied.retained.read(5);
  expect(blockIn(newest!.entry)!.bytes.buffer).not.toBe(entries[4]!.buffer);
});
