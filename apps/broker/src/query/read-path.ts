/** Wires the broker's read path: the read port and the query thread. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { ControlGroup, Partitions } from '@ringwatch/cluster-node';
import type { Clock } from '@ringwatch/kernel';
import {
  ChunkCache,
  LocalReader,
  Monitor,
  QueryThread,
  RemoteReader,
  workerAt,
  type HostedPartitions,
  type PartitionReader,
  type RetentionHistory,
} from '@ringwatch/query';
import type { ServiceProcess } from '@ringwatch/service';
import { durationHistogram, publishCacheUsage } from '@ringwatch/service/internal';
import { PeerReads } from './peer-reads.ts';
import { queryLimitsOf, type QueryConfig } from './query-config.ts';

/** The worker lies beside the broker's bundle. */
const QUERY_WORKER = new URL('./query-worker.js', import.meta.url);

export interface ReadPathOptions {
  readonly process: Pick<ServiceProcess<QueryConfig>, 'config' | 'logger' | 'lifecycle' | 'metrics'>;
  readonly partitions: Partitions;
  readonly control: ControlGroup;
  readonly retention: RetentionHistory;
  /** This broker's member id. */
  readonly self: string;
  readonly credentials: ChannelCredentials;
  readonly clock: Clock;
}

export class ReadPath {
  /** Reads this broker's replicas, for itself and for other brokers. */
  readonly local: PartitionReader;
  /** The reader of this broker's queries. */
  readonly reader: PartitionReader;
  readonly thread: QueryThread;
  readonly monitor: Monitor;
  readonly partitionCount: number;
  readonly clock: Clock;

  constructor({ process, partitions, control, retention, self, credentials, clock }: ReadPathOptions) {
    const { config, logger, lifecycle, metrics } = process;
    const peers = new PeerReads(() => {
      const members = [...control.state.members.values()];
      return members.find(({ id, state }) => id !== self && state === 'active')?.addresses.grpc;
    }, credentials);
    this.clock = clock;
    this.partitionCount = partitions.count;
    const { queryChunkCacheBytes, queryResultCacheBytes: resultCacheBytes } = config;
    const chunkCache = queryChunkCacheBytes > 0 ? new ChunkCache(queryChunkCacheBytes, clock) : undefined;
    this.local = new LocalReader(hostedOf(partitions), clock, setImmediate, retention, chunkCache);
    this.reader =
      config.querySource === 'peer' ? new RemoteReader((...call) => peers.call(...call)) : this.local;
    const { reader, partitionCount } = this;
    const [limits, spawn] = [queryLimitsOf(config), workerAt(QUERY_WORKER)];
    const onFinished = durationHistogram(metrics, 'ringwatch_query_duration_seconds', 'Duration of a query');
    const settings = { partitionCount, limits, resultCacheBytes };
    this.thread = new QueryThread({ ...settings, reader, spawn, clock, logger, onFinished });
    this.monitor = new Monitor({ reader, partitionCount, limits, thread: this.thread });
    metrics.gauge(
      'ringwatch_queries_active',
      'Queries that run or wait in the query thread',
      [],
      () => this.thread.active,
    );
    publishCacheUsage(metrics, 'result', 'Steps of range queries', () => this.thread.cacheUsage);
    publishCacheUsage(metrics, 'chunk', 'Windows of a host', () => chunkCache?.usage);
    // A running query fails with `unavailable`, and its caller retries at another broker.
    lifecycle.on('stop-accepting', 'queries', () => this.thread.close());
    lifecycle.on('close', 'peer reads', () => peers.close());
  }
}

function hostedOf(partitions: Partitions): HostedPartitions {
  return {
    replica: (partition) => partitions.replica(partition),
    catchUp: (partition) => partitions.catchUp(partition),
    hostingOf: (partition) => {
      const hosted = partitions.local.get(partition);
      return { leader: hosted?.leader ?? 0, term: hosted?.group.term ?? 0, historyBytes: 0 };
    },
  };
}
