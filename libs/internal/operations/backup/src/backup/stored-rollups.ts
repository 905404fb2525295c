import { decodeRollupRecord, rollupRecordFromJson, uniteHours, type Summary } from '@ringwatch/metrics';
import type { BackupRoutes, HostRollups } from '@ringwatch/operator-client';
import { isPageRecord } from '@ringwatch/samples';

const HOUR_SECONDS = 3_600;

/** Whether the stored hours of a host's reports have all values of the same hours in `rollups`. */
export async function hasAllRollups(
  routes: Pick<BackupRoutes, 'readRollups'>,
  { hostId, records }: HostRollups,
): Promise<boolean> {
  const wanted = decodeHours(records);
  const last = Math.max(...wanted.keys());
  for (let start = Math.min(...wanted.keys()); start <= last;) {
    const page = await routes.readRollups(hostId, start);
    const stored = decodeHours(page.records);
    const shared = [...wanted].filter(([hour]) => stored.has(hour));
    if (uniteHours(stored, shared) !== stored) return false;
    start = page.next ?? Infinity;
  }
  return true;
}

/** Returns the rollups of reports by the start of their hour, in Unix seconds. */
function decodeHours(records: HostRollups['records']): Map<number, Summary> {
  const hours = new Map<number, Summary>();
  for (const record of records.map(rollupRecordFromJson)) {
    if (isPageRecord(record)) continue;
    for (const [hour, summary] of decodeRollupRecord(record))
      hours.set(record.day + hour * HOUR_SECONDS, summary);
  }
  return hours;
}
