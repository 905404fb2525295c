import { dayStartMs, RollupDay, type Rollup, type StoredPage } from '@ringwatch/samples';
import { toRollups } from '../format/rollup-rows.ts';
import type { BlockSeries } from '../format/series.ts';

/** Encodes the hourly series that one host has imported as the pages of a store. */
export async function toRollupPages(
  all: readonly BlockSeries[],
  pause: () => Promise<void>,
): Promise<StoredPage[]> {
  const days = new Map<number, Map<string, Rollup[]>>();
  for (const series of all) {
    for (const rollup of toRollups(series)) {
      const dayMs = dayStartMs(rollup.firstMs);
      const day = days.get(dayMs) ?? new Map<string, Rollup[]>();
      day.getOrInsert(series.id.key, []).push(rollup);
      days.set(dayMs, day);
    }
    await pause();
  }
  const pages: StoredPage[] = [];
  for (const [dayMs, rollups] of days) {
    const day = await RollupDay.open(dayMs, [], pause);
    pages.push(...(await day.encode(rollups, (_, added) => added)));
  }
  return pages;
}
