/**
 * Queries over all partitions of this broker: validates what is asked, reads the replicas, answers in the
 * protocol's messages. A host may have come when the limits on reports were higher: they do not hold here.
 */
import { crc32 } from 'node:zlib';
import type { HostScope } from '@ringwatch/access';
import { describeMissing } from '@ringwatch/broker-client';
import { Fault } from '@ringwatch/kernel';
import {
  HostStatus as WireStatus,
  type AggregateHostsReply,
  type AggregateHostsRequest,
  type Completeness,
  type DeleteHostReply,
  type DeleteHostRequest,
  type GetHostRequest,
  type GetLatestReply,
  type GetLatestRequest,
  type GetMetricsReply,
  type GetMetricsRequest,
  type Host,
  type ListHostsReply,
  type ListHostsRequest,
} from '@ringwatch/contracts';
import {
  checkHostId,
  encodeBlock,
  LIMITS_CEILING,
  MetricSelection,
  packAnswer,
  toWire,
  wirePages,
  type Report,
} from '@ringwatch/metrics';
import { upgradeReport } from '@ringwatch/metrics/internal';
import {
  intervalOf,
  labelsOf,
  latestOf,
  statusOf,
  type HostRecord,
  type HostStatus,
} from '@ringwatch/partition';
import type { HostPlaces, HostRefusals, Missing, RangeAnswer, Replica } from '@ringwatch/replica';
import { aggregateHosts } from './fleet-aggregates.ts';
import { askedScope, checkTime, hasLabels, hostsIn } from './query-checks.ts';
import { COUNT_MAX, pastReports, type PastHost } from './past-reports.ts';
import { steppedReports, STEPS_MAX, type SteppedAnswer } from './stepped-reports.ts';

const REPORTS_MAX = 10_000;
const HOSTS_MAX = 1_000;
const METRICS_MAX = 2_000;
/** Characters of who asked for a deletion, as the log keeps them. */
const NAME_MAX = 200;

const WIRE_STATUS: Readonly<Record<HostStatus, WireStatus>> = {
  online: WireStatus.ONLINE,
  late: WireStatus.LATE,
  offline: WireStatus.OFFLINE,
};

/** The partitions of a broker. */
export interface Partitions {
  readonly replicas: readonly Replica[];
  partitionOf(hostId: string): number;
  replicaOf(hostId: string): Replica;
  catchUp(partition?: number): Promise<readonly Missing[]>;
  deleteHost(hostId: string, by: string): Promise<DeleteHostReply>;
}

export class Monitor {
  constructor(private readonly partitions: Partitions) {}

  /**
   * @throws {Fault} `invalid_argument` for a malformed request, `not_found` for a host that did not report.
   */
  async getMetrics(request: GetMetricsRequest): Promise<GetMetricsReply> {
    const { hostId } = request;
    this.#checkHostId(hostId);
    const select = selectionOf(request.metrics);
    const behind = await this.partitions.catchUp(this.partitions.partitionOf(hostId));
    const read = await this.#read(request, select);
    const { reports, nextStart } = read;
    const missing = [...behind, ...read.missing];
    if (reports.length === 0 && missing.length === 0) this.#hostOf(hostId);
    const fitting = firstPage(reports.map((report) => select.apply(report)));
    const next = fitting.length < reports.length ? reports[fitting.length]?.timestamp : nextStart;
    // Chunks have one each.
    const isChecked = request.checksum === true && request.packed !== true;
    const checksum = isChecked ? crc32(encodeBlock(fitting)) : undefined;
    return {
      ...(request.packed === true
        ? { reports: [], ...packAnswer(fitting) }
        : { chunks: [], ...toWire(fitting) }),
      nextStart: next,
      completeness: completeness(missing, read.stalenessMs),
      checksum,
      tier: read.tier,
      stepSamples: read.samples && { steps: read.samples.slice(0, fitting.length) },
    };
  }

  /** @throws {Fault} `invalid_argument`: see {@link aggregateHosts}. */
  async aggregateHosts(request: AggregateHostsRequest): Promise<AggregateHostsReply> {
    const behind = await this.partitions.catchUp();
    const { steps, missing } = await aggregateHosts(this.partitions.replicas, request);
    const narrowed = request.onlyHosts !== undefined;
    return { steps, completeness: completeness([...behind, ...missing]), narrowed };
  }

  async listHosts(request: ListHostsRequest): Promise<ListHostsReply> {
    const missing = await this.partitions.catchUp();
    const limit = limitOf(request.limit, HOSTS_MAX);
    const scope = askedScope(request.onlyHosts);
    const hosts: Host[] = [];
    let nextAfter = '';
    for (const host of this.#hostsAfter(request.after, scope)) {
      if (request.includeUnlisted !== true && !this.#isListed(host)) continue;
      const wire = this.#toWire(host);
      if (request.status !== WireStatus.UNSPECIFIED && wire.status !== request.status) continue;
      if (!hasLabels(wire.labels, request.labels)) continue;
      if (hosts.length === limit) {
        nextAfter = hosts.at(-1)?.hostId ?? '';
        break;
      }
      hosts.push(wire);
    }
    const count = ({ state }: Replica): number =>
      hostsIn(state, scope).filter((host) => request.includeUnlisted === true || this.#isListed(host)).length;
    const total = this.partitions.replicas.reduce((sum, replica) => sum + count(replica), 0);
    const narrowed = request.onlyHosts !== undefined;
    return { hosts, nextAfter, total, completeness: completeness(missing), narrowed };
  }

  /**
   * @throws {Fault} as {@link deleteHost}; `unavailable` when this broker may be behind, which the answer
   *   cannot say.
   */
  async getHost({ hostId }: GetHostRequest): Promise<Host> {
    this.#checkHostId(hostId);
    const [behind] = await this.partitions.catchUp(this.partitions.partitionOf(hostId));
    // A gap in the history affects only hosts that are not known yet.
    if (behind !== undefined && (behind.what === 'recent' || !this.#isKnown(hostId)))
      throw new Fault('unavailable', behind.why, { reason: 'behind' });
    return this.#toWire(this.#hostOf(hostId));
  }

  /** @throws {Fault} `invalid_argument` for no host id, `not_found` for a host that did not report. */
  async deleteHost({ hostId, by = '' }: DeleteHostRequest): Promise<DeleteHostReply> {
    this.#checkHostId(hostId);
    return this.partitions.deleteHost(hostId, by.slice(0, NAME_MAX));
  }

  /** @throws {Fault} `invalid_argument` for a moment that is none. */
  async getLatest(request: GetLatestRequest): Promise<GetLatestReply> {
    if (request.at !== undefined) return this.#latestAt(request, request.at);
    const limit = limitOf(request.limit, HOSTS_MAX);
    const select = selectionOf(request.metrics);
    const missing = await this.partitions.catchUp();
    const latest: Report[] = [];
    let nextAfter = '';
    for (const host of this.#asked(request)) {
      if (request.hostIds.length === 0 && request.includeUnlisted !== true && !this.#isListed(host)) continue;
      if (latest.length === limit) {
        nextAfter = latest.at(-1)?.hostId ?? '';
        break;
      }
      const report = latestOf(host);
      if (report !== undefined) latest.push(select.apply(report));
    }
    const fitting = firstPage(latest);
    if (fitting.length < latest.length) nextAfter = fitting.at(-1)?.hostId ?? '';
    const narrowed = request.onlyHosts !== undefined;
    return { ...toWire(fitting), nextAfter, completeness: completeness(missing), narrowed };
  }

  async #latestAt(request: GetLatestRequest, at: number): Promise<GetLatestReply> {
    checkTime(at);
    const limit = limitOf(request.limit, HOSTS_MAX);
    const count = Math.min(request.count || 1, COUNT_MAX);
    const select = selectionOf(request.metrics);
    const behind = await this.partitions.catchUp();
    const hosts: PastHost[] = [];
    let nextAfter = '';
    for (const host of this.#asked(request)) {
      if (hosts.length === limit) {
        nextAfter = hosts.at(-1)?.hostId ?? '';
        break;
      }
      hosts.push(this.#toPast(host));
    }
    const { reports, missing, stalenessMs } = await pastReports(hosts, { at, count, select });
    const fitting = wholeHosts(firstPage(reports), reports);
    if (fitting.length < reports.length) nextAfter = fitting.at(-1)?.hostId ?? '';
    return {
      ...toWire(fitting),
      nextAfter,
      completeness: completeness([...behind, ...missing], stalenessMs),
      narrowed: request.onlyHosts !== undefined,
    };
  }

  /**
   * What the store did not take of a host. @throws {Fault} `failed_precondition` where another broker writes
   * the store.
   */
  refused(hostId: string): HostRefusals {
    const replica = this.partitions.replicaOf(hostId);
    if (replica.isFlushing) return replica.refused.of(hostId);
    const message = 'another broker writes what this host reports: the one that leads its partition';
    throw new Fault('failed_precondition', message, { reason: 'not_leader' });
  }

  /** Which storage clusters have what a host reported. */
  placesOf(hostId: string): HostPlaces {
    return this.partitions.replicaOf(hostId).targets.placesOf(hostId);
  }

  /** A known host passes even if ingest refuses its id: release 529322a allowed more characters. */
  #checkHostId(hostId: string): void {
    const bad = checkHostId(hostId, LIMITS_CEILING);
    if (bad !== undefined && !this.#isKnown(hostId)) throw bad;
  }

  #isKnown(hostId: string): boolean {
    return (
      this.partitions.replicas[this.partitions.partitionOf(hostId)]?.state.hosts.get(hostId) !== undefined
    );
  }

  #isListed(host: HostRecord): boolean {
    const replica = this.partitions.replicas[this.partitions.partitionOf(host.hostId)] as Replica;
    return replica.hostRetention.isListed(host);
  }

  #toWire(host: HostRecord): Host {
    const { replicas } = this.partitions;
    return toWireHost(host, (replicas[this.partitions.partitionOf(host.hostId)] as Replica).nowMs);
  }

  #toPast(host: HostRecord): PastHost {
    const { hostId } = host;
    const replica = this.partitions.replicas[this.partitions.partitionOf(hostId)] as Replica;
    const { query, nowMs } = replica;
    return { hostId, intervalMs: intervalOf(host), query, retentionMs: replica.retentionMsOf(hostId), nowMs };
  }

  #hostOf(hostId: string): HostRecord {
    const host = this.partitions.replicaOf(hostId).state.hosts.get(hostId);
    if (host !== undefined) return host;
    const message = `no host ${JSON.stringify(hostId)} has reported`;
    throw new Fault('not_found', message, { reason: 'host_not_found' });
  }

  /** In the order of the bytes of their ids, so that the next page can go on after one. */
  #asked({ hostIds, after, onlyHosts }: GetLatestRequest): Iterable<HostRecord> {
    const scope = askedScope(onlyHosts);
    if (hostIds.length === 0) return this.#hostsAfter(after, scope);
    const first = Buffer.from(after);
    const isLeft = (hostId: string): boolean => first.compare(Buffer.from(hostId)) < 0 && scope.has(hostId);
    const left = [...new Set(hostIds)].filter(isLeft);
    const { replicas } = this.partitions;
    const hosts = left.map((hostId) => {
      return replicas[this.partitions.partitionOf(hostId)]?.state.hosts.get(hostId);
    });
    return hosts.filter((host) => host !== undefined).sort((a, b) => (comesBefore(a, b) ? -1 : 1));
  }

  /** Hosts of all partitions after `after`, in the order of the bytes of their ids. */
  *#hostsAfter(after: string, scope: HostScope): IterableIterator<HostRecord> {
    const lists = this.partitions.replicas.map(({ state }) => state.hosts.after(after));
    const heads = lists.map((list) => list.next().value as HostRecord | undefined);
    for (;;) {
      let first = -1;
      for (const [i, head] of heads.entries()) {
        if (head !== undefined && (first < 0 || comesBefore(head, heads[first] as HostRecord))) first = i;
      }
      const host = heads[first];
      if (host === undefined) return;
      if (scope.has(host.hostId)) yield host;
      heads[first] = lists[first]?.next().value as HostRecord | undefined;
    }
  }

  #read(request: GetMetricsRequest, select: MetricSelection): Promise<RangeAnswer & Partial<SteppedAnswer>> {
    const { hostId, when, steps } = request;
    const replica = this.partitions.replicaOf(hostId);
    const { query } = replica;
    switch (when?.$case) {
      case undefined:
        throw new Fault('invalid_argument', 'neither a point nor a range is given', {
          reason: 'time_missing',
        });
      case 'at':
        checkTime(when.value);
        return query.point(hostId, when.value);
      case 'range': {
        const { start, end } = when.value;
        checkTime(start);
        checkTime(end);
        if (start >= end)
          throw new Fault('invalid_argument', 'start is not before end', { reason: 'range_empty' });
        if (steps === undefined)
          return query.range(hostId, start, end, limitOf(request.limit, REPORTS_MAX), select);
        const limit = limitOf(request.limit, STEPS_MAX);
        return steppedReports(replica, { hostId, start, end, steps, select, limit });
      }
    }
  }
}

function toWireHost(host: HostRecord, nowMs: number): Host {
  return {
    hostId: host.hostId,
    status: WIRE_STATUS[statusOf(host, nowMs)],
    firstSeenMs: host.firstSeenMs,
    lastSeenMs: host.lastSeenMs,
    intervalMs: intervalOf(host),
    labels: labelsOf(host) ?? {},
    latestTimestamp: host.latestTimestamp,
    clockWentBackFrom: host.clockWentBackFrom,
  };
}

function comesBefore(a: HostRecord, b: HostRecord): boolean {
  return Buffer.compare(Buffer.from(a.hostId), Buffer.from(b.hostId)) < 0;
}

function selectionOf(metrics: readonly string[]): MetricSelection {
  if (metrics.length > METRICS_MAX) {
    throw new Fault('invalid_argument', `more than ${METRICS_MAX} metrics asked for`, {
      reason: 'too_many_metrics',
    });
  }
  return new MetricSelection(metrics);
}

function limitOf(asked: number, most: number): number {
  return asked === 0 ? most : Math.min(asked, most);
}

/** The first reports that fit into one message; at least one when there is any. */
function firstPage(reports: readonly Report[]): readonly Report[] {
  const first = wirePages(reports.map(upgradeReport)).next();
  return first.done === true ? [] : first.value;
}

/**
 * `page` without the host that goes on after it: the next page begins with that one. A host that fills a page
 * loses its older report.
 */
function wholeHosts(page: readonly Report[], all: readonly Report[]): readonly Report[] {
  const next = all[page.length]?.hostId;
  const whole = page.filter(({ hostId }) => hostId !== next);
  return whole.length > 0 ? whole : page;
}

/** What could not be read is named; only a replica of the store may be behind. */
function completeness(missing: readonly Missing[], stalenessMs = 0): Completeness {
  if (missing.length === 0) return { partial: false, missing, stalenessMs };
  return { partial: true, missing, stalenessMs, missingText: missing.map(describeMissing).join('; ') };
}
