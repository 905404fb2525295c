import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { reportOf, type Report } from '@ringwatch/metrics';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { inspectLegacyFolder } from './legacy-folder.ts';
import { reportsEntry, settingsEntry, writeSegment, writeSnapshot } from './legacy-writer.suite.ts';

const NOW_MS = 7_200_000;
let dataDir: string;

beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'ringwatch-legacy-'))));
afterEach(() => rmSync(dataDir, { recursive: true }));

const report = (hostId: string, second: number, key = 'up', value = 1): Report =>
  reportOf({ hostId, timestamp: NOW_MS / 1_000 + second, metrics: { [key]: value } });
const entry = (...reports: Report[]): Buffer => reportsEntry(reports, NOW_MS);
const host = (id: string) => ({ id, intervalMs: 0, schemaHour: 2, hourSchemas: [] });

async function logged(): Promise<Report[]> {
  const reports: Report[] = [];
  for await (const part of (await inspectLegacyFolder(dataDir))?.loggedReports() ?? []) reports.push(...part);
  return reports;
}

test('a folder without segments or a snapshot has nothing to migrate', async () => {
  mkdirSync(join(dataDir, 'log', 'lost+found'), { recursive: true });
  expect(await inspectLegacyFolder(dataDir)).toBeUndefined();
  expect(await inspectLegacyFolder(join(dataDir, 'missing'))).toBeUndefined();
});

test('a log without a snapshot is read across segments, up to a segment without a header', async () => {
  writeSegment(dataDir, 1, [entry(report('a', 0))]);
  writeSegment(dataDir, 2, [reportsEntry([report('a', 1)], NOW_MS, false)]);
  writeFileSync(writeSegment(dataDir, 3, []), '');
  expect(await logged()).toEqual([report('a', 0), report('a', 1)]);
});

test('conflicts and reports beyond a quota are left out, and a conflict uses no quota', async () => {
  const settings = { retainedMs: 900_000, newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 };
  const accepted = [
    report('a', 0),
    report('a', 1, 'second'),
    { ...report('a', -2_000), late: true },
    report('b', 3_600),
  ] as const;
  writeSegment(dataDir, 1, [
    settingsEntry(settings, NOW_MS),
    entry(
      accepted[0],
      report('a', 0, 'other'),
      report('b', 0),
      accepted[1],
      report('a', 2, 'third'),
      accepted[2],
    ),
    reportsEntry([accepted[3]], NOW_MS + 3_600_000),
  ]);
  expect(await logged()).toEqual(accepted);
});

test('the snapshot decides the outcome of the entries that it covers', async () => {
  writeSegment(dataDir, 5, [
    entry(report('a', 0), report('a', 1), report('a', 2)),
    entry(report('a', 0, 'up', 2)),
  ]);
  const oddStatuses = [[5, Buffer.of(0, 5, 3).toString('base64')]] as const;
  writeSnapshot(dataDir, { index: 5, oddStatuses, hosts: [host('a')] });
  expect(await logged()).toEqual([report('a', 0), { ...report('a', 2), late: true }]);
});

test('a missing schema is tolerated only in flushed entries', async () => {
  writeSegment(dataDir, 5, [reportsEntry([report('a', 0)], NOW_MS, false)]);
  writeSnapshot(dataDir, { index: 5, watermark: 5, hosts: [host('a')] });
  expect(await logged()).toEqual([]);
  writeSnapshot(dataDir, { index: 5, watermark: 4, hosts: [host('a')] });
  await expect(logged()).rejects.toMatchObject({ reason: 'schema_lost' });
});

test.each([
  { firstIndexes: [1, 3], index: 0, reason: 'log_corrupt' },
  { firstIndexes: [3], index: 1, reason: 'log_lost' },
  { firstIndexes: [1], index: 2, reason: 'log_lost' },
])(
  'segments at $firstIndexes with a snapshot at $index are refused',
  async ({ firstIndexes, index, reason }) => {
    for (const first of firstIndexes) writeSegment(dataDir, first, [entry(report('a', first))]);
    writeSnapshot(dataDir, { index });
    await expect(logged()).rejects.toMatchObject({ code: 'data_loss', reason });
  },
);

test('a log that is cut at any byte yields its whole frames', async () => {
  const reports = [report('a', 0), report('a', 1)];
  const path = writeSegment(
    dataDir,
    1,
    reports.map((one) => entry(one)),
  );
  const bytes = readFileSync(path);
  const frameBytes = (bytes.length - 40) / 2;
  for (let length = 0; length <= bytes.length; length++) {
    writeFileSync(path, bytes.subarray(0, length));
    expect(await logged()).toEqual(reports.slice(0, Math.max(0, Math.floor((length - 40) / frameBytes))));
  }
}, 60_000);

test('a flipped byte is refused or harmless, except in the last frame, which counts as torn', async () => {
  const reports = [report('a', 0), report('a', 1), report('a', 2)];
  const segment = writeSegment(
    dataDir,
    1,
    reports.map((one) => entry(one)),
  );
  const lastFrameAt = readFileSync(segment).lastIndexOf('RWFR');
  for (const path of [segment, writeSnapshot(dataDir, {})]) {
    const bytes = readFileSync(path);
    for (let at = 0; at < bytes.length; at++) {
      writeFileSync(
        path,
        bytes.map((byte, i) => (i === at ? byte ^ 0x10 : byte)),
      );
      const outcome = await logged().catch((error: unknown) => (error instanceof Fault ? 'refused' : error));
      const isTorn = path === segment && at >= lastFrameAt;
      expect(isTorn ? [reports.slice(0, 2)] : ['refused', reports], `byte ${at}`).toContainEqual(outcome);
    }
    writeFileSync(path, bytes);
  }
}, 60_000);

test('a restart while the old files are deleted finishes the deletion', async () => {
  writeSnapshot(dataDir, { index: 9 });
  writeFileSync(join(dataDir, 'migration'), 'imported\n');
  const folder = await inspectLegacyFolder(dataDir);
  await folder?.begin();
  expect((await inspectLegacyFolder(dataDir))?.isImported).toBe(true);
  await folder?.finish();
  expect(readdirSync(dataDir)).toEqual([]);
});
