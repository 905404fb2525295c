/** Reads a host's stored samples hour by hour, to build rollups and to validate them. */
import { crc32 } from 'node:zlib';
import { Fault } from '@ringwatch/kernel';
import type { PageBackend, WindowRef } from '../pages/page-backend.ts';
import { decodePageDirectory, type PageDirectory } from '../pages/page-directory.ts';
import type { PageReader, Pause } from '../pages/page-reader.ts';
import { readPage } from '../pages/page.ts';
import { mergeSeries, type SampleSeries } from '../sample-series.ts';
import type { RollupsByKey } from './rollup-day.ts';
import { appendSamples, hourStartMs, type Rollup } from './rollup.ts';

/** Set in a stamp if the hour's rollups aggregate exactly its stored samples. */
const EXACT = 1;
/** Set in every stamp, so that none is 0. */
const PRESENT = 2;
const CHECKSUM_BYTES = 4;
const SERIES_PER_STEP = 256;

export interface StoredHour {
  readonly startMs: number;
  readonly windows: (WindowRef & { readonly directory: PageDirectory })[];
  /** A checksum of the windows' directories, which changes with every write and merge. */
  stamp: number;
  /** The time at which the first of its samples expires. */
  expiryMs: number;
}

/** Returns the stamp for rollups that cannot stand in for the stored samples. */
export function inexactStamp(stamp: number): number {
  return (stamp & ~EXACT) >>> 0;
}

/**
 * Returns the hours in [startMs, endMs) that have pages, ascending. Expired pages count until they are
 * removed.
 */
export async function listHours(
  backend: PageBackend,
  hostId: string,
  startMs: number,
  endMs: number,
): Promise<StoredHour[]> {
  const starts = await backend.windows(hostId, startMs / 1_000, endMs / 1_000);
  const refs = Array.from(starts, (window) => ({ hostId, window }));
  const hours: StoredHour[] = [];
  for (const [i, bytes] of (await backend.directories(refs)).entries()) {
    if (bytes === undefined) continue;
    const { window } = refs[i] as WindowRef;
    const hourMs = hourStartMs(window * 1_000);
    if (hours.at(-1)?.startMs !== hourMs)
      hours.push({ startMs: hourMs, windows: [], stamp: 0, expiryMs: Infinity });
    const hour = hours.at(-1) as StoredHour;
    const directory = decodePageDirectory(bytes);
    hour.windows.push({ hostId, window, directory });
    // The CRC of bytes that end with their own CRC is a constant.
    hour.stamp = crc32(bytes.subarray(0, -CHECKSUM_BYTES), hour.stamp);
    for (const { firstMs, lifetimeSeconds } of directory.entries) {
      hour.expiryMs = Math.min(hour.expiryMs, firstMs + lifetimeSeconds * 1_000);
    }
  }
  for (const hour of hours) hour.stamp = (hour.stamp | EXACT | PRESENT) >>> 0;
  return hours;
}

/** Aggregates hours in ascending order. It holds the samples of one window at a time. */
export class HourAggregator {
  readonly rollups = new Map<string, Rollup[]>();
  /** The number of rollups of all series. */
  size = 0;

  constructor(
    private readonly reader: PageReader,
    private readonly pause: Pause | undefined,
  ) {}

  /** @param stored the stored rollups, for an hour whose first windows have expired. The new rollups then end
   * with each window and where the stored ones end, so that they can extend those.
   * @returns false if some samples could not be read.
   */
  async add({ windows }: StoredHour, stored?: RollupsByKey): Promise<boolean> {
    const unreadable: string[] = [];
    for (const window of windows) {
      let steps = 0;
      for (const [key, parts] of await this.#read(window, unreadable)) {
        const rollups = this.rollups.get(key) ?? [];
        const before = rollups.length;
        const series = mergeSeries(parts);
        if (stored === undefined) appendSamples(rollups, series);
        else
          for (const part of splitAfter(series, stored.get(key) ?? [])) appendSamples(rollups, part, false);
        this.size += rollups.length - before;
        if (before === 0 && rollups.length > 0) this.rollups.set(key, rollups);
        steps++;
        if (steps % SERIES_PER_STEP === 0) await this.pause?.();
      }
    }
    return unreadable.length === 0 && !windows.some(({ directory }) => directory.hasLoss);
  }

  async #read(
    window: StoredHour['windows'][number],
    unreadable: string[],
  ): Promise<Map<string, SampleSeries[]>> {
    const { reader, pause } = this;
    const byKey = new Map<string, SampleSeries[]>();
    const listed = await reader.list(window, window.directory.entries, unreadable, pause);
    for (const page of await reader.fetch(listed, unreadable)) {
      try {
        for (const series of readPage(page, undefined, 0))
          byKey.set(series.key, [...(byKey.get(series.key) ?? []), series]);
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        unreadable.push(error.detail);
      }
      await pause?.();
    }
    return byKey;
  }
}

/** Divides the samples at the end of the last rollup that begins before their end. */
function splitAfter(series: SampleSeries, rollups: readonly Rollup[]): SampleSeries[] {
  const { key, timestamps, values, stale } = series;
  const endMs = rollups.findLast(({ firstMs }) => firstMs <= (timestamps.at(-1) ?? 0))?.lastMs ?? 0;
  const at = timestamps.findLastIndex((timeMs) => timeMs <= endMs) + 1;
  const part = (from: number, to: number): SampleSeries => ({
    key,
    timestamps: timestamps.subarray(from, to),
    values: values.subarray(from, to),
    stale: stale?.subarray(from, to),
  });
  return [part(0, at), part(at, timestamps.length)];
}
