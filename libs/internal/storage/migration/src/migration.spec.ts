import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault, silentLogger, type Clock } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { reportOf, type Report, type Schema } from '@ringwatch/metrics';
import { ReportStatus } from '@ringwatch/partition';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { migrationGap, migrationSettings } from './cluster-rules.ts';
import { inspectLegacyFolder, type LegacyFolder } from './legacy-folder.ts';
import { reportsEntry, writeSegment, writeSnapshot } from './legacy-writer.suite.ts';
import { Migration } from './migration.ts';
import type { ImportTarget } from './report-importer.ts';
import type { SourceStore } from './stored-reports.ts';

/** Retries do not wait. */
const clock: Clock = { ...systemClock, after: (_, fire) => systemClock.after(0, fire) };
const report = (hostId: string, timestamp: number, up = 1): Report =>
  reportOf({ hostId, timestamp, metrics: { up } });
const keyOf = ({ hostId, timestamp }: Report): string => `${hostId} ${timestamp}`;
let dataDir: string;

beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-migration-'))));
afterEach(() => rmSync(dataDir, { recursive: true }));

/** A cluster that keeps the first content of each key. `fail` is called before and after each commit. */
function clusterOf(
  committed: Map<string, Report>,
  fail = (): void => undefined,
  refuses = (): boolean => false,
): ImportTarget {
  return {
    partitionOf: (hostId) => hostId.length % 3,
    isDeleted: (hostId) => hostId === 'deleted',
    submit: async (_, { block, schemas, records }) => {
      fail();
      const statuses = Uint8Array.from(records, (at) => {
        if (refuses()) return ReportStatus.hostQuota;
        const one = block.reportAt(at, schemas as readonly Schema[]);
        if (committed.has(keyOf(one))) return ReportStatus.duplicate;
        committed.set(keyOf(one), one);
        return ReportStatus.accepted;
      });
      fail();
      return { statuses };
    },
  };
}

function storeOf(stored: readonly Report[], fail = (): void => undefined): SourceStore {
  return {
    hostIds: async () => [...new Set(stored.map(({ hostId }) => hostId))],
    range: async (id, start, _end, limit) => {
      fail();
      const reports = stored.filter(({ hostId, timestamp }) => hostId === id && timestamp >= start);
      return { reports: reports.slice(0, limit), unreadable: [] };
    },
  };
}

async function start(store: SourceStore, target: ImportTarget): Promise<Migration> {
  const folder = (await inspectLegacyFolder(dataDir)) as LegacyFolder;
  await folder.begin();
  return new Migration({ folder, stores: [store], target, clock, logger: silentLogger });
}

const textsOf = (reports: Iterable<Report>): string[] =>
  Array.from(reports, (one) => `${keyOf(one)} ${one.values.readDoubleLE(0)}`).sort();

test.each([1, 2, 3, 4, 5, 6, 7, 8])('failures and restarts lose no report (seed %i)', async (seed) => {
  const random = new SeededRandom(seed);
  const stored = ['a', 'bb', 'ccc'].flatMap((hostId, i) =>
    Array.from({ length: 1_000 + i * i }, (_, t) => report(hostId, t + 1)),
  );
  const unflushed = [report('a', 5_000), report('dddd', 5_000)];
  writeSegment(dataDir, 1, [reportsEntry([report('ccc', 1, 2), report('deleted', 1), ...unflushed], 5e6)]);
  const committed = new Map<string, Report>();
  let migration: Migration | undefined;
  const fail = (): void => {
    if (random.next() < 0.05) void migration?.stop();
    if (random.next() < 0.2) throw new Fault('unavailable', 'injected');
  };
  do {
    migration = await start(
      storeOf(stored, fail),
      clusterOf(committed, fail, () => random.next() < 0.0005),
    );
    await migration.ended;
  } while (!migration.isFinished);
  expect(textsOf(committed.values())).toEqual(textsOf([...stored, ...unflushed]));
  expect(readdirSync(dataDir)).toEqual([]);
});

test('hosts keep their labels and newest report after their reports have expired', async () => {
  const { schema, values } = report('', 0);
  const latest = { timestamp: 2, schema: schema.hash, values: values.toString('base64') };
  const labels = { rack: 'r7' };
  const hosts = ['a', 'silent'].map((id) => ({
    id,
    intervalMs: 0,
    labels,
    latest,
    schemaHour: 0,
    hourSchemas: [],
  }));
  writeSnapshot(dataDir, { schemas: [schema], hosts });
  const committed = new Map<string, Report>();
  await (
    await start(storeOf([report('a', 1), report('a', 2)]), clusterOf(committed))
  ).ended;
  const labelsByKey = Object.fromEntries(Array.from(committed, ([key, one]) => [key, one.labels]));
  expect(labelsByKey).toEqual({ 'a 1': undefined, 'a 2': labels, 'silent 2': labels });
});

test('a migrating member opens a gap and suspends the quotas', () => {
  const settings = { newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 };
  const members = [{ id: 'a' }, { id: 'b', isMigrating: true }];
  expect(migrationGap(members)?.why).toContain('broker b');
  expect(migrationSettings(settings, members)).toEqual({
    newHostsPerHourMax: 1e6,
    newSchemasPerHostHourMax: 1e6,
  });
  expect(migrationGap(members.slice(0, 1))).toBeUndefined();
  expect(migrationSettings(settings, members.slice(0, 1))).toBe(settings);
});
