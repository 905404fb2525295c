import { readFileSync } from 'node:fs';
import { encodeBlock } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { parseSelector } from '@ringwatch/promql';
import { HostSamples } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { controlEntry, refillEntry, reportsEntry } from '../entry.ts';
import { latestOf, type HostRecord } from '../host.ts';
import { PartitionState, ReportStatus } from '../partition-state.ts';
import { SampleEntryWriter } from '../samples/sample-entry-writer.ts';
import { SnapshotReader } from '../snapshot.ts';
import { toKeySelectors } from './key-selectors.ts';
import { SERIES_DELETIONS_MAX, type DeletedSeries } from './series-deletions.ts';
import { coversKey } from './tombstone.ts';

const NOW_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;

class Log {
  state = new PartitionState({ newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 });
  readonly entries: Buffer[] = [];

  append(entry: Buffer) {
    this.entries.push(entry);
    return [...this.state.apply(this.state.appliedIndex + 1, entry).statuses];
  }

  samples(hostId: string, timeMs: number, ...keys: string[]) {
    const { state } = this;
    const samples = new HostSamples(hostId);
    for (const key of keys) samples.add(key, timeMs, 1);
    const writer = new SampleEntryWriter();
    const table = state.series.tableOf(state.hosts.get(hostId));
    writer.add({ samples, from: 0, to: keys.length, isDerived: false }, { table, admits: () => true });
    this.append(writer.finish({ asOf: state.appliedIndex, timeMs: NOW_MS, metadata: [] }));
  }

  report(metrics: Record<string, number>) {
    return this.append(reportsEntry(encodeBlock([reportOf('a', NOW_MS / 1_000, metrics)]), NOW_MS));
  }

  delete(series: DeletedSeries, id = String(this.state.appliedIndex)) {
    const body = { id, by: 'ops', description: 'x', startMs: 0, endMs: NOW_MS + HOUR_MS, series: [series] };
    this.append(controlEntry('delete-series', body, NOW_MS));
  }

  claim() {
    this.append(controlEntry('refill-claim', { hostId: 'a', startMs: NOW_MS, endMs: NOW_MS }, NOW_MS));
    return this.state.appliedIndex;
  }

  refill(claim: number, metrics: Record<string, number>) {
    return this.append(refillEntry(encodeBlock([reportOf('a', NOW_MS / 1_000, metrics)]), claim, NOW_MS + 1));
  }

  step(hosts: number) {
    this.append(controlEntry('deletion-step', { hosts }, NOW_MS));
  }

  /** Each step as its index, its hosts, and its range relative to now. */
  get steps() {
    return Array.from(this.state.seriesDeletions.stepsBetween(0, Infinity), ([index, [tombstone]]) => [
      index,
      tombstone?.hostIds,
      tombstone?.startMs === 0 ? 'all' : (tombstone?.startMs as number) - NOW_MS,
      (tombstone?.endMs as number) - NOW_MS,
    ]);
  }
}

const imported = (selector: string, ...hostIds: string[]): DeletedSeries => ({
  hostIds,
  origin: 'imported',
  selectors: [parseSelector(selector)],
});

function restore(snapshot: Buffer): PartitionState {
  const reader = new SnapshotReader();
  reader.push(snapshot);
  return reader.end();
}

test('a deleted series stops counting until its next sample, which starts no step', () => {
  const log = new Log();
  log.samples('a', NOW_MS, 'x{user="1"}', 'x{user="2"}', 'y');
  log.delete(imported('{user=~".+"}', 'a'));
  expect(log.state.series.size).toBe(1);
  log.samples('a', NOW_MS + 1, 'x{user="2"}');
  expect([log.state.series.size, log.steps]).toEqual([2, []]);
});

test('data in a waiting range starts at most two steps of its host', () => {
  const log = new Log();
  for (const hostId of ['a', 'b', 'c']) log.samples(hostId, NOW_MS, 'x');
  log.delete(imported('x', 'a', 'b', 'c', 'unknown'));
  for (const ageMs of [1_000, 2_000, HOUR_MS, 2 * HOUR_MS]) log.samples('b', NOW_MS - ageMs, 'x');
  log.step(1);
  expect(log.state.seriesDeletions.waitingCount).toBe(1);
  log.step(5);
  expect(log.steps).toEqual([
    [5, ['b'], -601_000, 0],
    [7, ['b'], 'all', -601_001],
    [9, ['a'], 'all', 0],
    [10, ['c'], 'all', 0],
  ]);
  expect([9, 10].map((index) => log.state.seriesDeletions.isPending(index))).toEqual([true, false]);
});

test('a retry with the same id deletes no newer data', () => {
  const log = new Log();
  for (let attempt = 0; attempt < 2; attempt++) {
    log.samples('a', NOW_MS + attempt, 'x');
    log.delete(imported('x', 'a'), 'same');
  }
  expect([log.state.series.size, log.state.seriesDeletions.records.length]).toEqual([1, 1]);
});

test('only a report that is deleted whole frees its timestamp', () => {
  const log = new Log();
  log.report({ x: 1, y: 2 });
  log.delete({ hostIds: ['a'], origin: 'reported', selectors: [parseSelector('x')] });
  expect(latestOf(log.state.hosts.get('a') as HostRecord)?.schema.keys).toEqual(['y']);
  expect(log.report({ x: 3, y: 2 })).toEqual([ReportStatus.conflict]);
  log.delete({ hostIds: ['a'], origin: 'reported' });
  expect(log.report({ x: 3, y: 2 })).toEqual([ReportStatus.accepted]);
});

test('a full partition takes further deletions once a trim has passed their steps', () => {
  const log = new Log();
  log.samples('a', NOW_MS, 'x');
  for (let i = 0; i < SERIES_DELETIONS_MAX.count; i++) log.delete(imported('x', 'a'));
  const { state } = log;
  expect(state.seriesDeletions.hasCapacity(Infinity)).toBe(false);
  log.step(1);
  expect(state.seriesDeletions.hasCapacity(state.firstIndex)).toBe(false);
  log.append(controlEntry('trim', { before: state.appliedIndex + 1 }, NOW_MS));
  expect(state.seriesDeletions.hasCapacity(state.firstIndex)).toBe(true);
  expect(state.seriesDeletions.tombstonesAfter(0)).toHaveLength(SERIES_DELETIONS_MAX.count - 1);
});

test('the stored entries and snapshot of cluster version 9 give the same state', () => {
  const path = new URL('testdata/version-9.json', import.meta.url);
  const stored = JSON.parse(readFileSync(path, 'utf8')) as { entries: string[]; snapshot: string };
  const log = new Log();
  for (const entry of stored.entries) log.append(Buffer.from(entry, 'base64'));
  for (const state of [log.state, restore(Buffer.from(stored.snapshot, 'base64'))]) {
    log.state = state;
    expect(log.steps).toEqual([[6, ['a'], 'all', 0]]);
    expect(state.seriesDeletions.pendingTombstones(6, 'b')).toMatchObject([imported('x', 'b')]);
    expect(state.seriesDeletions.records).toMatchObject([{ by: 'ops', timeMs: NOW_MS }, { id: '4' }]);
    expect(state.series.size).toBe(2);
    expect(latestOf(state.hosts.get('a') as HostRecord)?.schema.keys).toEqual(['y']);
  }
});

test('a refill replaces the latest values, and is no sign of life', () => {
  const log = new Log();
  log.report({ y: 2 });
  expect(log.report({ x: 1, y: 2 })).toEqual([ReportStatus.conflict]);
  expect(log.refill(log.claim(), { x: 1, y: 2 })).toEqual([ReportStatus.accepted]);
  expect(log.report({ x: 1, y: 2 })).toEqual([ReportStatus.duplicate]);
  expect(log.state.hosts.get('a')).toMatchObject({ lastSeenMs: NOW_MS, latestSchema: { keys: ['x', 'y'] } });
});

test('a refill has no effect after a later claim, or after the deletion of its host', () => {
  const log = new Log();
  log.report({ y: 2 });
  const first = log.claim();
  const second = log.claim();
  expect(log.refill(first, { x: 1, y: 2 })).toEqual([ReportStatus.conflict]);
  log.append(controlEntry('forget', { hostIds: ['a'] }, NOW_MS));
  log.samples('a', NOW_MS, 'z');
  expect(log.refill(second, { x: 1, y: 2 })).toEqual([ReportStatus.conflict]);
  expect(log.steps).toEqual([]);
});

test('the stored entries and snapshot of cluster version 10 have a refill and an open claim', () => {
  const path = new URL('testdata/version-10.json', import.meta.url);
  const stored = JSON.parse(readFileSync(path, 'utf8')) as { entries: string[]; snapshot: string };
  const log = new Log();
  for (const entry of stored.entries) log.append(Buffer.from(entry, 'base64'));
  for (const state of [log.state, restore(Buffer.from(stored.snapshot, 'base64'))]) {
    log.state = state;
    expect(log.steps).toEqual([[3, ['a'], 0, 0]]);
    expect(state.seriesDeletions.tombstonesAfter(0)).toMatchObject([{ isRefill: true }]);
    expect(latestOf(state.hosts.get('a') as HostRecord)?.schema.keys).toEqual(['x', 'y']);
    expect(log.refill(4, { x: 1, y: 2, z: 3 })).toEqual([ReportStatus.accepted]);
  }
});

test.each([
  ['{instance="a"}', 'all'],
  ['{instance="a", __name__=~".+"}', 'all'],
  ['x{instance="b"}', []],
  ['x{rack="r1"}', ['x', 'x{disk="d"}', 'x{rack="own"}']],
  ['x{rack="own"}', []],
  ['x{exported_rack="own"}', ['x{rack="own"}']],
  ['{disk="d", instance=~"a|b"}', ['x{disk="d"}']],
])('%s selects these keys of a host with labels: %j', (selector, expected) => {
  const selectors = toKeySelectors([parseSelector(selector)], { instance: 'a', rack: 'r1' });
  const keys = ['x', 'x{disk="d"}', 'x{rack="own"}', 'y'];
  expect(selectors === 'all' ? selectors : keys.filter((key) => coversKey({ selectors }, key))).toEqual(
    expected,
  );
});
