import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { HostSamples, type MetricMetadata, type SampleSeries } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { controlEntry, readEntry } from '../entry.ts';
import { statusOf, type HostRecord } from '../host.ts';
import { PartitionState, ReportStatus } from '../partition-state.ts';
import { SnapshotReader, writeSnapshot } from '../snapshot.ts';
import { gatherSeries } from './gather-series.ts';
import { METADATA_MAX } from './metadata-table.ts';
import type { SampleBlock } from './sample-block.ts';
import { SampleEntryWriter } from './sample-entry-writer.ts';
import type { SeriesTable } from './series-table.ts';

const NOW_MS = 1_700_000_000_000;
const SETTINGS = { newHostsPerHourMax: 10, newSchemasPerHostHourMax: 10 };
type Row = readonly [key: string, timeMs: number, value: number, isStale?: boolean];

interface Extras {
  readonly hostId?: string;
  readonly timeMs?: number;
  readonly isDerived?: boolean;
  readonly metadata?: readonly MetricMetadata[];
}

function encode(state: PartitionState, rows: readonly Row[], extras: Extras = {}): Buffer {
  const { hostId = 'a', timeMs = NOW_MS, isDerived = false, metadata = [] } = extras;
  const samples = new HostSamples(hostId);
  for (const row of rows) samples.add(...row);
  const writer = new SampleEntryWriter();
  const table = state.series.tableOf(state.hosts.get(hostId));
  writer.add({ samples, from: 0, to: rows.length, isDerived }, { table, admits: () => true });
  return writer.finish({ asOf: state.appliedIndex, timeMs, metadata });
}

function apply(state: PartitionState, entry: Buffer): number[] {
  return [...state.apply(state.appliedIndex + 1, entry).statuses];
}

function log(state: PartitionState, rows: readonly Row[], extras?: Extras): Buffer {
  const entry = encode(state, rows, extras);
  apply(state, entry);
  return entry;
}

function decode(state: PartitionState, ...entries: Buffer[]): SampleSeries[] {
  const groups = entries.flatMap((entry) => (readEntry(entry) as { block: SampleBlock }).block.groups());
  return gatherSeries(groups, state.series.tableOf(state.hosts.get('a')) as SeriesTable);
}

const rowsOf = (...keys: string[]): Row[] => keys.map((key) => [key, NOW_MS, 1]);
const trim = (state: PartitionState, before: number): unknown =>
  apply(state, controlEntry('trim', { before }, NOW_MS));
const snapshotOf = (state: PartitionState): Buffer => Buffer.concat([...writeSnapshot(state)]);

function restore(snapshot: Buffer): PartitionState {
  const reader = new SnapshotReader();
  reader.push(snapshot);
  return reader.end();
}

test('an entry and a series table have the documented bytes', () => {
  const state = new PartitionState(SETTINGS);
  log(state, rowsOf('up'));
  const entry = log(state, [
    ['up', NOW_MS, 1],
    ['m{a="1"}', NOW_MS + 5, 0.5],
    ['m{a="2"}', NOW_MS, -2],
  ]);
  const [now, later] = ['00008056febc7842', '00508056febc7842'];
  const expected = [
    `0207000000000000 ${now}`,
    `000000000000f03f 0000000000000000 ${now} ${later} 01000000 00000000`,
    `58000000 03000000 ${now} ${later} 0f000000 0100 04 02`,
    '61 0000086d7b613d2231227d 05020132 000202 00000000000000 000005000000',
    '000000000000f03f 000000000000e03f 00000000000000c0',
  ];
  expect(entry.toString('hex')).toBe(expected.join('').replaceAll(' ', ''));
  const table = state.series.tableOf(state.hosts.get('a'))?.save(3);
  expect(table?.toString('hex')).toBe(
    '03020202 0000027570 0000086d7b613d2231227d 05020132'.replaceAll(' ', ''),
  );
});

test('random samples are decoded exactly, and the first value of a timestamp wins', () => {
  const random = new SeededRandom(7);
  const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)] as T;
  const values = [Number.NaN, Infinity, -Infinity, -0, 0, 5e-324, 1.5, 2 ** 60];
  const keyOf = (): string => `${pick(['m', 'mm', 'é€😀'])}{a="${'1'.repeat(randomBelow(random, 200))}"}`;
  for (const spanMs of [1, 3, 65_536, 65_537, 2 ** 32 + 2]) {
    const state = new PartitionState(SETTINGS);
    const timeOf = (): number => NOW_MS - pick([0, spanMs - 1, randomBelow(random, spanMs)]);
    const requests = Array.from({ length: 5 }, () =>
      Array.from({ length: 400 }, (): Row => [keyOf(), timeOf(), pick(values), random.next() < 0.1]),
    );
    const expected = new Map<string, unknown>();
    for (const [key, timeMs, value, isStale] of requests.flat().toReversed())
      expected.set(`${key} ${timeMs}`, isStale === true ? 'stale' : value);
    const found = new Map<string, unknown>();
    const entries = requests.map((rows) => log(state, rows));
    for (const { key, timestamps, values, stale } of decode(state, ...entries)) {
      expect([...timestamps]).toEqual([...new Set(timestamps)].sort((a, b) => a - b));
      for (const [i, timeMs] of timestamps.entries())
        found.set(`${key} ${timeMs}`, stale?.[i] === 1 ? 'stale' : values[i]);
    }
    expect([...expected].filter(([id, value]) => !Object.is(found.get(id), value))).toEqual([]);
    expect(found.size).toBe(expected.size);
  }
});

test('a known series takes 9 bytes per sample', () => {
  const state = new PartitionState(SETTINGS);
  const rows = rowsOf(...Array.from({ length: 1_000 }, (_, i) => `m{i="${i}",instance="a:9100"}`));
  log(state, rows);
  expect(encode(state, rows).length).toBeLessThan(9_100);
});

test('an entry that is cut short is reported as corrupt', () => {
  const entry = encode(new PartitionState(SETTINGS), rowsOf('up', 'm'));
  for (let bytes = 16; bytes < entry.length; bytes++)
    expect(() => readEntry(entry.subarray(0, bytes))).toThrow(/corrupt/);
});

test('a trim frees unused series, and rejects numbers that were read before it', () => {
  const state = new PartitionState(SETTINGS);
  log(state, rowsOf('old', 'kept'));
  log(state, rowsOf('kept'));
  const [inFlight, byKey] = [encode(state, rowsOf('old')), encode(state, rowsOf('new'))];
  expect(state.forgottenUntil()).toBe(-Infinity);
  trim(state, 2);
  expect(state.forgottenUntil()).toBe(NOW_MS / 1_000);
  expect(apply(state, byKey)).toEqual([ReportStatus.accepted]);
  expect(apply(state, inFlight)).toEqual([ReportStatus.schemaLost]);
  expect(state.series.keysOf('a')).toEqual(['new', 'kept']);
});

test("a deleted host's numbers do not name the series of its successor", () => {
  const state = new PartitionState(SETTINGS);
  log(state, rowsOf('old'));
  const inFlight = encode(state, rowsOf('old'));
  apply(state, controlEntry('forget', { hostIds: ['a'] }, NOW_MS));
  expect(state.series.size).toBe(0);
  log(state, rowsOf('new'));
  expect(apply(state, inFlight)).toEqual([ReportStatus.schemaLost]);
});

test('two entries in flight may name the same new series', () => {
  const state = new PartitionState(SETTINGS);
  const entries = [encode(state, [['m', 1, 1]]), encode(state, [['m', 2, 2]])];
  for (const entry of entries) apply(state, entry);
  expect(state.series.size).toBe(1);
  expect(decode(state, ...entries)).toMatchObject([{ key: 'm', values: Float64Array.of(1, 2) }]);
});

test('a snapshot keeps series, free numbers and metadata as they were when it began', () => {
  const state = new PartitionState(SETTINGS);
  const metadata = [{ name: 'm', type: 'gauge', help: 'Help.', unit: '' }];
  for (const hostId of ['b', 'a']) log(state, rowsOf('x', 'y', 'z'), { hostId, metadata });
  for (const hostId of ['b', 'a']) log(state, rowsOf('z'), { hostId });
  trim(state, 3);
  const writing = writeSnapshot(state, 1);
  const first = writing.next().value as Buffer;
  const later = [encode(state, rowsOf('w'), { metadata: [{ name: 'n', type: '', help: '', unit: '' }] })];
  later.unshift(controlEntry('trim', { before: 5 }, NOW_MS));
  for (const entry of later) apply(state, entry);
  const restored = restore(Buffer.concat([first, ...writing]));
  expect([restored.series.keysOf('a'), [...restored.metadata.values()]]).toEqual([['z'], metadata]);
  for (const entry of later) apply(restored, entry);
  expect(snapshotOf(restored).equals(snapshotOf(state))).toBe(true);
});

test('a snapshot has version 3 only once the partition has samples', () => {
  const state = new PartitionState(SETTINGS);
  expect(snapshotOf(state).toString()).toContain('"version":2');
  log(state, rowsOf('up'));
  expect(snapshotOf(state).toString()).toContain('"version":3');
});

test('only recent samples of a reachable target keep a host online', () => {
  const laterMs = NOW_MS + 200_000;
  const statusAfter = (rows: readonly Row[], isDerived = false): string => {
    const state = new PartitionState(SETTINGS);
    log(state, rowsOf('m'));
    log(state, rows, { timeMs: laterMs, isDerived });
    return statusOf(state.hosts.get('a') as HostRecord, laterMs);
  };
  const failed: Row[] = [
    ['m', laterMs, 0, true],
    ['scrape_duration_seconds{job="j"}', laterMs, 1],
  ];
  expect(statusAfter([...failed, ['up{job="j"}', laterMs, 1]])).toBe('online');
  expect(statusAfter([...failed, ['up{job="j"}', laterMs, 0]])).toBe('offline');
  expect(statusAfter([['m', laterMs, 1]], true)).toBe('offline');
  expect(statusAfter([['m', NOW_MS - 1, 1]])).toBe('offline');
});

test('derived samples postpone the expiry only of a host that has no other data', () => {
  const state = new PartitionState(SETTINGS);
  log(state, rowsOf('m'));
  for (const timeMs of [NOW_MS + 1, NOW_MS + 2])
    for (const hostId of ['a', 'b']) log(state, rowsOf('r'), { hostId, timeMs, isDerived: true });
  expect(state.hosts.get('a')).toMatchObject({ lastSeenMs: NOW_MS, samples: { isDerived: false } });
  expect(state.hosts.get('b')).toMatchObject({ lastSeenMs: NOW_MS + 2, samples: { isDerived: true } });
});

test('metadata is logged only when it changes, and is bounded', () => {
  const { metadata } = new PartitionState(SETTINGS);
  const help = 'h'.repeat(2_049);
  const all = Array.from({ length: METADATA_MAX + 1 }, (_, i) => ({
    name: `m${i}`,
    type: '',
    help,
    unit: '',
  }));
  for (const some of [all.slice(0, 1), all.slice(1)]) metadata.apply(metadata.changesOf(some));
  expect([metadata.size, metadata.get('m0'), metadata.get('m1')?.help]).toEqual([
    METADATA_MAX,
    undefined,
    help.slice(1),
  ]);
  expect(metadata.changesOf(all.slice(1))).toEqual([]);
});
