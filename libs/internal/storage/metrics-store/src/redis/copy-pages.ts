/** Copies a host's samples and their rollups from one Redis to another, as a part of `moveHost`. */
import { Fault } from '@ringwatch/kernel';
import {
  hourStartMs,
  mergeSeries,
  pagesByDay,
  readPage,
  type SampleSeries,
  type StoredPages,
} from '@ringwatch/samples';
import type { MovedStore, MoveHostOptions } from './move-options.ts';
import type { RedisHistory } from './redis-history.ts';

/** Samples that expire within this time are not copied, because they may expire during the copy. */
const EXPIRING_MS = 5_000;
/** The rate limit counts reports. This many samples cost about as much as one report. */
const SAMPLES_PER_REPORT = 100;

/** @returns the number of samples and unreadable pages that keep the host in the source. */
export async function copyPages(
  hostId: string,
  { from, to, retentionMs }: MovedStore<RedisHistory>,
  { settled, nowMs, pace }: MoveHostOptions,
): Promise<number> {
  let staying = 0;
  for (let next: number | undefined = 0; next !== undefined;) {
    const range: { start: number; end: number } = { start: next, end: Infinity };
    const part = await from.pages(hostId, range);
    next = part.nextStart;
    const { series, unreadable } = decodePart(part, nowMs() + EXPIRING_MS);
    staying += unreadable;
    if (series.length === 0) continue;
    await pace(Math.ceil(series.reduce((sum, { values }) => sum + values.length, 0) / SAMPLES_PER_REPORT));
    const write = (some: readonly SampleSeries[]) =>
      to.writeSamples([{ hostId, series: some }], { retentionMs, nowMs: nowMs(), logged: settled });
    await write(series);
    // A second write reads the samples back, and finds only duplicates. It reads the source again, because a
    // host that was deleted in the meantime is in neither store.
    const again = await from.pages(hostId, { ...range, end: next ?? Infinity });
    const { written, conflicts, expired } = await write(decodePart(again, nowMs() + EXPIRING_MS).series);
    staying += written + conflicts + expired;
  }
  return staying;
}

/**
 * Call it after {@link copyPages}, which bypasses the brokers' schedule of rollups.
 * @returns the number of days and unreadable pages that keep the host in the source.
 */
export async function copyRollupPages(
  hostId: string,
  { from, to, retentionMs }: MovedStore<RedisHistory>,
  { settled, nowMs, pace }: MoveHostOptions,
): Promise<number> {
  let staying = 0;
  let hasRollups = false;
  for (let next: number | undefined = 0; next !== undefined;) {
    const part: StoredPages = await from.sampleRollups.pages(hostId, { start: next, end: Infinity });
    next = part.nextStart;
    staying += part.unreadable.length;
    for (const [dayMs, pages] of pagesByDay(part.pages)) {
      hasRollups = true;
      await pace(pages.length);
      await to.sampleRollups.merge(hostId, dayMs, pages, { logged: settled });
      if (!(await to.sampleRollups.covers(hostId, dayMs, pages))) staying++;
    }
  }
  const build = { startMs: 0, endMs: hasRollups ? hourStartMs(nowMs()) : 0, retentionMs, logged: settled };
  while (build.startMs < build.endMs) build.startMs = await to.sampleRollups.build(hostId, build);
  return staying;
}

function decodePart(part: StoredPages, nowMs: number): { series: SampleSeries[]; unreadable: number } {
  const byKey = new Map<string, SampleSeries[]>();
  let unreadable = part.unreadable.length;
  for (const page of part.pages) {
    try {
      for (const one of readPage(page, undefined, nowMs))
        byKey.set(one.key, [...(byKey.get(one.key) ?? []), one]);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      unreadable++;
    }
  }
  return { series: Array.from(byKey.values(), mergeSeries), unreadable };
}
