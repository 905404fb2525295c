/** Rebuilds the past of a host from its stored reports, and from the hourly rollups before them. */
import { Fault } from '@ringwatch/kernel';
import { causeOfGap, MetricSelection } from '@ringwatch/metrics';
import { hasOwnUp, HostPast, type HostRecord, type PastTimes, type Run } from '@ringwatch/partition';
import type { RowReader, DerivedReader } from '@ringwatch/replica';
import { HOUR_MS } from '@ringwatch/samples';

const PAGE_REPORTS = 5_000;
const ROLLUPS = { keptSeconds: 400 * 86_400, pageSeconds: 40 * 86_400 };
/** The fullest of this many hours on each side shows the interval of an hour. */
const NEIGHBOUR_HOURS = 3;
/** Such a gap may close. */
const OUTAGES: readonly unknown[] = ['unreachable', 'unavailable', 'behind'];
const ONLY_UP = new MetricSelection(['up']);

export interface PastSource {
  readonly replica: Pick<RowReader & DerivedReader, 'query' | 'hours' | 'nowMs'>;
  /** Called after each page. It throws to cancel. */
  readonly pause: () => Promise<void>;
}

/** @returns undefined if the store has nothing that the host's past lacks. @throws {Fault} in an outage. */
export async function readStoredPast(source: PastSource, host: HostRecord): Promise<PastTimes | undefined> {
  const { hostId, firstSeenMs } = host;
  const [first] = host.past.times.runs;
  if (host.past.stored === 'unknown' && first !== undefined) {
    const earlier = await readPage(source, hostId, 0, (first.firstMs - 0.5) / 1_000, 1);
    // A restore begins with old reports, and brings the rollups before them.
    const isLive = first.firstMs > firstSeenMs - HOUR_MS;
    if (earlier.reports.length === 0 && isLive) return undefined;
    if (earlier.reports.length === 0)
      return { periods: [], runs: await estimateRuns(source, hostId, first), endsMs: [] };
  }
  const past = new HostPast();
  for (let start: number | undefined = 0; start !== undefined;) {
    const page = await readPage(source, hostId, start, Infinity, PAGE_REPORTS);
    for (const { timestamp, intervalMs, labels, schema } of page.reports)
      past.addReport({ timeMs: Math.round(timestamp * 1_000), intervalMs, labels, hasUp: hasOwnUp(schema) });
    start = page.nextStart;
    await source.pause();
  }
  const { times } = past;
  const [oldest] = [times.runs[0], first]
    .filter((run) => run !== undefined)
    .sort((a, b) => a.firstMs - b.firstMs);
  const estimated = oldest === undefined ? [] : await estimateRuns(source, hostId, oldest);
  return { ...times, runs: [...estimated, ...times.runs] };
}

async function readPage(
  { replica }: PastSource,
  hostId: string,
  start: number,
  end: number,
  limit: number,
): ReturnType<RowReader['query']['range']> {
  const page = await replica.query.range(hostId, start, end, limit, ONLY_UP);
  const outage = page.missing.find((gap) => OUTAGES.includes(causeOfGap(gap)));
  if (outage !== undefined) throw new Fault('unavailable', outage.why);
  return page;
}

/** An hour has only the number of its reports. They form one run, which continues the hour before. */
async function estimateRuns({ replica, pause }: PastSource, hostId: string, oldest: Run): Promise<Run[]> {
  const counts = new Map<number, number>();
  const end = Math.ceil(oldest.firstMs / HOUR_MS) * 3_600;
  const kept = Math.floor((replica.nowMs / 1_000 - ROLLUPS.keptSeconds) / 3_600) * 3_600;
  for (let start = kept; start < end; start += ROLLUPS.pageSeconds) {
    const spans = await replica.hours.spans(
      hostId,
      start,
      Math.min(end, start + ROLLUPS.pageSeconds),
      ONLY_UP,
      end,
    );
    if (spans.some(({ hasFailed }) => hasFailed))
      throw new Fault('unavailable', 'cannot read the hourly rollups');
    for (const hour of spans.flatMap(({ hours = [] }) => hours)) counts.set(hour.start * 1_000, hour.reports);
    await pause();
  }
  const runs: Run[] = [];
  for (const [hourMs, count] of counts) {
    const intervalMs = estimateInterval(counts, hourMs, oldest.intervalMs);
    const lengthMs = Math.min(HOUR_MS - intervalMs, (count - 1) * intervalMs);
    const isContinued = (runs.at(-1)?.lastMs ?? 0) >= hourMs - 2 * intervalMs;
    const firstMs = isContinued ? hourMs : hourMs + HOUR_MS - intervalMs - lengthMs;
    const lastMs = Math.min(firstMs + lengthMs, oldest.firstMs - 1);
    // The reports of this hour may all be stored.
    const isKnown =
      hourMs + HOUR_MS > oldest.firstMs &&
      (count - 1) * intervalMs <= hourMs + HOUR_MS - oldest.firstMs &&
      !isContinued;
    if (firstMs <= lastMs && !isKnown)
      runs.push({ firstMs, lastMs, intervalMs, source: 'estimated', hasUp: oldest.hasUp });
  }
  return runs;
}

/** Prefers the known interval, unless the hours around this one agree on another. */
function estimateInterval(counts: ReadonlyMap<number, number>, hourMs: number, knownMs: number): number {
  const near = Array.from(
    { length: 2 * NEIGHBOUR_HOURS + 1 },
    (_, i) => counts.get(hourMs + (i - NEIGHBOUR_HOURS) * HOUR_MS) ?? 0,
  );
  const [fullest = 0, second = 0] = near.sort((a, b) => b - a);
  const intervalMs = Math.max(1, Math.round(HOUR_MS / fullest));
  const isSteady = second >= 0.95 * fullest && Math.abs(intervalMs - knownMs) > 0.1 * knownMs;
  return Math.min(HOUR_MS, isSteady ? intervalMs : knownMs);
}
