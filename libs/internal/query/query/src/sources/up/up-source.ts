/** The source of the computed `up` of the hosts that send reports. */
import { compileMatcher, METRIC_NAME, type Labels, type Matcher } from '@ringwatch/promql';
import { firstAbove } from '@ringwatch/promql/internal';
import { nameMatcher } from '../../model/alias-selector.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { UP, upReachMs } from '../../model/up.ts';
import {
  alignValues,
  createBatch,
  roundToMs,
  seriesInSeconds,
  type Batch,
  type BatchHost,
} from '../batch.ts';
import type { BatchStream, DerivedSource, SeriesRequest, SourceRead } from '../source.ts';
import { upSeries, type UpReport } from './up-series.ts';

/** `up` reads this far before its range at first, which finds the previous report of most hosts. */
const MARGIN_MS = 180_000;
/** It then searches this far back for the remaining hosts, and last through their whole reach. */
const SEARCHES_MS = [3_600_000, 6 * 3_600_000];
const REPORT_BYTES = 64;
const BATCH_SAMPLES = 1_000;

interface UpHost extends Required<Pick<BatchHost, 'hostId' | 'latest'>> {
  readonly labels: Labels;
  readonly reports: UpReport[];
}

/** By the matchers of a cached expression: the selector of `up`, or null if they cannot match it. */
const upMatchers = new WeakMap<readonly Matcher[], readonly Matcher[] | null>();

/** It lists nothing, because the stored sources list `up` for each host that has reports. */
export const UP_SOURCE: DerivedSource = {
  // `up` depends on the host's current interval, and on reports long before the lookback.
  reachOf: (_, matchers) =>
    narrowToUp(matchers) === null ? undefined : 'the expression selects the computed series up',
  select: (read) => ({ streams: [selectUp(read)], remaining: [] }),
};

function narrowToUp(matchers: readonly Matcher[]): readonly Matcher[] | null {
  const known = upMatchers.get(matchers);
  if (known !== undefined) return known;
  const mayMatch = matchers.every((matcher) => matcher.name !== METRIC_NAME || compileMatcher(matcher)(UP));
  const narrowed = mayMatch ? [...matchers, nameMatcher(UP)] : null;
  upMatchers.set(matchers, narrowed);
  return narrowed;
}

async function* selectUp(read: SourceRead<SeriesRequest>): BatchStream {
  const { context, request } = read;
  let batches: Batch[] = [];
  let samples = 0;
  for await (const host of hostsWithPreviousReport(read)) {
    const series = upSeries(host.labels, host.reports, request.startMs, request.endMs, context.nowMs());
    context.countSamples(Math.max(0, series.values.length - host.reports.length));
    batches.push(createBatch({ host, origin: 'reported', unit: 'ms' }, [{ key: UP, ...series }]));
    samples += 1 + series.values.length;
    if (samples < BATCH_SAMPLES) continue;
    yield batches;
    batches = [];
    samples = 0;
  }
  if (batches.length > 0) yield batches;
}

/** Yields each host with its reports in the range, and with its last report before the range. */
async function* hostsWithPreviousReport(read: SourceRead<SeriesRequest>): AsyncGenerator<UpHost> {
  const { context, request } = read;
  const { firstInstantMs = request.startMs } = request;
  const startMs = request.startMs - MARGIN_MS;
  const whole: SeriesRequest = {
    matchers: narrowToUp(request.matchers) as readonly Matcher[],
    scope: request.scope,
    hostIds: request.hostIds,
    startMs,
    endMs: request.endMs,
    firstInstantMs,
    origin: 'reported',
    reportTimes: 'up',
    reportedUp: 'only',
  };
  /** The hosts whose last report before the range is not known yet. */
  const open = new Map<string, UpHost>();
  let heldReports = 0;
  let reachMs = 0;
  for await (const host of readHosts(read, whole)) {
    const { reports } = host;
    const { newest, intervalMs, latestUp } = host.latest;
    if (newest * 1_000 + upReachMs(intervalMs) < request.startMs) continue;
    // The replicated state has the last report of a silent host, so its `up` depends on no store.
    if (newestMsOf(host) < startMs && latestUp !== undefined)
      reports.push({ timeMs: newestMsOf(host), intervalMs, reported: latestUp });
    if ((reports[0]?.timeMs ?? Infinity) <= firstInstantMs) {
      yield host;
      continue;
    }
    open.set(host.hostId, host);
    reachMs = Math.max(reachMs, upReachMs(intervalMs));
    heldReports += reports.length;
    context.checkMemory(heldReports * REPORT_BYTES);
  }
  let endMs = startMs - 1;
  for (const backMs of [...SEARCHES_MS, reachMs]) {
    const span = { startMs: startMs - backMs, endMs };
    const hostIds = [...open.values()]
      .filter((host) => newestMsOf(host) >= span.startMs)
      .map((host) => host.hostId);
    endMs = span.startMs - 1;
    if (hostIds.length === 0) continue;
    for await (const earlier of readHosts(read, { ...whole, ...span, hostIds, firstInstantMs: span.endMs })) {
      const host = open.get(earlier.hostId);
      if (host === undefined || earlier.reports.length === 0) continue;
      open.delete(host.hostId);
      yield { ...host, reports: [...earlier.reports, ...host.reports] };
    }
  }
  for (const host of open.values()) yield withEarlyArrival(host);
}

/** A host that has reported only from the future is down after the arrival of its last report. */
function withEarlyArrival(host: UpHost): UpHost {
  const { arrivedMs = Infinity, intervalMs, latestUp = Number.NaN } = host.latest;
  if (host.reports.length > 0 || arrivedMs === Infinity || !Number.isNaN(latestUp)) return host;
  return { ...host, reports: [{ timeMs: arrivedMs, intervalMs, reported: Number.NaN }] };
}

/** Of a host's reports up to `firstInstantMs`, only the newest is returned. */
async function* readHosts(read: SourceRead<SeriesRequest>, request: SeriesRequest): AsyncGenerator<UpHost> {
  /** A batch with the times of a host's reports. Its reported `up` may be in the next batch. */
  let open: Batch | undefined;
  for await (const batches of read.selectWrapped(request)) {
    for (const batch of batches) {
      if (open?.host.hostId === batch.host.hostId) {
        open = createBatch({ ...open, unit: 's' }, [open, batch].flatMap(seriesInSeconds));
        continue;
      }
      if (open !== undefined) yield toUpHost(open, request);
      open = batch;
    }
  }
  if (open !== undefined) yield toUpHost(open, request);
}

function toUpHost({ host, series, unit }: Batch, { firstInstantMs = 0 }: SeriesRequest): UpHost {
  const { labels, timestamps, values: intervals } = series[0] as KeyedSeries;
  const latest = host.latest as NonNullable<BatchHost['latest']>;
  const ups = alignValues(series[1], timestamps);
  const timesMs = unit === 'ms' ? timestamps : roundToMs(timestamps);
  const reports: UpReport[] = [];
  for (let row = Math.max(0, firstAbove(timesMs, firstInstantMs) - 1); row < timesMs.length; row++) {
    const reported = ups[row] as number;
    reports.push({
      timeMs: timesMs[row] as number,
      intervalMs: intervals[row] || latest.intervalMs,
      reported: Number.isFinite(reported) ? reported : Number.NaN,
    });
  }
  return { hostId: host.hostId, latest, labels, reports };
}

function newestMsOf({ latest }: UpHost): number {
  return Math.round(latest.newest * 1_000);
}
