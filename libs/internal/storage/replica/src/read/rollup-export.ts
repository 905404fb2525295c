/** Reads the rollup pages of a host's imported series as the records of a backup. */
import { Fault } from '@ringwatch/kernel';
import type { RollupRecord } from '@ringwatch/metrics';
import {
  DAY_MS,
  dayStartMs,
  recordOfPage,
  RollupPage,
  type SampleRollups,
  type StoredPage,
  type StoredPages,
} from '@ringwatch/samples';

const DAY_SECONDS = DAY_MS / 1_000;
/** Rollups are kept for 400 days, and the first and the last of them are incomplete. */
const DAYS_MAX = 402;

/** `position` is the start of the day in Unix seconds, plus the number of the page within the day. */
export interface ExportedPage {
  readonly position: number;
  /** Undefined for a corrupt page. */
  readonly record: RollupRecord | undefined;
}

/** Yields the pages from the position `start` on, up to the day `lastDay`. */
export async function* exportRollupPages(
  stores: readonly SampleRollups[],
  hostId: string,
  start: number,
  lastDay: number,
): AsyncGenerator<ExportedPage> {
  const range = { start: dayStartMs(start * 1_000) / 1_000, end: lastDay + DAY_SECONDS };
  const days = new Set<number>();
  for (const store of stores) await addDays(days, store, hostId, range);
  for (const day of [...days].sort((a, b) => a - b)) {
    const parts = await Promise.all(
      stores.map((store) => store.pages(hostId, { start: day, end: day + DAY_SECONDS })),
    );
    const pages = parts.flatMap((part) => [...part.pages, ...part.unreadable.map(() => undefined)]);
    for (const [i, page] of pages.entries())
      if (day + i >= start) yield { position: day + i, record: page && verifiedRecordOf(page) };
  }
}

/** Adds the days of the range that may have rollups, and reads none of them. */
async function addDays(
  days: Set<number>,
  store: SampleRollups,
  hostId: string,
  range: { readonly start: number; readonly end: number },
): Promise<void> {
  const add = (from: number, to: number): void => {
    const first = Math.max(dayStartMs(from * 1_000) / 1_000, range.start, range.end - DAYS_MAX * DAY_SECONDS);
    for (let day = first; day < Math.min(to, range.end); day += DAY_SECONDS) days.add(day);
  };
  const wants = (day: number): boolean => {
    days.add(day);
    return false;
  };
  for (let start: number | undefined = range.start; start !== undefined;) {
    const part: StoredPages = await store.pages(hostId, { ...range, start, wants, isSchemasOnly: true });
    // History blocks describe spans of several days instead of asking for each day.
    for (const { firstMs, lastMs } of part.pages) add(firstMs / 1_000, lastMs / 1_000 + 1);
    if (part.unreadable.length > 0) add(start, part.nextStart ?? range.end);
    start = part.nextStart;
  }
}

function verifiedRecordOf({ bytes, schema }: StoredPage): RollupRecord | undefined {
  try {
    return recordOfPage(new RollupPage(bytes).describe(() => schema));
  } catch (error) {
    if (error instanceof Fault) return undefined;
    throw error;
  }
}
