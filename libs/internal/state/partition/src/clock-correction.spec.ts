import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PartitionState, ReportStatus, SnapshotReader } from './index.ts';

/** The entries set `correctsClock`, log and trim a report that is a year ahead, and correct the clock. */
const FIXTURE = new URL('testdata/clock-correction.json', import.meta.url);

test('after the stored entries or the stored snapshot, a current report becomes the latest', () => {
  const stored = JSON.parse(readFileSync(FIXTURE, 'utf8')) as {
    entries: string[];
    snapshot: string;
    report: string;
  };
  const replayed = new PartitionState({ newHostsPerHourMax: 9, newSchemasPerHostHourMax: 9 });
  for (const [i, entry] of stored.entries.entries()) replayed.apply(i + 1, Buffer.from(entry, 'base64'));
  const reader = new SnapshotReader();
  reader.push(Buffer.from(stored.snapshot, 'base64'));
  for (const state of [replayed, reader.end()]) {
    expect(state.retainedAfter('a')).toBe(1_731_536_000);
    const { statuses } = state.apply(state.appliedIndex + 1, Buffer.from(stored.report, 'base64'));
    expect([...statuses]).toEqual([ReportStatus.accepted]);
    expect(state.hosts.get('a')?.latestTimestamp).toBe(1_700_000_000);
  }
});
