/** The reads `hosts` and `cohorts`, which use the host tables only. They omit system hosts. */
import { HostScope } from '@ringwatch/access';
import { HostKind, HostSource, HostStatus as WireStatus, type Host } from '@ringwatch/contracts';
import { isSystemHost } from '@ringwatch/kernel';
import { MetricSelection, type Labels } from '@ringwatch/metrics';
import {
  intervalOf,
  kindOf,
  latestOf,
  statusOf,
  wasNeverOnline,
  type HostRecord,
} from '@ringwatch/partition';
import type { ReplicaView } from '@ringwatch/replica';
import { isPseudoHost } from '@ringwatch/samples';
import { hasLabels } from '../../model/past.ts';
import { compareHostIds } from '../../model/scan-order.ts';
import {
  CohortSet,
  type CohortsBatch,
  type CohortsRequest,
  type HostFilter,
  type HostsBatch,
  type HostsRequest,
  type SampleSpan,
} from '../host-batch.ts';
import { packReports } from '../packed-reports.ts';
import type { LocalRead } from './local-read.ts';

const WIRE_STATUS = {
  online: WireStatus.ONLINE,
  late: WireStatus.LATE,
  offline: WireStatus.OFFLINE,
} as const;
const WIRE_KIND = { machine: HostKind.MACHINE, other: HostKind.OTHER } as const;
const HOSTS_PER_STEP = 256;

export async function* readHosts(request: HostsRequest, read: LocalRead): AsyncGenerator<HostsBatch> {
  const { after, limit, hostIds } = request;
  const page: { readonly host: HostRecord; readonly replica: ReplicaView }[] = [];
  let total = 0;
  for (const replica of read.replicas) {
    await read.pause();
    const matches = matcherOf(request, replica);
    const last = page[limit - 1]?.host.hostId;
    const candidates =
      hostIds === undefined
        ? replica.state.hosts.after(after)
        : hostsOf(replica, hostIds)
            .filter(({ hostId }) => compareHostIds(hostId, after) > 0)
            .sort((a, b) => compareHostIds(a.hostId, b.hostId));
    // This loop must not pause: the table's order changes when a host is added.
    let room = limit;
    for (const host of candidates) {
      if (room === 0 || (last !== undefined && compareHostIds(host.hostId, last) > 0)) break;
      if (!matches(host)) continue;
      page.push({ host, replica });
      room--;
    }
    page.sort((a, b) => compareHostIds(a.host.hostId, b.host.hostId)).splice(limit);
    if (request.needsTotal === true) total += (await matchingHosts(request, replica, read)).length;
  }
  const select = request.latest && new MetricSelection(request.latest);
  const latest = select && page.flatMap(({ host }) => latestOf(host) ?? []).map((one) => select.apply(one));
  const hosts = page.map(({ host, replica }) => toWireHost(host, replica.nowMs));
  const neverOnline = request.needsNeverOnline === true && { neverOnline: listNeverOnline(request, read) };
  yield { hosts, total, latest: packReports(latest ?? []), ...neverOnline, gaps: read.gaps, stalenessMs: 0 };
}

function listNeverOnline({ hostIds = [] }: HostsRequest, { replicas }: LocalRead): string[] {
  const hosts = replicas.flatMap((replica) => hostsOf(replica, hostIds));
  return hosts.filter(wasNeverOnline).map(({ hostId }) => hostId);
}

export async function* readCohorts(request: CohortsRequest, read: LocalRead): AsyncGenerator<CohortsBatch> {
  const select = new MetricSelection(request.metrics);
  const cohorts = new CohortSet();
  const hostLabels: [string, Labels][] = [];
  const sampleSpans: SampleSpan[] = [];
  let hasSamples = false;
  // An idle partition is the last to follow a clock correction, and must not date the others.
  const nowMs = request.nowMs ?? Math.min(read.replicas[0]?.nowMs ?? Infinity, read.clock.nowMs());
  for (const replica of read.replicas) {
    for (const [i, host] of (await matchingHosts(request, replica, read)).entries()) {
      if (i % HOSTS_PER_STEP === 0) await read.pause();
      const samplesPerSecond = (selectedWidth(host, select) * 1_000) / intervalOf(host);
      cohorts.add({ hostIds: [host.hostId], expiry: read.expiryOf(replica, host, nowMs), samplesPerSecond });
      hasSamples ||= host.samples !== undefined;
      if (request.needsSampleSpans === true && host.samples !== undefined)
        sampleSpans.push({ hostId: host.hostId, firstMs: host.samples.firstMs, lastMs: host.samples.lastMs });
      if (request.needsLabels === true) hostLabels.push([host.hostId, host.labels ?? {}]);
    }
  }
  const windowSeconds = read.replicas[0]?.fleet.windowSeconds;
  yield {
    cohorts: cohorts.all,
    hostLabels,
    hasSamples,
    sampleSpans,
    windowSeconds,
    nowMs,
    gaps: read.gaps,
    stalenessMs: 0,
  };
}

/** The number of selected series in the host's latest report, and at least 1. */
export function selectedWidth({ latestSchema }: HostRecord, select: MetricSelection): number {
  return (latestSchema && select.of(latestSchema).columns.length) || 1;
}

/** The hosts of `hostIds` that belong to the replica's partition, each once. */
export function hostsOf({ state }: ReplicaView, hostIds: readonly string[]): HostRecord[] {
  return [...new Set(hostIds.flatMap((hostId) => state.hosts.get(hostId) ?? []))];
}

async function matchingHosts(
  filter: HostFilter,
  replica: ReplicaView,
  read: LocalRead,
): Promise<HostRecord[]> {
  const matches = matcherOf(filter, replica);
  const all = filter.hostIds ? hostsOf(replica, filter.hostIds) : [...replica.state.hosts.values()];
  const hosts: HostRecord[] = [];
  for (let from = 0; from < all.length; from += HOSTS_PER_STEP) {
    await read.pause();
    hosts.push(...all.slice(from, from + HOSTS_PER_STEP).filter(matches));
  }
  return hosts;
}

function matcherOf(filter: HostFilter, { nowMs, hostRetention }: ReplicaView): (host: HostRecord) => boolean {
  const scope = filter.scope === undefined ? HostScope.ALL : new HostScope(filter.scope);
  const { status = WireStatus.UNSPECIFIED, source = HostSource.UNSPECIFIED, omitsDerived } = filter;
  const { kind = HostKind.UNSPECIFIED, retired } = filter;
  return (host) => {
    const isRetired = host.retirement !== undefined;
    if (retired !== undefined && retired !== isRetired) return false;
    if (kind !== HostKind.UNSPECIFIED && WIRE_KIND[kindOf(host)] !== kind) return false;
    if (isSystemHost(host.hostId) || !scope.has(host.hostId)) return false;
    if (filter.onlyListed === true && !hostRetention.isListed(host)) return false;
    if (status !== WireStatus.UNSPECIFIED && WIRE_STATUS[statusOf(host, nowMs)] !== status) return false;
    if (source !== HostSource.UNSPECIFIED && sourceOf(host) !== source) return false;
    if (omitsDerived === true && host.samples?.isDerived === true && !isPseudoHost(host.hostId)) return false;
    return filter.labels === undefined || hasLabels(host.labels ?? {}, filter.labels);
  };
}

/** Results of rules do not set `aliveMs`, so a reporting host with an alert has no source. */
function sourceOf({ latestSchema, samples }: HostRecord): HostSource | undefined {
  if (samples === undefined) return undefined;
  if (latestSchema === undefined) return HostSource.SAMPLES;
  return samples.aliveMs > 0 ? HostSource.BOTH : undefined;
}

function toWireHost(host: HostRecord, nowMs: number): Host {
  const source = sourceOf(host);
  return {
    hostId: host.hostId,
    status: WIRE_STATUS[statusOf(host, nowMs)],
    firstSeenMs: host.firstSeenMs,
    lastSeenMs: host.lastSeenMs,
    intervalMs: intervalOf(host),
    labels: host.labels ?? {},
    latestTimestamp:
      source === HostSource.SAMPLES ? (host.samples?.lastMs ?? 0) / 1_000 : host.latestTimestamp,
    ...(source !== undefined && { source }),
    kind: WIRE_KIND[kindOf(host)],
    clockWentBackFrom: host.clockWentBackFrom,
    ...(host.retirement && { retiredAtMs: host.retirement.atMs, retiredBy: host.retirement.by }),
  };
}
