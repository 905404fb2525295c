/** The interfaces between the storage policy and the broker that uses it. */
import type { ChunkRange, StoredChunks } from '@ringwatch/metrics';
import type { HostSeries, PageRange, SampleCounts, StoredPages } from '@ringwatch/samples';
import type { CodecName } from '../redis/report-codec.ts';
import type { MetricsStore, WriteOptions } from '../metrics-store.ts';

/** A Redis deployment, as a configuration document describes it. */
export interface RedisServers {
  readonly mode: 'standalone' | 'sentinel' | 'cluster';
  /** `host:port` of the server, the sentinels or some cluster nodes. */
  readonly addresses: readonly string[];
  readonly masterName?: string | undefined;
  readonly tls?: boolean | undefined;
}

/** A document of the configuration family `storage-clusters`. */
export interface StorageCluster extends RedisServers {
  /** The name of a file in the credentials directory. */
  readonly credentials?: string | undefined;
  readonly prefix?: string | undefined;
  readonly reads?: 'primary' | 'replica' | 'nearest' | undefined;
  readonly standby?: RedisServers | undefined;
  readonly usesStandby?: boolean | undefined;
}

export interface ClusterSettings {
  /** Returns the document of a storage cluster, if there is one. */
  storageCluster(name: string): StorageCluster | undefined;
  /** Returns the raw tier's codec for a host, if its route sets one. */
  codecOf(hostId: string): CodecName | undefined;
  onChange(listener: () => void): void;
}

/** The retention of a host in each storage tier, in milliseconds. */
export interface RetentionSettings {
  rawRetentionMsOf(hostId: string): number;
  historyRetentionMsOf(hostId: string): number;
}

/** The cluster whose snapshot this cluster was restored from. */
export interface FormerCluster {
  readonly clusterId: string;
  /** The last log index in the snapshot, by partition. */
  readonly lastIndexes: readonly number[];
}

/** A store of windows. `describeMetricsStore` and `describePageStore` are its contract suites. */
export interface WindowStore extends MetricsStore {
  readonly windowSeconds: number;
  /** Returns a bounded part of a host's chunks, undecoded and oldest first, with their schemas. */
  chunks(hostId: string, range: ChunkRange): Promise<StoredChunks>;
  /** Writes samples idempotently. The first value of a timestamp wins. */
  writeSamples(hosts: readonly HostSeries[], options: WriteOptions): Promise<SampleCounts>;
  /** Returns a bounded part of a host's pages, undecoded and oldest first. */
  pages(hostId: string, range: PageRange): Promise<StoredPages>;
}
