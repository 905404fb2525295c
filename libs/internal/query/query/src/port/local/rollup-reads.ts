/** The read `rollups`: each host's hourly rollups wherever they are usable, and the ranges to scan. */
import { MetricSelection, type SummarisedHour } from '@ringwatch/metrics';
import type { HostRecord } from '@ringwatch/partition';
import { HistoryCheck, type HourSpan, type Missing, type ReplicaReader } from '@ringwatch/replica';
import { expiredUntil, rollupsSince, type TimeRange } from '../../model/expiry.ts';
import { DAY_SECONDS, HOUR_SECONDS, ROLLUP_SECONDS } from '../../model/hours.ts';
import type { HoursPiece, Piece, SummaryBatch, SummaryRequest } from '../summary-batch.ts';
import { hostsOf, selectedWidth } from './host-reads.ts';
import type { LocalRead } from './local-read.ts';
import { mapReads } from './report-reads.ts';

const HOSTS_PER_BATCH = 32;
/** The statistics that one store read decodes, as series times days. This bounds its time slice. */
const SERIES_DAYS_MAX = 400;
const DAYS_MAX = 32;

export async function* readRollups(request: SummaryRequest, read: LocalRead): AsyncGenerator<SummaryBatch> {
  const select = new MetricSelection(request.metrics);
  const until = expiredUntil(request.expiry);
  yield { pieces: [], uncovered: [], gaps: read.gaps, stalenessMs: 0 };
  for (const replica of read.replicas) {
    const all = hostsOf(replica, request.hostIds).filter(
      ({ firstSeenMs }) =>
        request.onlyRestored !== true || firstSeenMs / 1_000 >= request.start + HOUR_SECONDS,
    );
    // A copy of history may close a gap during the read, and a failure may open one.
    const checks = createExpiryChecks(replica, all, request);
    yield* await finishChecks(checks, request, false);
    for (let from = 0; from < all.length; from += HOSTS_PER_BATCH) {
      const hosts = all.slice(from, from + HOSTS_PER_BATCH);
      const width = Math.max(...hosts.map((host) => selectedWidth(host, select)));

      for (const { start, end } of pagesOf(request, width, replica.nowMs / 1_000)) {
        const readHost = async (host: HostRecord): Promise<HostPieces> => {
          if (request.onlyRestored === true)
            return readRestored(replica, host, { start, end }, select, request);
          const { hostId } = host;
          const spans = await replica.hours.spans(hostId, start, end, select, until);
          return piecesOf(hostId, spans, guaranteedHours(replica, hostId, request), request);
        };
        const found = await mapReads(hosts, replica.targets.isShared, readHost, read);
        const pieces = found.flatMap((host) => host.pieces);
        const gaps = found.flatMap((host) => host.gaps ?? []);
        yield { pieces, uncovered: found.flatMap((host) => host.uncovered), gaps, stalenessMs: 0 };
      }
    }
    const passed = checks.filter(({ gaps }) => gaps.length === 0);
    yield* await finishChecks(passed, request, true);
  }
}

/**
 * An expired hour without a rollup counts as empty, and no scan follows that would notice a loss of its
 * store. So this read checks the stores of such hours itself.
 */
function createExpiryChecks(
  { targets, state }: ReplicaReader,
  hosts: readonly HostRecord[],
  { start, expiry, onlyRestored }: SummaryRequest,
): HistoryCheck[] {
  if (onlyRestored === true || start >= expiry[0].end) return [];
  const histories = hosts.flatMap(({ hostId }) => targets.soleHistoryOf(hostId) ?? []);
  const byTarget = new Map(histories.map((history) => [history.target, history]));
  return Array.from(byTarget.values(), (history) => new HistoryCheck(history, state));
}

/** Returns a batch with the gaps of the checks, if they have any. */
async function finishChecks(
  checks: readonly HistoryCheck[],
  { start, end }: TimeRange,
  isFresh: boolean,
): Promise<SummaryBatch[]> {
  const gaps: Missing[] = [];
  for (const check of checks) {
    await check.finish(start, end, isFresh).catch((error: unknown) => check.fail(start, end, error));
    gaps.push(...check.gaps);
  }
  return gaps.length === 0 ? [] : [{ pieces: [], uncovered: [], gaps, stalenessMs: 0 }];
}

type HostPieces = Pick<SummaryBatch, 'pieces' | 'uncovered'> & Partial<Pick<SummaryBatch, 'gaps'>>;

const NO_PIECES: HostPieces = { pieces: [], uncovered: [] };

/** The rollups of one page that precede both the host's creation and its first report in the request. */
async function readRestored(
  replica: ReplicaReader,
  { hostId, firstSeenMs }: HostRecord,
  page: TimeRange,
  select: MetricSelection,
  request: SummaryRequest,
): Promise<HostPieces> {
  const end = Math.min(page.end, firstSeenMs / 1_000);
  const spans = await replica.hours.spans(hostId, page.start, end, select);
  const all = spans.flatMap((span) => span.hours ?? []).filter(({ schema }) => schema.keys.length > 0);
  if (all.length === 0) return NO_PIECES;
  const { reports, missing } = await replica.query.range(hostId, request.start, end, 1);
  // A report that cannot be read now may still be in a summary, and would count twice.
  if (missing.length > 0) return { ...NO_PIECES, gaps: missing };
  const until = Math.floor((reports[0]?.timestamp ?? end) / HOUR_SECONDS) * HOUR_SECONDS;
  const hours = all.filter(({ start }) => start < until).map(toRow);
  if (hours.length === 0) return NO_PIECES;
  return {
    pieces: [{ kind: 'hours', hostId, start: page.start, end: until, hours, isRestored: true }],
    uncovered: [],
  };
}

function toRow({ start, reports, schema, stats }: SummarisedHour): HoursPiece['hours'][number] {
  return { start, reports, keys: schema.keys, stats };
}

/** Splits a range at day boundaries. The times that cannot have rollups join the first and the last page. */
export function* pagesOf(range: TimeRange, series: number, now: number): Generator<TimeRange> {
  const days = Math.min(Math.ceil(SERIES_DAYS_MAX / series), DAYS_MAX);
  for (let { start } = range; start < range.end;) {
    const next = (Math.floor(Math.max(start, now - ROLLUP_SECONDS) / DAY_SECONDS) + days) * DAY_SECONDS;
    const end = next > now ? range.end : Math.min(next, range.end);
    yield { start, end };
    start = end;
  }
}

/**
 * The whole hours that were summarised before their reports expired. In this range, an hour without a rollup
 * had no reports that have expired since.
 */
export function guaranteedHours(
  replica: ReplicaReader,
  hostId: string,
  request: Pick<SummaryRequest, 'start' | 'end' | 'expiry'>,
): TimeRange {
  const windowSeconds = replica.targets.soleHistoryOf(hostId)?.target.summaries?.windowSeconds ?? Number.NaN;
  const isGuaranteed =
    HOUR_SECONDS % windowSeconds === 0 &&
    request.expiry.every(({ retentionMs }) => retentionMs > 2 * windowSeconds * 1_000);
  if (!isGuaranteed) return NO_HOURS;
  const now = replica.nowMs / 1_000;
  // The rollup of the last hour may still be due.
  const end = Math.floor(Math.min(request.end, now - HOUR_SECONDS) / HOUR_SECONDS) * HOUR_SECONDS;
  const since = rollupsSince(request.expiry, replica.nowMs);
  const start = Math.ceil(Math.max(request.start, since) / HOUR_SECONDS) * HOUR_SECONDS;
  return start < end ? { start, end } : NO_HOURS;
}

const NO_HOURS: TimeRange = { start: 0, end: 0 };

/** The parts of a span without rollups in which reports may have expired unsummarised. */
export function uncoveredParts(
  { start, end, hasFailed }: TimeRange & { readonly hasFailed?: boolean | undefined },
  guaranteed: TimeRange,
): TimeRange[] {
  const covered = hasFailed === true ? NO_HOURS : guaranteed;
  return [
    { start, end: Math.min(end, covered.start) },
    { start: Math.max(start, covered.end), end },
  ].filter((edge) => edge.start < edge.end);
}

function piecesOf(
  hostId: string,
  spans: readonly HourSpan[],
  guaranteed: TimeRange,
  { expiry }: SummaryRequest,
): HostPieces {
  const pieces: Piece[] = [];
  const uncovered: TimeRange[] = [];
  for (const { start, end, hours, hasFailed } of spans) {
    if (hours !== undefined) {
      pieces.push({ kind: 'hours', hostId, start, end, hours: hours.map(toRow) });
      continue;
    }
    const edges = uncoveredParts({ start, end, hasFailed }, guaranteed);
    uncovered.push(...edges);
    if (edges.length > 0 || end > expiry[0].end) pieces.push({ kind: 'raw', start, end, hostIds: [hostId] });
  }
  return { pieces, uncovered };
}
