import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  findBounds,
  LATER_RULES_MAX,
  type AppliedRetention,
  type RetentionEntry,
} from './applied-retention.ts';
import { controlEntry } from './entry.ts';
import { PartitionState } from './partition-state.ts';
import { SnapshotReader, writeSnapshot } from './snapshot.ts';

const FIXTURE = new URL('./testdata/applied-retention.json', import.meta.url);
const rulesOf = (historyMs: number) => [{ hosts: '*', historyMs, rawMs: 1 }];
const APPLY = { kind: 'apply', id: 'one', by: 'admin', rules: rulesOf(10) } as const;
const ENTRIES: RetentionEntry[] = [
  APPLY,
  { kind: 'changed', index: 1, rules: rulesOf(20) },
  { kind: 'done', index: 1, stores: 's' },
];
const encode = (entry: RetentionEntry) => controlEntry('retention', entry, 5_000);

function replay(entries: readonly Buffer[]) {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  for (const [i, entry] of entries.entries()) state.apply(i + 1, entry);
  return state;
}

function restore(parts: Iterable<Buffer>) {
  const reader = new SnapshotReader();
  for (const part of parts) reader.push(part);
  return reader.end();
}

test('the stored entries and the stored snapshot of cluster version 10 give the same application', () => {
  const stored = JSON.parse(readFileSync(FIXTURE, 'utf8')) as Record<'entries' | 'snapshot', string[]>;
  const decode = (text: string) => Buffer.from(text, 'base64');
  const state = replay(stored.entries.map(decode));
  const applied = state.appliedRetentions;
  expect(stored.entries.map(decode)).toEqual(ENTRIES.map(encode));
  expect(applied).toMatchObject([
    { index: 1, untilMs: 5_000, rules: rulesOf(10), laterRules: [rulesOf(20)], done: { stores: 's' } },
  ]);
  expect(restore(stored.snapshot.map(decode)).appliedRetentions).toEqual(applied);
  expect(restore(writeSnapshot(state)).appliedRetentions).toEqual(applied);
});

test('a repeated request and the entries of an earlier application have no effect', () => {
  const entries = [APPLY, { ...APPLY, id: 'two' }];
  const delayed = replay([...entries, ...ENTRIES].map(encode));
  expect(delayed.appliedRetentions).toEqual(replay(entries.map(encode)).appliedRetentions);
});

test.each([
  [[], 5, 10],
  [[], 30, 30],
  [[40, 20], 5, 40],
  [Array.from({ length: LATER_RULES_MAX + 1 }, () => 1), 5, Infinity],
])('after the retentions %j and %i, nothing is shortened below %d', (laterMs, inForceMs, maxMs) => {
  const changes = laterMs.map((ms): RetentionEntry => ({ kind: 'changed', index: 1, rules: rulesOf(ms) }));
  const [applied] = replay([APPLY, ...changes].map(encode)).appliedRetentions as [AppliedRetention];
  expect(findBounds(applied, rulesOf(inForceMs), 'a', 'historyMs')).toEqual({ minMs: 10, maxMs });
});

test('an automatic application shortens nothing, and does not replace one that it has not seen', () => {
  const lengthen = (index: number, rollupMs?: number) =>
    encode({ kind: 'lengthen', index, rules: rulesOf(20), rollupMs });
  const confirmed = encode({ ...APPLY, rollupMs: 50 });
  const latestOf = (...entries: Buffer[]) =>
    restore(writeSnapshot(replay(entries))).appliedRetentions.at(-1) as AppliedRetention;
  expect(findBounds(latestOf(lengthen(0)), rulesOf(5), 'a', 'historyMs')).toEqual({
    minMs: 20,
    maxMs: Infinity,
  });
  expect(latestOf(confirmed, lengthen(0))).toEqual(latestOf(confirmed));
  expect(latestOf(lengthen(0, 30)).rollupMs).toBeUndefined();
  expect(latestOf(confirmed, lengthen(1, 30)).rollupMs).toBe(50);
  expect(latestOf(confirmed, lengthen(1, 70)).rollupMs).toBe(70);
  expect(latestOf(confirmed, lengthen(1)).rollupMs).toBeUndefined();
});
