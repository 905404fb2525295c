/** Random series deletions, and their meaning. It shares no code with the tombstones that it checks. */
import { randomBelow, type Random } from '@ringwatch/kernel';
import { packValues, schemaOf, valueAt, type Report } from '@ringwatch/metrics';
import type { DeletedSeries, DeleteSeries } from '@ringwatch/partition';

/** The prefixes of the deleted metric names. Undefined deletes all series. */
const PREFIXES = {
  imported: ['steady_1', 'steady', 'rare', undefined],
  reported: ['load1', 'rare', undefined],
} as const;
const ANY_SUFFIX = '.*';
const RANGE_MS_MAX = 20 * 60_000;

export function newDeletion(random: Random, hostIds: readonly string[], nowMs: number): DeleteSeries {
  const share = random.next() < 0.5 ? 1 : 0.3;
  const series = (['imported', 'reported'] as const).map((origin): DeletedSeries => {
    const prefix = PREFIXES[origin][randomBelow(random, PREFIXES[origin].length)];
    const matcher = { name: '__name__', type: '=~', value: prefix + ANY_SUFFIX } as const;
    const some = hostIds.filter(() => random.next() < share);
    return { hostIds: some, origin, ...(prefix !== undefined && { selectors: [[matcher]] }) };
  });
  const startMs = Math.floor(nowMs) - randomBelow(random, RANGE_MS_MAX);
  const endMs = startMs + randomBelow(random, RANGE_MS_MAX);
  return { id: String(random.next()), by: 'simulation', description: '', startMs, endMs, series };
}

/** Returns the prefix of the keys that a deletion removes at a time, or undefined if it removes none. */
export function deletedPrefixOf(
  { startMs, endMs, series }: DeleteSeries,
  origin: DeletedSeries['origin'],
  hostId: string,
  timeMs: number,
): string | undefined {
  const own = series.find((some) => some.origin === origin && some.hostIds.includes(hostId));
  if (own === undefined || timeMs < startMs || timeMs > endMs) return undefined;
  return own.selectors?.[0]?.[0]?.value.slice(0, -ANY_SUFFIX.length) ?? '';
}

/** Returns what remains of a report, which is the report itself if nothing is deleted. */
export function remainderOf(deletion: DeleteSeries, report: Report): Report | undefined {
  const prefix = deletedPrefixOf(deletion, 'reported', report.hostId, Math.round(report.timestamp * 1_000));
  if (prefix === '') return undefined;
  const { keys } = report.schema;
  if (prefix === undefined || !keys.some((key) => key.startsWith(prefix))) return report;
  const kept = keys.filter((key) => !key.startsWith(prefix));
  const values = packValues(kept.map((key) => valueAt(report, keys.indexOf(key))));
  return { ...report, schema: schemaOf(kept), values };
}
