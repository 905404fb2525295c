/**
 * The first value of a timestamp wins. A mirror lacks the earlier history, so it would accept a second value,
 * and later refuse the copy of the first. It therefore receives the local store's value instead.
 */
import { Fault, TimeSlices, type Clock } from '@ringwatch/kernel';
import { justAfter, type Report } from '@ringwatch/metrics';
import type { PartitionState, PartitionSwitch } from '@ringwatch/partition';
import {
  firstAfter,
  readPage,
  type HostSeries,
  type SampleSeries,
  type StoredPage,
  type StoredPages,
} from '@ringwatch/samples';
import { isReadable } from '../read/history-check.ts';
import type { HistoryTarget, Target } from '../target.ts';
import type { Targets } from './targets.ts';

/** A write fails, and is retried, if the local store takes longer to reach the switch. */
const FLUSH_WAIT_MS = 5_000;
const REPORTS_PER_READ = 500;

export interface FirstValueSource {
  readonly local: Pick<Targets, 'main' | 'historiesOf'>;
  readonly state: PartitionState;
  readonly clock: Clock;
  /** The time by which stored samples expire, in Unix milliseconds. */
  readonly nowMs: () => number;
  readonly switched: PartitionSwitch;
  /** The mirror has all data after this time, in Unix milliseconds. */
  readonly lacksUntilMs: () => number;
}

export function keepFirstValues(mirror: Target, source: FirstValueSource): Target {
  const { samples } = mirror;
  return {
    ...mirror,
    write: async (reports, options) => mirror.write(await replaceReports(reports, source), options),
    samples: samples && {
      ...samples,
      async write(hosts, options) {
        const slices = new TimeSlices(source.clock, () => true);
        const replaced: HostSeries[] = [];
        for (const host of hosts) replaced.push(await replaceSamples(host, source, slices));
        return samples.write(replaced, options);
      },
    },
  };
}

/** Returns undefined while the local store has only the history of a deleted host of this name. */
async function openLocal(hostId: string, source: FirstValueSource): Promise<HistoryTarget | undefined> {
  const { local, state, switched } = source;
  const isBehind = (): boolean => local.main.flushed < Math.max(switched.index, state.firstIndex - 1);
  if (isBehind()) await local.main.flushNow(FLUSH_WAIT_MS);
  if (isBehind())
    throw new Fault('unavailable', 'cannot check late data: the embedded store is behind the log');
  return local.historiesOf(hostId).find((history) => isReadable(hostId, history, state))?.target;
}

async function replaceReports(
  reports: readonly Report[],
  source: FirstValueSource,
): Promise<readonly Report[]> {
  const untilMs = source.lacksUntilMs();
  const lateTimes = new Map<string, Set<number>>();
  for (const { hostId, timestamp } of reports) {
    if (timestamp * 1_000 > untilMs) continue;
    lateTimes.getOrInsertComputed(hostId, () => new Set<number>()).add(timestamp);
  }
  if (lateTimes.size === 0) return reports;
  const slices = new TimeSlices(source.clock, () => true);
  const stored = new Map<string, Map<number, Report>>();
  for (const [hostId, times] of lateTimes)
    stored.set(hostId, await findReports(hostId, times, source, slices));
  return reports.map((report) => stored.get(report.hostId)?.get(report.timestamp) ?? report);
}

/** Returns the local reports at `times`, by timestamp. */
async function findReports(
  hostId: string,
  times: ReadonlySet<number>,
  source: FirstValueSource,
  slices: TimeSlices,
): Promise<Map<number, Report>> {
  const found = new Map<number, Report>();
  const local = await openLocal(hostId, source);
  if (local === undefined) return found;
  const ascending = [...times].sort((a, b) => a - b);
  const end = justAfter(ascending.at(-1) as number);
  let readUntil = -Infinity;
  for (const time of ascending) {
    if (time <= readUntil) continue;
    const { reports } = await local.range(hostId, time, end, Math.min(times.size, REPORTS_PER_READ));
    for (const report of reports) if (times.has(report.timestamp)) found.set(report.timestamp, report);
    readUntil = reports.at(-1)?.timestamp ?? end;
    await slices.pause();
  }
  return found;
}

async function replaceSamples(
  host: HostSeries,
  source: FirstValueSource,
  slices: TimeSlices,
): Promise<HostSeries> {
  const { hostId, series } = host;
  const untilMs = source.lacksUntilMs();
  const late = series.filter(({ timestamps }) => (timestamps[0] ?? Infinity) <= untilMs);
  const local = late.length === 0 ? undefined : await openLocal(hostId, source);
  if (local?.samples === undefined) return host;
  const firstMs = late.reduce((ms, { timestamps }) => Math.min(ms, timestamps[0] as number), Infinity);
  const lastMs = late.reduce((ms, { timestamps }) => Math.max(ms, timestamps.at(-1) as number), 0);
  const byKey = new Map(late.map((one) => [one.key, one]));
  const range = {
    end: (Math.min(lastMs, untilMs) + 1) / 1_000,
    wants: (from: number, to: number) => late.some((one) => hasSampleBetween(one, from * 1_000, to * 1_000)),
    selects: ({ keys }: StoredPage['schema']) => keys.some((key) => byKey.has(key)),
  };
  for (let start: number | undefined = firstMs / 1_000; start !== undefined;) {
    const { pages, nextStart }: StoredPages = await local.samples.pages(hostId, { ...range, start });
    // The earliest page of a window is applied last, so that its values stay.
    for (const page of pages.toReversed()) {
      for (const stored of decodeIntact(page, source.nowMs())) {
        const written = byKey.get(stored.key);
        if (written !== undefined) byKey.set(stored.key, withStoredValues(written, stored));
      }
      await slices.pause();
    }
    start = nextStart;
  }
  return { hostId, series: series.map((one) => byKey.get(one.key) ?? one) };
}

function hasSampleBetween({ timestamps }: SampleSeries, fromMs: number, toMs: number): boolean {
  return (timestamps[firstAfter(timestamps, fromMs - 1)] ?? Infinity) <= toMs;
}

/** A corrupt page has no first values. Queries report it. */
function decodeIntact(page: StoredPage, nowMs: number): readonly SampleSeries[] {
  try {
    return readPage(page, undefined, nowMs);
  } catch (error) {
    if (error instanceof Fault) return [];
    throw error;
  }
}

function withStoredValues(series: SampleSeries, stored: SampleSeries): SampleSeries {
  const { key, timestamps } = series;
  const values = series.values.slice();
  const stale = series.stale?.slice() ?? new Uint8Array(timestamps.length);
  for (const [storedRow, timeMs] of stored.timestamps.entries()) {
    const row = firstAfter(timestamps, timeMs) - 1;
    if (timestamps[row] !== timeMs) continue;
    values[row] = stored.values[storedRow] as number;
    stale[row] = stored.stale?.[storedRow] ?? 0;
  }
  return { key, timestamps, values, stale: stale.includes(1) ? stale : undefined };
}
