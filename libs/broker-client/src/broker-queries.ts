/** The query client. broker-pool.ts describes its deadlines, retries and failover. */
import { ChannelCredentials } from '@grpc/grpc-js';
import type {
  AggregateHostsReply,
  AggregateHostsRequest,
  ClientUse,
  Cluster,
  DeleteHostReply,
  DeleteHostRequest,
  GetClientUsesReply,
  GetClusterRequest,
  GetHostRequest,
  GetLatestReply,
  GetLatestRequest,
  GetMetricsReply,
  GetMetricsRequest,
  GetRulesReply,
  GetRulesRequest,
  Host,
  ListHostsReply,
  ListHostsRequest,
  QueryRequest,
  RetireHostReply,
  RetireHostRequest,
  RetireSelfRequest,
  TopHostsReply,
  TopHostsRequest,
  StreamMetricsRequest,
} from '@ringwatch/contracts';
import { checkInteger, Fault, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { causeOfGap } from '@ringwatch/metrics';
import { batchRpc, type BatchedRequest, type BatchedResult } from './batch-query.ts';
import type { BreakerState } from './breaker.ts';
import { unary } from './broker-link.ts';
import { BrokerPool, type CallLimits } from './broker-pool.ts';
import type { BrokerList } from './channel.ts';
import { connectGrpc, type Connect } from './monitor-connection.ts';
import { hostsRequest, plainHost, type HostSelector, type PlainHost } from './plain-host.ts';
import { queryRpc, type QueryResult } from './query-result.ts';
import { streamMetrics, type MetricsStreamEvent, type StreamLink } from './stream-metrics.ts';

export interface BrokerQueriesOptions {
  /** `host:port` of every broker; at least one. */
  readonly brokers: BrokerList;
  /** Channel credentials, such as those of `@ringwatch/tls/grpc`. Default: unencrypted. */
  readonly credentials?: ChannelCredentials | undefined;
  /** The deadline of a call, including its retries. Default: 3 s. */
  readonly deadlineMs?: number;
  /**
   * The deadline of the calls that read samples: `query`, `getMetrics`, `aggregateHosts`, `topHosts` and
   * `getLatest`. Default: `deadlineMs` if that is set, and otherwise 35 s.
   */
  readonly queryDeadlineMs?: number;
  /**
   * Retries a partial response on every other broker, regardless of its latency and of the retry budget. For
   * backups and exports, which need completeness more than speed. Default: false.
   */
  readonly triesAllBrokers?: boolean;
  /** Opens the connection to a broker. Default: a grpc-js client. */
  readonly connect?: Connect;
  /** Creates the client of one `streamMetrics` call, which closes it. Default: a grpc-js client. */
  readonly createClient?: StreamLink['createClient'];
  readonly clock?: Clock;
  readonly random?: Random;
}

export interface ClientUses {
  readonly uses: readonly ClientUse[];
  /** The fault of each broker that did not respond. */
  readonly missing: readonly Fault[];
}

export interface QueryOptions {
  /** Overrides the client's deadline for this call. */
  readonly deadlineMs?: number;
  /** Cancels the call on the broker. The call then rejects with `cancelled`. */
  readonly signal?: AbortSignal | undefined;
}

const DEADLINE_MS = 3_000;
/** The brokers' default query timeout of 30 s, plus a margin, so that their own error comes first. */
const QUERY_DEADLINE_MS = 35_000;

export class BrokerQueries {
  readonly #pool: BrokerPool;
  readonly #streamLink: StreamLink;
  readonly #closed = new AbortController();
  readonly #deadlineMs: number;
  readonly #queryDeadlineMs: number;

  constructor({
    brokers,
    credentials = ChannelCredentials.createInsecure(),
    deadlineMs,
    queryDeadlineMs = deadlineMs ?? QUERY_DEADLINE_MS,
    triesAllBrokers = false,
    connect = connectGrpc,
    createClient,
    clock = systemClock,
    random = systemRandom,
  }: BrokerQueriesOptions) {
    this.#deadlineMs = deadlineMs === undefined ? DEADLINE_MS : checkInteger('deadlineMs', deadlineMs);
    this.#queryDeadlineMs = checkInteger('queryDeadlineMs', queryDeadlineMs);
    this.#pool = new BrokerPool({ brokers, credentials, connect, clock, random, triesAllBrokers });
    this.#streamLink = { brokers, credentials, createClient, clock, random, states: () => this.states };
  }

  /** Breaker state by broker address, for readiness and status pages. */
  get states(): Readonly<Record<string, BreakerState>> {
    return this.#pool.states;
  }

  /**
   * Evaluates PromQL, or lists series, labels or metadata. `kind` defaults to `query`, an instant query.
   * @throws {Fault} `invalid_argument` for a syntax or type error, `failed_precondition` for an evaluation
   * error, `out_of_range` past a limit; and as {@link getMetrics}.
   */
  query(request: Partial<QueryRequest>, options?: QueryOptions): Promise<QueryResult> {
    return this.#pool.callAny(queryRpc(request), limitsOf(options, this.#queryDeadlineMs));
  }

  /** @throws {Fault} the broker's own, `deadline_exceeded`, `cancelled` or `unavailable`. */
  getMetrics(request: GetMetricsRequest, options?: QueryOptions): Promise<GetMetricsReply> {
    return this.#pool.callAny(unary('getMetrics', request), limitsOf(options, this.#queryDeadlineMs));
  }

  /** Aggregates one metric across hosts, with one value per step. @throws as {@link getMetrics}. */
  aggregateHosts(request: AggregateHostsRequest, options?: QueryOptions): Promise<AggregateHostsReply> {
    return this.#pool.callAny(unary('aggregateHosts', request), limitsOf(options, this.#queryDeadlineMs));
  }

  /** Ranks hosts by a metric or a PromQL expression. @throws as {@link query}. */
  topHosts(request: Partial<TopHostsRequest>, options?: QueryOptions): Promise<TopHostsReply> {
    const unset = { metric: '', expr: '', order: '', function: '', together: '', labels: {} };
    const rpc = unary<TopHostsReply>('topHosts', { ...unset, ...request });
    return this.#pool.callAny(rpc, limitsOf(options, this.#queryDeadlineMs));
  }

  /** @throws as {@link getMetrics}. */
  getLatest(request: GetLatestRequest, options?: QueryOptions): Promise<GetLatestReply> {
    return this.#pool.callAny(unary('getLatest', request), limitsOf(options, this.#queryDeadlineMs));
  }

  /**
   * Runs up to 50 queries on one broker, and returns the result or the fault of each, in the same order.
   * @throws {Fault} `invalid_argument` for an empty or oversized batch, and as {@link getMetrics}.
   */
  batch(queries: readonly BatchedRequest[], options?: QueryOptions): Promise<BatchedResult[]> {
    return this.#pool.callAny(batchRpc(queries), limitsOf(options, this.#queryDeadlineMs));
  }

  /**
   * Iterates over the reports of many hosts in a range, by host id and then by time. The last event has the
   * kind `end`. The stream has no deadline, and resumes on another broker if its broker fails.
   * @throws {Fault} the broker's own, `cancelled` or `unavailable`.
   */
  streamMetrics(
    request: Partial<StreamMetricsRequest>,
    { signal }: Pick<QueryOptions, 'signal'> = {},
  ): AsyncGenerator<MetricsStreamEvent> {
    const signals = signal === undefined ? [this.#closed.signal] : [this.#closed.signal, signal];
    return streamMetrics(request, this.#streamLink, AbortSignal.any(signals));
  }

  /**
   * Iterates over the matching hosts in id order, page by page.
   * @throws {Fault} `unavailable` / `partition_unreachable` after the last host, if the hosts of a partition
   * were omitted; and as {@link getMetrics}.
   */
  async *hosts(wanted: HostSelector = {}, options?: QueryOptions): AsyncGenerator<PlainHost> {
    let gap: string | undefined;
    for (let request = hostsRequest(wanted); ;) {
      const { hosts, nextAfter, completeness } = await this.listHosts(request, options);
      gap ??= completeness?.missing.find((one) => causeOfGap(one) === 'unreachable')?.why;
      for (const host of hosts) yield plainHost(host);
      if (nextAfter === '') break;
      request = { ...request, after: nextAfter };
    }
    if (gap !== undefined)
      throw new Fault('unavailable', `cannot list all hosts: ${gap}`, { reason: 'partition_unreachable' });
  }

  /** @throws as {@link getMetrics}. */
  listHosts(request: ListHostsRequest, options?: QueryOptions): Promise<ListHostsReply> {
    return this.#pool.callAny(unary('listHosts', request), limitsOf(options, this.#deadlineMs));
  }

  /** @throws {Fault} `not_found`, and as {@link getMetrics}. */
  getHost(request: GetHostRequest, options?: QueryOptions): Promise<Host> {
    return this.#pool.callAny(unary('getHost', request), limitsOf(options, this.#deadlineMs));
  }

  /** The brokers and their partitions, as known to one broker. @throws as {@link getMetrics}. */
  getCluster(
    options?: QueryOptions,
    { withLoad }: Pick<GetClusterRequest, 'withLoad'> = {},
  ): Promise<Cluster> {
    const mayBeCutOff = ({ leader }: Cluster): boolean => leader === undefined;
    const rpc = { ...unary<Cluster>('getCluster', { consistent: false, withLoad }), mayBeCutOff };
    return this.#pool.callAny(rpc, limitsOf(options, this.#deadlineMs));
  }

  /** The alerting rules and their alerts, as the JSON of Prometheus. @throws as {@link getMetrics}. */
  getRules(request: Omit<GetRulesRequest, 'isLocal'> = {}, options?: QueryOptions): Promise<GetRulesReply> {
    const rpc = unary<GetRulesReply>('getRules', { ...request, isLocal: false });
    return this.#pool.callAny(rpc, limitsOf(options, this.#deadlineMs));
  }

  /** Each limited client's usage of its limits, summed over all brokers. */
  async getClientUses(options: QueryOptions = {}): Promise<ClientUses> {
    const rpc = unary<GetClientUsesReply>('getClientUses', {});
    const replies = await this.#pool.callAll(rpc, limitsOf(options, this.#deadlineMs));
    const missing = replies.filter((reply) => reply instanceof Fault);
    const uses = new Map<string, ClientUse>();
    for (const use of replies.flatMap((reply) => (reply instanceof Fault ? [] : reply.uses))) {
      const key = JSON.stringify([use.client, use.limit]);
      uses.set(key, { ...use, used: use.used + (uses.get(key)?.used ?? 0) });
    }
    return { uses: [...uses.values()], missing };
  }

  /** Deletes a host with its reports and history. @throws {Fault} `not_found`, and as {@link getMetrics}. */
  deleteHost(request: DeleteHostRequest, options?: QueryOptions): Promise<DeleteHostReply> {
    return this.#pool.callAny(unary('deleteHost', request), limitsOf(options, this.#deadlineMs));
  }

  /**
   * Retires a host: it keeps its history, and raises no built-in alert until it reports again.
   * @throws {Fault} as {@link deleteHost}.
   */
  retireHost(request: RetireHostRequest, options?: QueryOptions): Promise<RetireHostReply> {
    return this.#pool.callAny(unary('retireHost', request), limitsOf(options, this.#deadlineMs));
  }

  /** As {@link retireHost}, for a sender that has stopped. It needs only the right to report for the host. */
  retireSelf(request: RetireSelfRequest, options?: QueryOptions): Promise<RetireHostReply> {
    return this.#pool.callAny(unary('retireSelf', request), limitsOf(options, this.#deadlineMs));
  }

  close(): void {
    this.#closed.abort();
    this.#pool.close();
  }
}

function limitsOf(options: QueryOptions | undefined, defaultMs: number): CallLimits {
  const { deadlineMs = defaultMs, signal } = options ?? {};
  return { deadlineMs, signal };
}
