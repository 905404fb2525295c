/** Copies hourly rollups between stores: they outlive the reports that they were computed from. */
import { Fault } from '@ringwatch/kernel';
import { decodeDay, encodeDay, hoursOf, uniteHours, type Hours, type Schema } from '@ringwatch/metrics';
import { DEFAULT_RETENTION, lifetimeMsOf, rollupPeriodStart } from '@ringwatch/redis-keyspace';
import type { SummaryValues } from './summary-values.ts';

const DAY_MS = 86_400_000;
const ROLLUP_MS = lifetimeMsOf('rollup', DEFAULT_RETENTION) as number;
/** Attempts of a compare-and-swap; a summary maker may write the same day. */
const ATTEMPTS_MAX = 8;

/** Copies all rollups of a host; see {@link mergeRollups}. */
export async function copyRollups(
  hostId: string,
  from: SummaryValues,
  to: SummaryValues,
  nowMs: number,
): Promise<void> {
  const newest = rollupPeriodStart(nowMs / 1_000);
  const places = Array.from({ length: ROLLUP_MS / DAY_MS + 1 }, (_, i) => {
    return { hostId, day: newest - (i * DAY_MS) / 1_000 };
  });
  const days = await from.read(places.map((place) => ({ place })));
  for (const [i, place] of places.entries()) {
    const bytes = days[i];
    if (bytes !== undefined) await mergeRollups(to, place, await hoursIn(bytes, from), nowMs);
  }
}

/** The rollups of a host on those of `days` that have any, by day; undefined for a corrupt day. */
export async function readRollups(
  values: SummaryValues,
  hostId: string,
  days: readonly number[],
): Promise<ReadonlyMap<number, Hours | undefined>> {
  const stored = await values.read(days.map((day) => ({ place: { hostId, day } })));
  const found = new Map<number, Hours | undefined>();
  for (const [i, bytes] of stored.entries())
    if (bytes !== undefined) found.set(days[i] as number, await readableHoursIn(bytes, values));
  return found;
}

/** The schemas of a host's rollups of the hours that start in [start, end), without decoding any series. */
export async function readHourSchemas(
  values: SummaryValues,
  hostId: string,
  start: number,
  end: number,
): Promise<Schema[]> {
  const days: number[] = [];
  for (let day = rollupPeriodStart(start); day < end; day += DAY_MS / 1_000) days.push(day);
  const hashes = new Set<string>();
  for (const [i, bytes] of (await values.read(days.map((day) => ({ place: { hostId, day } })))).entries()) {
    for (const { hours, head } of bytes === undefined ? [] : decodeDay(bytes)) {
      const times = hours.map((hour) => (days[i] as number) + hour * 3_600);
      if (times.some((time) => time >= start && time < end)) hashes.add(head.schemaHash);
    }
  }
  return Promise.all(Array.from(hashes, (hash) => values.schema(hash)));
}

/**
 * Adds rollups to a day of a host. Each series of an hour keeps the statistics that cover more values, and
 * the stored ones on a tie. A corrupt day is replaced.
 * @throws {Fault} `aborted` / `write_contended`.
 */
export async function mergeRollups(
  values: SummaryValues,
  place: { readonly hostId: string; readonly day: number },
  hours: Hours,
  nowMs: number,
): Promise<void> {
  await values.keepSchemas(new Set(Array.from(hours.values(), ({ schema }) => schema)), ROLLUP_MS);
  const leftMs = place.day * 1_000 + DAY_MS + ROLLUP_MS - nowMs;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const [stored] = await values.read([{ place }]);
    const known: Hours = (stored && (await readableHoursIn(stored, values))) ?? new Map();
    const united = uniteHours(known, hours);
    if (united === known) return;
    await values.keepSchemas(new Set(Array.from(united.values(), ({ schema }) => schema)), ROLLUP_MS);
    const bytes = encodeDay(united);
    const [isWritten] = await values.write([{ place, bytes, leftMs, known: { value: stored } }]);
    if (isWritten === true) return;
  }
  const detail = `the rollups of ${JSON.stringify(place.hostId)} changed in ${ATTEMPTS_MAX} writes; retry`;
  throw new Fault('aborted', detail, { reason: 'write_contended' });
}

/** Decodes the rollups of a day, or returns undefined if they are corrupt. */
export async function readableHoursIn(bytes: Uint8Array, values: SummaryValues): Promise<Hours | undefined> {
  try {
    return await hoursIn(bytes, values);
  } catch (error) {
    if (error instanceof Fault && !error.retryable) return undefined;
    throw error;
  }
}

/** Decodes the rollups of a day. @throws {Fault} `data_loss` if they are unreadable. */
async function hoursIn(bytes: Uint8Array, values: Pick<SummaryValues, 'schema'>): Promise<Hours> {
  const tables = decodeDay(bytes);
  const schemas = new Map<string, Schema>();
  for (const { head } of tables) schemas.set(head.schemaHash, await values.schema(head.schemaHash));
  return hoursOf(tables, (hash) => schemas.get(hash) as Schema);
}
