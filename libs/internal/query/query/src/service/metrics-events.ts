/**
 * The stream of the rpc `MonitorService.StreamMetrics`: the pages of `GetMetrics`, host by host.
 *
 * A page is read only when the consumer requests the next event, and no store cursor or query slot is held
 * between pages. The stream is therefore not a snapshot, and its memory does not depend on its length.
 */
import { HostScope } from '@ringwatch/access';
import {
  HostStatus,
  type GetMetricsReply,
  type Range,
  type StreamMetricsEvent,
  type StreamMetricsRequest,
} from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { justAfter, toWire, unpackResponse, type Report } from '@ringwatch/metrics';
import {
  checkMetrics,
  checkRange,
  checkTime,
  HOSTS_MAX,
  invalid,
  scopeOf,
} from '../consumers/typed/query-checks.ts';
import { compareHostIds } from '../model/scan-order.ts';
import { PARTITION_UNREACHABLE } from '../port/unreachable.ts';
import type { Monitor } from './monitor.ts';
import { StreamStatus } from './stream-status.ts';

/** The target size of the reports in one event. */
export const EVENT_BYTES = 256 * 1024;
/** An estimate of the bytes of a report besides its values. */
const REPORT_OVERHEAD_BYTES = 128;
/** The width of a host's reports is unknown before its first page, so that page is short. */
const FIRST_PAGE_REPORTS = 64;
const PAGE_REPORTS_MAX = 1_000;

interface Stream {
  readonly monitor: Pick<Monitor, 'getMetrics' | 'listHosts'>;
  readonly request: StreamMetricsRequest;
  readonly range: Range;
  readonly status: StreamStatus;
  readonly signal: AbortSignal;
}

/** @throws {Fault} `invalid_argument` for a malformed request, and the faults of `GetMetrics`. */
export async function* metricsEvents(
  monitor: Stream['monitor'],
  request: StreamMetricsRequest,
  signal: AbortSignal,
): AsyncGenerator<StreamMetricsEvent> {
  const range = checkRequest(request);
  const status = new StreamStatus();
  const stream = { monitor, request, range, status, signal };
  for await (const hostId of selectHosts(stream))
    for await (const page of readPages(stream, hostId))
      for (const reports of splitPage(page))
        yield { ...toWire(reports), ...status.fields(false), end: false };
  yield { schemas: [], reports: [], ...status.fields(request.after === undefined), end: true };
}

function checkRequest({ hostIds, range, metrics, steps, after }: StreamMetricsRequest): Range {
  checkRange(range);
  checkMetrics(metrics);
  if (after?.timestamp !== undefined) checkTime(after.timestamp);
  if (steps !== undefined && !(steps.seconds >= 1 && Number.isFinite(steps.seconds)))
    throw invalid('step_invalid', `the step is ${steps.seconds} s; use a finite step of at least 1 s`);
  if (hostIds.length <= HOSTS_MAX) return range;
  const detail = `the stream names ${hostIds.length} hosts (limit ${HOSTS_MAX}); select them by label`;
  throw invalid('too_many_hosts', detail);
}

/** Yields the selected hosts in id order, starting with the host at which the stream resumes. */
async function* selectHosts({ monitor, request, status, signal }: Stream): AsyncGenerator<string> {
  const { hostIds, labels, onlyHosts, after, client } = request;
  const scope = new HostScope(scopeOf(onlyHosts) ?? ['*']);
  const named = new Set(hostIds);
  const isWanted = (hostId: string): boolean => {
    const order = after === undefined ? 1 : compareHostIds(hostId, after.hostId);
    if (order < 0 || (order === 0 && after?.timestamp === undefined)) return false;
    return scope.has(hostId) && (named.size === 0 || named.has(hostId));
  };
  if (named.size > 0 && Object.keys(labels).length === 0)
    return yield* [...named].filter(isWanted).sort(compareHostIds);
  const filter = { labels, onlyHosts, status: HostStatus.UNSPECIFIED, includeUnlisted: true, limit: 0 };
  // A listing excludes its start, so it begins at a prefix of the resumed host, which must still match.
  let start = Array.from(after?.hostId ?? '')
    .slice(0, -1)
    .join('');
  do {
    const { hosts, nextAfter, completeness } = await monitor.listHosts(
      { ...filter, after: start, client },
      signal,
    );
    status.addCompleteness(completeness);
    yield* hosts.map(({ hostId }) => hostId).filter(isWanted);
    start = nextAfter;
  } while (start !== '');
}

async function* readPages(stream: Stream, hostId: string): AsyncGenerator<readonly Report[]> {
  const { monitor, request, range, status, signal } = stream;
  const { metrics, steps, client } = request;
  // A page of steps is expensive to start, so it is as long as a message allows.
  let limit = steps === undefined ? FIRST_PAGE_REPORTS : 0;
  for (let start = startOf(stream, hostId); start < range.end;) {
    const when = { $case: 'range', value: { start, end: range.end } } as const;
    // A range from 0 requests whatever is still stored. On later pages, `packed` keeps that meaning.
    const packed = steps === undefined && range.start === 0 && start > 0;
    let reply: GetMetricsReply;
    try {
      reply = await monitor.getMetrics({ hostId, when, metrics, limit, steps, packed, client }, signal);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      if (error.reason === PARTITION_UNREACHABLE)
        return status.addGap({ what: 'recent', why: error.detail, cause: 'unreachable' });
      if (error.reason !== 'host_not_found') throw error;
      return status.addUnknownHost(hostId);
    }
    status.addPage(reply);
    const reports = unpackResponse(hostId, reply);
    const widest = reports.reduce((bytes, report) => Math.max(bytes, bytesOf(report)), 1);
    if (steps === undefined)
      limit = Math.max(1, Math.min(PAGE_REPORTS_MAX, Math.floor(EVENT_BYTES / widest)));
    start = reply.nextStart ?? Infinity;
    yield reports;
  }
}

function startOf({ request: { after, steps }, range }: Stream, hostId: string): number {
  if (after?.hostId !== hostId || after.timestamp === undefined) return range.start;
  if (steps === undefined) return Math.max(range.start, justAfter(after.timestamp));
  // The quotient of a step's start may be rounded to just below the step's number.
  const step = Math.floor(after.timestamp / steps.seconds) + 1;
  const next = step * steps.seconds > after.timestamp ? step : step + 1;
  return Math.max(range.start, next * steps.seconds);
}

function* splitPage(page: readonly Report[]): Generator<readonly Report[]> {
  let [from, bytes] = [0, 0];
  for (const [at, report] of page.entries()) {
    if (at > from && bytes + bytesOf(report) > EVENT_BYTES) {
      yield page.slice(from, at);
      [from, bytes] = [at, 0];
    }
    bytes += bytesOf(report);
  }
  if (from < page.length) yield page.slice(from);
}

function bytesOf({ values }: Report): number {
  return REPORT_OVERHEAD_BYTES + values.length;
}
