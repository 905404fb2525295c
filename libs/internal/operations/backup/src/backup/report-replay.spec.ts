import { Readable } from 'node:stream';
import { decodeRollupRecord, rollupRecordFromJson, type Labels, type PlainReport } from '@ringwatch/metrics';
import { expect, test } from 'vitest';
import { ReportReplay } from './report-replay.ts';

const HOUR = 3_600;
const NOW = 20_000 * 86_400;
const KEPT_HOURS = 9.5;

function report(hostId: string, ageHours: number, labels?: Labels): PlainReport {
  return { hostId, timestamp: NOW - ageHours * HOUR, metrics: { load1: 1 }, ...(labels && { labels }) };
}

/** Replays each of `reports` as a page of its own. */
async function replay(reports: readonly PlainReport[], hosts: readonly PlainReport[] = []) {
  const rollups: string[] = [];
  const replayed = new ReportReplay({
    hosts: new Map(hosts.map((host) => [host.hostId, host])),
    keptMs: () => KEPT_HOURS * HOUR * 1_000,
    originalKeptMs: () => 20 * HOUR * 1_000,
    nowMs: () => NOW * 1_000,
    mergeRollups: async ({ hostId, records }) => {
      for (const record of records)
        for (const [hour, { reports: count }] of decodeRollupRecord(rollupRecordFromJson(record)))
          rollups.push(`${hostId} ${(NOW - record.day) / HOUR - hour} h ago: ${count}`);
    },
  });
  const sent: PlainReport[] = [];
  for await (const page of replayed.pages(Readable.from(reports.map((one) => [one])))) sent.push(...page);
  return { sent, rollups, expired: replayed.expired, cutShort: replayed.cutShort };
}

test('reports within the retention are sent unchanged', async () => {
  const reports = [report('a', 3, { rack: '1' }), report('a', 2), report('b', 1)];
  const hosts = [report('a', 2, { rack: '1' }), report('b', 1)];
  expect(await replay(reports, hosts)).toEqual({ sent: reports, rollups: [], expired: 0, cutShort: 0 });
});

test('expired and expiring hours are summarised whole, and only live reports are sent', async () => {
  const ages = [30, 29.5, 10, 9.25, 8, 2];
  expect(await replay(ages.map((age) => report('a', age)))).toEqual({
    sent: [9.25, 8, 2].map((age) => report('a', age)),
    rollups: ['a 30 h ago: 2', 'a 10 h ago: 2', 'a 8 h ago: 1'],
    expired: 3,
    cutShort: 1,
  });
});

test('a host keeps its labels when the reports that carried them are gone', async () => {
  const rack = { rack: '1' };
  const reports = [report('expired', 40, rack), report('expired', 30), report('unlabelled', 1)];
  const { sent } = await replay(reports, [report('unlabelled', 1, rack), report('silent', 900, rack)]);
  expect(sent).toEqual([
    report('expired', 30, rack),
    report('unlabelled', 1, rack),
    report('silent', 900, rack),
  ]);
});

test('labels that changed during the backup win over the host record', async () => {
  const reports = [report('a', 3, { rack: '1' }), report('a', 2, { rack: '2' }), report('a', 1)];
  expect((await replay(reports, [report('a', 3, { rack: '1' })])).sent).toEqual(reports);
});
