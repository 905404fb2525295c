/** Selects the computed `up` of the hosts that send reports. */
import { METRIC_NAME, type Labels, type SelectRequest, type Series } from '@ringwatch/promql';
import { seriesLabels, targetLabels } from '../../model/host-labels.ts';
import { SeriesFilter } from '../../model/series-filter.ts';
import { UP, UP_KEY, upReachMs, upSeries, type UpReport } from '../../model/up-series.ts';
import { scanRangeOf, type ScannedHost } from '../../port/scan-batch.ts';
import { HeadCursor } from '../head/head-cursor.ts';
import { UNREPORTED_UP } from '../head/host-origin.ts';
import { ReadPlan, type PlanRequest } from '../head/read-plan.ts';
import type { Selection } from '../head/selections.ts';
import type { QueryContext } from '../query-context.ts';
import type { HostColumns } from '../windows/host-decoder.ts';
import { RegexMatchers } from '../windows/regex-matchers.ts';
import { scanMatchersOf } from '../windows/scan-matchers.ts';
import { scanColumns } from '../windows/scan-tables.ts';

/** `up` reads this far before its range at first, which finds the previous report of most hosts. */
const MARGIN_MS = 180_000;
/** It then searches this far back for the remaining hosts, and last through their whole reach. */
const SEARCHES_MS = [3_600_000, 6 * 3_600_000];
const REPORT_BYTES = 64;
const HOST_WORK = 100;
const REPORT_WORK = 10;
const BATCH_SAMPLES = 1_000;

interface UpHost extends Pick<ScannedHost, 'hostId' | 'newest' | 'intervalMs' | 'latestUp'> {
  readonly labels: Labels;
  readonly reports: UpReport[];
}

type UpRequest = SelectRequest & Pick<PlanRequest, 'scope' | 'hostIds'>;

export async function* selectUp(context: QueryContext, request: UpRequest): AsyncGenerator<Series[]> {
  let batch: Series[] = [];
  let samples = 0;
  for await (const { labels, reports } of hostsWithPreviousReport(context, request)) {
    const series = upSeries(labels, reports, request.startMs, request.endMs);
    context.countSamples(Math.max(0, series.values.length - reports.length));
    batch.push(series);
    samples += 1 + series.values.length;
    if (samples < BATCH_SAMPLES) continue;
    yield batch;
    batch = [];
    samples = 0;
  }
  if (batch.length > 0) yield batch;
}

/** Yields each host with its reports in the range, and with its last report before the range. */
async function* hostsWithPreviousReport(context: QueryContext, request: UpRequest): AsyncGenerator<UpHost> {
  const { firstInstantMs = request.startMs } = request;
  const matchers = [...request.matchers, { name: METRIC_NAME, type: '=', value: UP } as const];
  const startMs = request.startMs - MARGIN_MS;
  const whole = { ...request, matchers, startMs, sources: 'reports', needs: 'up' } as const;
  /** The hosts whose last report before the range is not known yet. */
  const open = new Map<string, UpHost>();
  let heldReports = 0;
  let reachMs = 0;
  for await (const host of readHosts(context, whole, firstInstantMs)) {
    const { intervalMs, latestUp, reports } = host;
    if (host.newest * 1_000 + upReachMs(intervalMs) < request.startMs) continue;
    context.countSeries(1);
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
    for await (const earlier of readHosts(context, { ...whole, ...span, hostIds }, span.endMs)) {
      const host = open.get(earlier.hostId);
      if (host === undefined || earlier.reports.length === 0) continue;
      open.delete(host.hostId);
      yield { ...host, reports: [...earlier.reports, ...host.reports] };
    }
  }
  yield* open.values();
}

/** @param instantMs only the newest of a host's reports up to this time is returned. */
async function* readHosts(
  context: QueryContext,
  request: PlanRequest,
  instantMs: number,
): AsyncGenerator<UpHost> {
  const plan = await ReadPlan.of(context, request);
  const cursor = new HeadCursor(context, plan, instantMs);
  if (plan.targets.length > 0) {
    const regexes = new RegexMatchers(context, request.matchers);
    const filter = new SeriesFilter(regexes.plain);
    const scan = {
      ...scanRangeOf(request),
      matchers: await scanMatchersOf(context, plan, regexes),
      scope: request.scope,
      content: 'reports',
      sortsHosts: true,
      selectorOf: () => (key: string) => (key === UP ? true : undefined),
    } as const;
    for await (const columns of plan.scan((target) => scanColumns(context, { ...scan, ...target }))) {
      const { host } = columns;
      yield* headHosts(context, plan, cursor, host.hostId);
      const labels = seriesLabels(targetLabels(host.hostId, host.labels), UP_KEY);
      const isMatch = filter.matches(labels) && (await regexes.matches(labels));
      if (isMatch) yield { ...host, labels, reports: scannedReports(columns, instantMs) };
    }
  }
  yield* headHosts(context, plan, cursor);
}

async function* headHosts(
  context: QueryContext,
  plan: ReadPlan,
  cursor: HeadCursor,
  beforeHostId?: string,
): AsyncGenerator<UpHost> {
  for (let match = cursor.next(beforeHostId); match !== undefined; match = cursor.next(beforeHostId)) {
    if (!match.matchesUp) continue;
    const { hostId, latest, upId, intervalId } = match.origin;
    const { newest, intervalMs, latestUp } = latest;
    const ups = cursor.read(upId);
    const intervals = cursor.read(intervalId)?.values;
    const reports: UpReport[] = [];
    ups?.timestamps.forEach((timeMs, row) => {
      reports.push({
        timeMs,
        intervalMs: intervals?.[row] || intervalMs,
        reported: ups.values[row] === UNREPORTED_UP ? Number.NaN : (ups.values[row] as number),
      });
    });
    context.countSamples(reports.length);
    const labels = (plan.selection as Selection).upLabelsOf(match);
    yield { hostId, newest, intervalMs, latestUp, labels, reports };
    const pause = context.checkpoint(HOST_WORK + reports.length * REPORT_WORK);
    if (pause !== undefined) await pause;
  }
}

function scannedReports(
  { host, times, intervals, columns }: HostColumns<true>,
  instantMs: number,
): UpReport[] {
  const [reported] = columns;
  const first = Math.max(
    0,
    times.findLastIndex((time) => Math.round(time * 1_000) <= instantMs),
  );
  return Array.from(times.subarray(first), (time, i) => ({
    timeMs: Math.round(time * 1_000),
    intervalMs: intervals?.[first + i] || host.intervalMs,
    reported: reported?.values[first + i] ?? Number.NaN,
  }));
}

function newestMsOf({ newest }: UpHost): number {
  return Math.round(newest * 1_000);
}
