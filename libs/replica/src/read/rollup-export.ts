/** Reads the rollup pages of a host's imported series as the records of a backup. */
import { Fault } from '@ringwatch/kernel';
import type { RollupRecord } from '@ringwatch/metrics/internal';
import {
  DAY_MS,
  dayStartMs,
  recordOfPage,
  RollupPage,
  type SampleRollups,
} from '@ringwatch/samples/internal';
import type { StoredPage } from '@ringwatch/samples';

const DAY_SECONDS = DAY_MS / 1_000;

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
  const days = new Set<number>();
  const collect = (day: number): boolean => {
    days.add(day);
    return false;
  };
  for (const store of stores)
    await store.pages(hostId, {
      start: dayStartMs(start * 1_000) / 1_000,
      end: lastDay + DAY_SECONDS,
      wants: collect,
    });
  for (const day of [...days].sort((a, b) => a - b)) {
    const parts = await Promise.all(
      stores.map((store) => store.pages(hostId, { start: day, end: day + DAY_SECONDS })),
    );
    const pages = parts.flatMap((part) => [...part.pages, ...part.unreadable.map(() => undefined)]);
    for (const [i, page] of pages.entries())
      if (day + i >= start) yield { position: day + i, record: page && verifiedRecordOf(page) };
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
