/**
 * The typed REST queries. They go to the brokers.
 *
 * While the brokers are unavailable, the latest reports are served from memory for at most LAST_KNOWN_MAX_MS,
 * and the response is marked as partial. Past data always needs a broker.
 */
import type { HostScope } from '@ringwatch/access';
import { type BrokerQueries, type ClientUses } from '@ringwatch/broker-client';
import {
  HostKind,
  HostSource,
  HostStatus,
  type AggregateHostsReply,
  type Aggregation,
  type Cluster,
  type Completeness,
  type GetLatestReply,
  type GetMetricsReply,
  type Host,
  type HostPatterns,
  type ListHostsReply,
} from '@ringwatch/contracts';
import { Fault, toFault } from '@ringwatch/kernel';
import type { LatestTable, LiveReport, LiveView, ReportFeed } from '@ringwatch/live';
import { reportsOfResponse, queriedSeriesKey, MetricSelection, toPlain } from '@ringwatch/metrics';
import type { z } from 'zod';
import { brokerFault } from '../broker-fault.ts';
import { explainOf } from '../cache/cache-parameters.ts';
import { brokerExplanation } from '../cache/query-cache.ts';
import { findCaveat, resolvePeriods, type RankedChanges } from './changes.ts';
import { encodeGaps, type GapFields } from './gap-fields.ts';
import { toColumns } from './report-columns.ts';
import type {
  aggregateResponse,
  changesResponse,
  host,
  hostsResponse,
  latestResponse,
  metricsResponse,
  topResponse,
} from './response-schemas.ts';
import {
  REPORTS_LIMIT_DEFAULT,
  TOP_RANGE_SECONDS_DEFAULT,
  type aggregateQuery,
  type changesQuery,
  type hostsQuery,
  type latestQuery,
  type metricsQuery,
  type topQuery,
} from './rest-schemas.ts';

/** How long after the last contact with a broker the last known reports are still served. */
export const LAST_KNOWN_MAX_MS = 60_000;
/** A resting view's table is at most this much older than its last event: the period of its snapshots. */
const RESTING_LAG_MS = 30_000;

type HostResponse = z.output<typeof host>;

const WIRE_STATUS = {
  online: HostStatus.ONLINE,
  late: HostStatus.LATE,
  offline: HostStatus.OFFLINE,
} as const;

const WIRE_KIND = { machine: HostKind.MACHINE, other: HostKind.OTHER } as const;
const WIRE_SOURCE = { samples: HostSource.SAMPLES, both: HostSource.BOTH } as const;

export type QueryBrokers = Pick<
  BrokerQueries,
  | 'getMetrics'
  | 'aggregateHosts'
  | 'topHosts'
  | 'query'
  | 'listHosts'
  | 'getHost'
  | 'getLatest'
  | 'deleteHost'
  | 'retireHost'
  | 'getCluster'
  | 'getClientUses'
  | 'states'
>;

export interface QueriesOptions {
  readonly brokers: QueryBrokers;
  readonly view: Pick<LiveView, 'latest' | 'isCurrent' | 'wake'> & {
    readonly feed: Pick<ReportFeed, 'ageMs' | 'primed'>;
  };
  /** Responses contain only the hosts in this scope. */
  readonly scope: HostScope;
  /** For the brokers' slow-query log. */
  readonly client?: string;
}

export class Queries {
  readonly #brokers: QueryBrokers;
  readonly #latest: LatestTable;
  readonly #view: QueriesOptions['view'];
  readonly #scope: HostScope;
  readonly #client: string | undefined;

  constructor({ brokers, view, scope, client }: QueriesOptions) {
    this.#brokers = brokers;
    this.#latest = view.latest;
    this.#view = view;
    this.#scope = scope;
    this.#client = client;
  }

  forClient(client: string): Queries {
    return new Queries({
      brokers: this.#brokers,
      view: this.#view,
      scope: this.#scope,
      client,
    });
  }

  async hosts(
    query: z.output<typeof hostsQuery>,
    signal?: AbortSignal,
  ): Promise<z.output<typeof hostsResponse>> {
    const { after, limit, status, retired } = query;
    const labels = Object.fromEntries(query.label.map(splitLabel));
    const wanted = status === undefined ? HostStatus.UNSPECIFIED : WIRE_STATUS[status];
    const source = query.source && { source: WIRE_SOURCE[query.source] };
    const kind = query.kind && { kind: WIRE_KIND[query.kind] };
    const request = {
      after,
      limit,
      labels,
      status: wanted,
      retired,
      ...source,
      ...kind,
      ...this.#callerFields,
    };
    const reply = await withPublicFault(this.#brokers.listHosts(request, { signal }));
    return hostsResponseOf(reply, this.#latest);
  }

  /** @throws {Fault} `host_not_found`, `host_not_permitted`. */
  async host(hostId: string, signal?: AbortSignal): Promise<HostResponse> {
    this.#scope.check(hostId);
    return toHostResponse(await withPublicFault(this.#brokers.getHost({ hostId }, { signal })), this.#latest);
  }

  /** Deletes a host with its reports and history. @throws {Fault} `not_found`, reason `host_not_found`. */
  async deleteHost(hostId: string, by: string): Promise<void> {
    await withPublicFault(this.#brokers.deleteHost({ hostId, by }));
  }

  /** @throws {Fault} `host_not_found`. */
  async retireHost(hostId: string, by: string): Promise<void> {
    await withPublicFault(this.#brokers.retireHost({ hostId, by }));
  }

  /** The cluster state, as known to one broker. */
  cluster(withLoad = false): Promise<Cluster> {
    return withPublicFault(this.#brokers.getCluster(undefined, { withLoad }));
  }

  /** Clients' usage of their limits on the brokers. */
  clientUses(): Promise<ClientUses> {
    return this.#brokers.getClientUses();
  }

  async metrics(
    query: z.output<typeof metricsQuery>,
    signal?: AbortSignal,
  ): Promise<z.output<typeof metricsResponse>> {
    const { host: hostId, at, start = 0, end = 0, metrics, step } = query;
    this.#scope.check(hostId);
    const limit = query.limit ?? (step === undefined ? REPORTS_LIMIT_DEFAULT : 0);
    const closed = query.closed === 'end' && { closedAtEnd: true };
    const steps =
      step === undefined
        ? {}
        : { steps: { seconds: step, aggregations: query.aggregate.map(splitAggregate), ...closed } };
    const when =
      at === undefined
        ? ({ $case: 'range', value: { start, end } } as const)
        : ({ $case: 'at', value: at } as const);
    const reply = await withPublicFault(
      this.#brokers.getMetrics(
        { hostId, when, metrics, limit, client: this.#client, ...steps, ...explainOf(query) },
        { signal },
      ),
    );
    return metricsResponseOf(hostId, reply, query.layout === 'columns');
  }

  async aggregate(
    query: z.output<typeof aggregateQuery>,
    signal?: AbortSignal,
  ): Promise<z.output<typeof aggregateResponse>> {
    const { metric, start, end, step, label, by } = query;
    const onlyReports = query.source === 'reports';
    const request = {
      metric: queriedSeriesKey(metric),
      range: { start, end },
      stepSeconds: step,
      function: query.function ?? '',
      together: query.together,
      ...(by !== undefined && { by }),
      ...(onlyReports && { onlyReports }),
      labels: Object.fromEntries(label.map(splitLabel)),
      ...this.#callerFields,
      ...explainOf(query),
    };
    const reply = await withPublicFault(this.#brokers.aggregateHosts(request, { signal }));
    return {
      steps: [...reply.steps],
      ...(by !== undefined && { groups: groupsOf(by, reply) }),
      ...completenessOf(reply.completeness),
      ...annotationsOf(reply),
    };
  }

  async top(query: z.output<typeof topQuery>, signal?: AbortSignal): Promise<z.output<typeof topResponse>> {
    const { metric = '', expr = '', k, order, together = '', end = Date.now() / 1_000 } = query;
    const range = { start: query.start ?? Math.max(0, end - TOP_RANGE_SECONDS_DEFAULT), end };
    const labels = Object.fromEntries(query.label.map(splitLabel));
    const request = { metric, expr, k, order, function: query.function ?? '', together, range, labels };
    const reply = await withPublicFault(
      this.#brokers.topHosts({ ...request, ...this.#callerFields, ...explainOf(query) }, { signal }),
    );
    return {
      hosts: [...reply.hosts],
      total: reply.total,
      function: reply.function,
      together: reply.together,
      ...range,
      ...completenessOf(reply.completeness),
      ...annotationsOf(reply),
    };
  }

  /** @throws {Fault} `host_not_permitted`. */
  async changes(
    query: z.output<typeof changesQuery>,
    signal?: AbortSignal,
  ): Promise<z.output<typeof changesResponse>> {
    if (query.host !== undefined) this.#scope.check(query.host);
    const periods = resolvePeriods(query, Date.now() / 1_000);
    const request = {
      kind: 'changes',
      name: query.host ?? '',
      selectors: query.match,
      startMs: Math.round(periods.start * 1_000),
      endMs: Math.round(periods.end * 1_000),
      lookbackMs: Math.round(periods.baseline * 1_000),
      limit: query.k,
      ...(query.rank === 'targets' && { ranksTargets: true }),
      ...(query.histograms === 'once' && { foldsHistograms: true }),
      ...this.#callerFields,
      ...explainOf(query),
    };
    const result = await withPublicFault(this.#brokers.query(request, { signal }));
    const ranked = result.json() as RankedChanges;
    const completeness = completenessOf(result.completeness);
    const caveat = findCaveat(ranked, completeness.partial);
    const warnings = caveat === undefined ? undefined : { messages: [caveat] };
    return { ...ranked, ...periods, ...completeness, ...annotationsOf({ ...result, warnings }) };
  }

  async latest(
    query: z.output<typeof latestQuery>,
    signal?: AbortSignal,
  ): Promise<z.output<typeof latestResponse>> {
    const { host: hostIds, metrics, after, limit, at, count } = query;
    const newest = { hostIds, metrics, after, limit, ...this.#callerFields };
    if (at !== undefined) {
      const past = this.#brokers.getLatest({ ...newest, at, count }, { signal });
      const reply = await withPublicFault(past);
      return latestResponseOf(reply, this.#latest);
    }
    // A client that polls must not get older reports during an outage than it already had.
    this.#view.wake();
    try {
      const reply = await withPublicFault(this.#brokers.getLatest(newest, { signal }));
      return latestResponseOf(reply, this.#latest);
    } catch (error) {
      const fault = toFault(error);
      if (!fault.retryable && fault.code !== 'deadline_exceeded') throw fault;
      return this.#lastKnown(query, fault);
    }
  }

  get #callerFields(): { readonly onlyHosts?: HostPatterns; readonly client: string | undefined } {
    const { isAll, patterns } = this.#scope;
    return { client: this.#client, ...(!isAll && { onlyHosts: { patterns } }) };
  }

  /** @throws `fault` if the gateway has no snapshot, or if the snapshot is too old. */
  #lastKnown(query: z.output<typeof latestQuery>, fault: Fault): z.output<typeof latestResponse> {
    const { feed, isCurrent } = this.#view;
    if (!feed.primed || feed.ageMs > LAST_KNOWN_MAX_MS) throw fault;
    const stalenessMs = Math.round(feed.ageMs) + (isCurrent ? 0 : RESTING_LAG_MS);
    const wanted = new Set(query.host);
    const known = [...this.#latest.values()]
      .filter(({ hostId }) => hostId > query.after && (wanted.size === 0 || wanted.has(hostId)))
      .sort((a, b) => (a.hostId < b.hostId ? -1 : 1));
    const page = known.slice(0, query.limit);
    const nextAfter = known.length > page.length ? page.at(-1)?.hostId : undefined;
    const select = new MetricSelection(query.metrics);
    return {
      reports: page.map((report) => lastKnownReport(report, select)),
      ...(nextAfter !== undefined && { nextAfter }),
      partial: true,
      missing: [`${fault.detail}; these are the last known reports`],
      gaps: [{ cause: 'unreachable' }],
      stalenessMs,
    };
  }
}

/** Rewrites the fault of a broker call for the client. */
function withPublicFault<T>(answer: Promise<T>): Promise<T> {
  return answer.catch((error: unknown) => {
    throw brokerFault(toFault(error));
  });
}

type Clocks = Pick<LatestTable, 'get'>;

/** Reports a host's clock regression, as seen by the broker or else by this gateway. */
function clockOf(hostId: string, clocks: Clocks, reported?: number): { clockWentBackFrom?: number } {
  const from = reported ?? clocks.get(hostId)?.clockWentBackFrom;
  return from === undefined ? {} : { clockWentBackFrom: from };
}

function hostsResponseOf(
  { hosts, nextAfter, total, completeness }: ListHostsReply,
  clocks: Clocks,
): z.output<typeof hostsResponse> {
  return {
    hosts: hosts.map((each) => toHostResponse(each, clocks)),
    ...(nextAfter !== '' && { nextAfter }),
    total,
    ...completenessOf(completeness),
  };
}

function toHostResponse(wire: Host, clocks: Clocks): HostResponse {
  const { hostId, status, firstSeenMs, lastSeenMs, intervalMs, labels, latestTimestamp } = wire;
  return {
    hostId,
    status: statusName(status),
    firstSeen: firstSeenMs / 1000,
    lastSeen: lastSeenMs / 1000,
    intervalMs,
    labels,
    latestTimestamp,
    ...clockOf(hostId, clocks, wire.clockWentBackFrom),
    ...(wire.source === HostSource.SAMPLES && { source: 'samples' }),
    ...(wire.source === HostSource.BOTH && { source: 'both' }),
    ...(wire.kind === HostKind.MACHINE && { kind: 'machine' }),
    ...(wire.kind === HostKind.OTHER && { kind: 'other' }),
    ...(wire.retiredAtMs !== undefined && { retiredAt: wire.retiredAtMs / 1000, retiredBy: wire.retiredBy }),
  };
}

function metricsResponseOf(
  hostId: string,
  reply: GetMetricsReply,
  hasColumns: boolean,
): z.output<typeof metricsResponse> {
  const { nextStart, completeness, tier, stepSamples } = reply;
  const reports = reportsOfResponse(reply);
  return {
    host: hostId,
    reports: reports.map((report) => {
      if (hasColumns) return { timestamp: report.timestamp, metrics: {} };
      const { timestamp, metrics, late } = toPlain(report);
      return { timestamp, metrics, ...(late === true && { late }) };
    }),
    ...(hasColumns && { columns: toColumns(reports) }),
    ...(nextStart !== undefined && { nextStart }),
    ...(tier !== undefined && { tier }),
    ...(stepSamples !== undefined && { stepSamples: [...stepSamples.steps] }),
    ...completenessOf(completeness),
    ...annotationsOf(reply),
  };
}

function groupsOf(by: string, { groups }: AggregateHostsReply): z.output<typeof aggregateResponse>['groups'] {
  return groups?.groups.map(({ labelValue, steps }) => ({
    labels: labelValue === '' ? {} : { [by]: labelValue },
    steps: [...steps],
  }));
}

function latestResponseOf(reply: GetLatestReply, clocks: Clocks): z.output<typeof latestResponse> {
  const { nextAfter, completeness } = reply;
  return {
    reports: reportsOfResponse(reply).map((report) => ({
      ...toPlain(report),
      ...clockOf(report.hostId, clocks),
    })),
    ...(nextAfter !== '' && { nextAfter }),
    ...completenessOf(completeness),
    ...annotationsOf(reply),
  };
}

function annotationsOf(
  reply: Pick<GetMetricsReply, 'warnings' | 'explanation'>,
): Pick<z.output<typeof metricsResponse>, 'warnings' | 'explain'> {
  const [{ warnings }, broker] = [reply, brokerExplanation(reply)];
  return { ...(warnings && { warnings: [...warnings.messages] }), ...(broker && { explain: { broker } }) };
}

function completenessOf(given: Completeness | undefined): GapFields & {
  readonly partial: boolean;
  readonly stalenessMs: number;
} {
  const { partial, missing, stalenessMs } = given ?? { partial: false, missing: [], stalenessMs: 0 };
  return { partial, ...encodeGaps(missing), stalenessMs };
}

function lastKnownReport(
  report: LiveReport,
  select: MetricSelection,
): z.output<typeof latestResponse>['reports'][0] {
  const { hostId, timestamp, intervalMs, labels, schema, values, clockWentBackFrom } = report;
  const metrics = Object.fromEntries(
    select.of(schema).columns.flatMap((column) => {
      const [key, value] = [schema.keys[column] as string, values[column]];
      return value !== undefined && Number.isFinite(value) ? [[key, value]] : [];
    }),
  );
  const went = clockWentBackFrom !== undefined && { clockWentBackFrom };
  return { hostId, timestamp, intervalMs, labels, metrics, ...went };
}

/** A status that only newer brokers know is shown as offline. */
function statusName(status: HostStatus): HostResponse['status'] {
  if (status === HostStatus.ONLINE) return 'online';
  return status === HostStatus.LATE ? 'late' : 'offline';
}

/** Parses `metric=function`, or a bare function that applies to all metrics. */
export function splitAggregate(text: string): Aggregation {
  const end = text.lastIndexOf('=');
  return { metric: end < 0 ? '' : queriedSeriesKey(text.slice(0, end)), function: text.slice(end + 1) };
}

export function splitLabel(label: string): [name: string, value: string] {
  const end = label.indexOf('=');
  return [label.slice(0, end), label.slice(end + 1)];
}
