/** Wires the broker's read path: the read port, the feeds of subscriptions and the query thread. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { peerStream } from '@ringwatch/broker-client/internal';
import { queryRoleOf, type QueryRole } from '@ringwatch/cluster';
import {
  headLimitOf,
  ServedPartitions,
  type ControlGroup,
  type CorruptionLog,
  type HistoryMover,
  type MemoryPlan,
  type ProgressMonitor,
  type ReadIndex,
  type ReplicaSet,
  type Routing,
} from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import {
  ChunkCache,
  LagMonitor,
  LocalReader,
  Monitor,
  QueryMeter,
  QueryThread,
  RoutedReader,
  SlowQueryLog,
  StatusCache,
  WarmUp,
  workerAt,
  type FinishedQuery,
  type PartitionReader,
  type RetentionHistory,
  type SubscriptionSource,
} from '@ringwatch/query';
import type { SealedHistory } from '@ringwatch/sealing';
import { durationHistogram, publishCacheUsage, type ServiceProcess } from '@ringwatch/service';
import { openRelays } from './open-relays.ts';
import { queryLimitsOf, type QueryConfig } from './query-config.ts';

/** The worker lies beside the broker's bundle. */
const QUERY_WORKER = new URL('./query-worker.js', import.meta.url);

export interface ReadPathOptions {
  readonly process: Pick<
    ServiceProcess<QueryConfig>,
    'config' | 'logger' | 'lifecycle' | 'metrics' | 'readiness'
  >;
  readonly partitions: ReplicaSet;
  readonly nodeId: number;
  readonly control: Pick<ControlGroup, 'state' | 'group'>;
  readonly readIndex: ReadIndex;
  readonly progress: ProgressMonitor;
  readonly routing: Pick<Routing, 'directory' | 'channels'>;
  readonly retention: RetentionHistory;
  readonly corruption: CorruptionLog;
  readonly blocks?: SealedHistory | undefined;
  readonly memory: MemoryPlan;
  readonly host: { readonly seriesBudget: { readonly usage: { readonly usedBytes: number } } };
  readonly hasAliases: () => boolean;
  readonly history: Pick<HistoryMover, 'historyBytes'>;
  readonly credentials: ChannelCredentials;
  readonly clock: Clock;
}

export class ReadPath {
  /** Reads this broker's replicas, for itself and for other brokers. */
  readonly local: LocalReader;
  readonly served: ServedPartitions;
  /** The reader of this broker's queries, which reaches every partition of the cluster. */
  readonly reader: PartitionReader;
  readonly feeds: Omit<SubscriptionSource, 'httpPort'>;
  readonly statuses: StatusCache;
  readonly thread: QueryThread;
  readonly headLimit: () => number;
  readonly warmUp: WarmUp;
  readonly monitor: Monitor;
  readonly meter: QueryMeter;
  readonly partitionCount: number;
  readonly clock: Clock;

  constructor(options: ReadPathOptions) {
    const { process, partitions, retention, history, hasAliases, credentials, clock } = options;
    const { config, logger, lifecycle, metrics } = process;
    const { directory, channels } = options.routing;
    this.clock = clock;
    this.headLimit = () => headLimitOf(options.memory, options.host.seriesBudget.usage.usedBytes);
    this.partitionCount = partitions.count;
    const { queryChunkCacheBytes, queryResultCacheBytes: resultCacheBytes } = config;
    const chunkCache = queryChunkCacheBytes > 0 ? new ChunkCache(queryChunkCacheBytes, clock) : undefined;
    this.served = new ServedPartitions(partitions, options.readIndex, (partition) =>
      history.historyBytes(partition),
    );
    this.local = new LocalReader(
      this.served,
      clock,
      setImmediate,
      retention,
      chunkCache,
      (query, signal) => this.thread.run('fragment', query, signal),
      (query, signal) => this.thread.run('sealed', query, signal),
    );
    const usesLocal = config.querySource === 'local';
    this.reader = new RoutedReader({
      partitionCount: partitions.count,
      local: this.local,
      servesAll: () => usesLocal && this.served.servesAll,
      replicasOf: (partition) =>
        directory.replicasOf(partition).filter(({ isLocal }) => usesLocal || !isLocal),
      call: (address, request, signal) =>
        peerStream(address, () => channels.clientOf(address).read(request), signal),
      clock,
    });
    const { reader, partitionCount, served } = this;

    const lag = new LagMonitor(clock);
    this.feeds = {
      partitionCount,
      feedOf: (partition) => served.feedOf(partition),
      isLeaderless: (partition) => served.tenureOf(partition)?.leader === 0,
      isLagging: (partition) => lag.poll(served.tenureOf(partition)),
      servesAll: () => served.servesAll,
      replicasOf: (partition) => directory.replicasOf(partition),
      relay: openRelays(credentials, lifecycle, clock),
      clock,
    };
    this.statuses = new StatusCache(reader, () => served.remote, clock);
    this.statuses.start();
    lifecycle.on('stop-accepting', 'partition statuses', () => this.statuses.close());
    const [limits, spawn] = [queryLimitsOf(config, options.memory.queryBytes), workerAt(QUERY_WORKER)];
    const slowLog = new SlowQueryLog(config.slowQueryMs, logger, clock);
    this.meter = new QueryMeter(clock);
    const record = (query: FinishedQuery): void => {
      slowLog.record(query);
      this.meter.record(query);
    };
    const onFinished = observeQueries(metrics, record);
    const headSources = usesLocal
      ? { partitions: served, retention, servesAll: () => served.servesAll }
      : undefined;
    const { blocks } = options;
    const settings = {
      partitionCount,
      limits,
      resultCacheBytes,
      headBytes: options.memory.headBytes,
      headLimit: this.headLimit,
      headSources,
      holdBlocks: blocks && (() => blocks.hold()),
      onCorrupt: (detail: string) => options.corruption.record(detail),
      readsPeers: () => (!usesLocal || !served.servesAll) && (blocks?.hasBucket ?? false),
      remotePartitions: () => (usesLocal && config.queryPushDown ? served.remote : []),
    };
    this.thread = new QueryThread({ ...settings, reader, spawn, clock, logger, onFinished, hasAliases });
    this.warmUp = openWarmUp(options, this.thread);
    this.monitor = new Monitor({
      reader,
      partitionCount,
      limits,
      thread: this.thread,
      onFinished: record,
    });
    metrics.gauge(
      'ringwatch_queries_active',
      'Queries that run or wait in the query thread',
      [],
      () => this.thread.active,
    );
    publishHeadUsage(metrics, this.thread);
    publishCacheUsage(metrics, 'result', 'Steps of range queries', () => this.thread.cacheUsage);
    publishCacheUsage(metrics, 'chunk', 'Windows of a host', () => chunkCache?.usage);
    // A running query fails with `unavailable`, and its caller retries at another broker.
    lifecycle.on('stop-accepting', 'queries', () => this.thread.close());
  }
}

function openWarmUp(options: ReadPathOptions, thread: QueryThread): WarmUp {
  const { process, nodeId, control, partitions, progress, clock } = options;
  const readRole = (): QueryRole | undefined => {
    const { lead } = control.group;
    return lead === 0 ? undefined : queryRoleOf(control.state, nodeId, lead);
  };
  const warmUp = new WarmUp({
    thread,
    listReplaying: () =>
      [...partitions.local.values()].flatMap((one) => (one.hasCaughtUp || one.failed ? [] : [one.leader])),
    readRole,
    isSlow: () => progress.isSlow,
    clock,
    signal: process.lifecycle.signal,
  });
  progress.isCold = () => warmUp.coldness !== undefined;
  process.readiness.watchWarmth(() => warmUp.coldness);
  return warmUp;
}

function observeQueries(
  metrics: ReadPathOptions['process']['metrics'],
  record: (query: FinishedQuery) => void,
): (query: FinishedQuery) => void {
  const observeDuration = durationHistogram(
    metrics,
    'ringwatch_query_duration_seconds',
    'Duration of a query',
  );
  return (query) => {
    observeDuration(query.durationMs);
    record(query);
  };
}

function publishHeadUsage(metrics: ReadPathOptions['process']['metrics'], thread: QueryThread): void {
  const gauge = (name: string, help: string, field: keyof QueryThread['headUsage']): void =>
    void metrics.gauge(name, help, [], () => thread.headUsage[field]);
  gauge('ringwatch_query_head_bytes', 'Estimated size of the series index and the head', 'bytes');
  gauge('ringwatch_query_head_series', 'Series in the index', 'series');
  gauge('ringwatch_query_head_seconds', 'How far back the head keeps samples', 'seconds');
  gauge(
    'ringwatch_query_head_evicted_partitions',
    'Partitions that exceed --query-head-bytes (RINGWATCH_QUERY_HEAD_BYTES)',
    'evictedPartitions',
  );
}
