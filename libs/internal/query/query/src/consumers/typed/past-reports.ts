/**
 * The newest reports of many hosts as of a time in the past.
 *
 * 1. A few intervals before that time are read first. More is read only for hosts that were silent then.
 * 2. A host without a report is omitted. If its reports of that time may have expired, that is a gap.
 */
import type { GetLatestReply, GetLatestRequest, Host } from '@ringwatch/contracts';
import { justAfter, type Report } from '@ringwatch/metrics';
import { expiredGaps, type Expiry, type TimeRange } from '../../model/expiry.ts';
import { unpackReports } from '../../port/packed-reports.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { hostsRequestOf, latestReply, readHostPage } from './host-listings.ts';
import { checkTime } from './query-checks.ts';

/** The reports per host in a reply. An increase needs two. */
const COUNT_MAX = 2;
/** The newest report may be older than the queried time by the longer of these two. */
const LOOK_BACK_SECONDS = 600;
const LOOK_BACK_INTERVALS = 3;
/** The first read covers this many intervals more than the requested reports, because of jitter. */
const SPARE_INTERVALS = 2;

export interface PastRequest extends GetLatestRequest {
  readonly at: number;
}

interface Search {
  readonly hostId: string;
  /** The first read starts at `near`. A report before `oldest` cannot be the newest report. */
  readonly near: number;
  readonly oldest: number;
  /** Newest first. */
  readonly reports: Report[];
  expiry?: Expiry | undefined;
}

/** @throws {Fault} `invalid_argument` for an invalid time. */
export async function pastReports(request: PastRequest, context: QueryContext): Promise<GetLatestReply> {
  const { at, metrics } = request;
  checkTime(at);
  const count = Math.min(request.count || 1, COUNT_MAX);
  const { hosts, nextAfter } = await readHostPage(context, hostsRequestOf(request));
  const searches = hosts.map((host) => searchOf(host, at, count));
  const read = async (some: readonly Search[], rangeOf: (search: Search) => TimeRange): Promise<void> => {
    const byHost = new Map(some.map((search) => [search.hostId, search]));
    const ranges = some.map((search) => {
      return { ...rangeOf(search), hostId: search.hostId, partition: context.partitionOf(search.hostId) };
    });
    const last = { ranges, metrics, pick: 'last', limit: count } as const;
    for await (const { results } of context.read('reports', last, [...byHost.keys()])) {
      for (const { hostId, reports, expiry } of results) {
        const search = byHost.get(hostId) as Search;
        search.reports.push(...unpackReports(reports).toReversed());
        search.expiry = expiry;
      }
    }
  };
  await read(searches, ({ near }) => ({ start: near, end: justAfter(at) }));
  const silent = searches.filter(({ reports, near, oldest }) => reports.length < count && oldest < near);
  if (silent.length > 0) await read(silent, ({ near, oldest }) => ({ start: oldest, end: near }));
  const found = searches.flatMap(({ reports, oldest, expiry }) => {
    if (reports[0] !== undefined && reports[0].timestamp >= oldest) return reports.slice(0, count);
    if (expiry !== undefined) context.addGaps(expiredGaps(expiry, { start: oldest, end: justAfter(at) }));
    return [];
  });
  return latestReply(context, request, found, nextAfter);
}

function searchOf({ hostId, intervalMs }: Host, at: number, count: number): Search {
  const interval = intervalMs / 1_000;
  const near = Math.max(0, at - (count + SPARE_INTERVALS) * interval);
  const oldest = Math.max(0, at - Math.max(LOOK_BACK_SECONDS, LOOK_BACK_INTERVALS * interval));
  return { hostId, near, oldest, reports: [] };
}
