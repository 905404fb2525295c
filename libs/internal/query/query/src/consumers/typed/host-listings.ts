/** The queries that the host tables answer: host lists, one host, and the latest reports. */
import type {
  GetHostRequest,
  GetLatestReply,
  GetLatestRequest,
  Host,
  ListHostsReply,
  ListHostsRequest,
} from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { toWire, type Report } from '@ringwatch/metrics';
import { compareHostIds } from '../../model/scan-order.ts';
import type { HostsRequest } from '../../port/host-batch.ts';
import { unpackReports } from '../../port/packed-reports.ts';
import { checkReachable } from '../../port/unreachable.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { withImportWarning } from './import-warnings.ts';
import {
  checkMetrics,
  checkQueriedHost,
  hostNotFound,
  HOSTS_MAX,
  pageSize,
  scopeOf,
} from './query-checks.ts';
import { completenessOf, firstPage, keysOf, warningsOf } from './replies.ts';

export interface HostPage {
  readonly hosts: readonly Host[];
  /** The latest reports of `hosts`, if they were requested. */
  readonly latest: readonly Report[];
  /** Empty on the last page. */
  readonly nextAfter: string;
  readonly total: number;
}

export async function listHosts(request: ListHostsRequest, context: QueryContext): Promise<ListHostsReply> {
  const { after, limit, labels, status, source, kind, retired, onlyHosts } = request;
  const onlyListed = request.includeUnlisted !== true;
  const filter = { labels, status, source, kind, retired, onlyListed, scope: scopeOf(onlyHosts) };
  const read = { after, limit, ...filter, needsTotal: true };
  const { hosts, nextAfter, total } = await readHostPage(context, read);
  return {
    hosts,
    nextAfter,
    total,
    completeness: completenessOf(context),
    narrowed: onlyHosts !== undefined,
  };
}

/** @throws {Fault} `not_found`; `unavailable` if the broker may be behind, which a `Host` cannot state. */
export async function getHost({ hostId }: GetHostRequest, context: QueryContext): Promise<Host> {
  await checkQueriedHost(hostId, context);
  const { hosts } = await readHostPage(context, {
    hostIds: [hostId],
    omitsDerived: true,
    after: '',
    limit: 1,
  });
  checkReachable(context.gaps);
  // A gap in the history affects only hosts that are not known yet.
  const gap = context.gaps.find(({ what }) => what === 'recent' || hosts.length === 0);
  if (gap !== undefined) throw new Fault('unavailable', gap.why, { reason: 'behind' });
  if (hosts[0] === undefined) throw hostNotFound(hostId);
  return hosts[0];
}

export async function latestReports(
  request: GetLatestRequest,
  context: QueryContext,
): Promise<GetLatestReply> {
  const onlyListed = request.hostIds.length === 0 && request.includeUnlisted !== true;
  const page = await readHostPage(context, {
    ...hostsRequestOf(request),
    onlyListed,
    latest: request.metrics,
  });
  return withImportWarning(latestReply(context, request, page.latest, page.nextAfter), page.hosts);
}

export function hostsRequestOf({
  hostIds,
  after,
  limit,
  metrics,
  onlyHosts,
}: GetLatestRequest): HostsRequest {
  checkMetrics(metrics);
  return { hostIds: hostIds.length === 0 ? undefined : hostIds, after, limit, scope: scopeOf(onlyHosts) };
}

/** Reads one page of hosts in the byte order of their ids. A limit of 0 requests the largest page. */
export async function readHostPage(context: QueryContext, request: HostsRequest): Promise<HostPage> {
  const limit = pageSize(request.limit, HOSTS_MAX);
  const found: Host[] = [];
  const latest = new Map<string, Report>();
  let total = 0;
  // One host more than the page shows whether another page follows.
  for await (const batch of context.read('hosts', { ...request, limit: limit + 1 }, request.hostIds)) {
    found.push(...batch.hosts);
    for (const report of unpackReports(batch.latest)) latest.set(report.hostId, report);
    total += batch.total;
  }
  const hosts = found.toSorted((a, b) => compareHostIds(a.hostId, b.hostId)).slice(0, limit);
  const nextAfter = found.length > limit ? (hosts.at(-1)?.hostId ?? '') : '';
  return { hosts, latest: hosts.flatMap(({ hostId }) => latest.get(hostId) ?? []), nextAfter, total };
}

/**
 * Builds a reply from the reports that fit into one message. The reports of a host stay together, unless they
 * alone exceed a message.
 */
export function latestReply(
  context: QueryContext,
  { metrics, onlyHosts }: GetLatestRequest,
  reports: readonly Report[],
  nextAfter: string,
): GetLatestReply {
  const fitting = firstPage(reports);
  const whole = fitting.filter(({ hostId }) => hostId !== reports[fitting.length]?.hostId);
  const page = whole.length > 0 ? whole : fitting;
  return {
    ...toWire(page),
    nextAfter: page.length < reports.length ? (page.at(-1)?.hostId ?? '') : nextAfter,
    completeness: completenessOf(context),
    narrowed: onlyHosts !== undefined,
    warnings: warningsOf(metrics, keysOf(reports)),
  };
}
