import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { toFault } from '@ringwatch/kernel';
import {
  EmbeddedStore,
  MemoryTrend,
  type ClusterServers,
  type MemoryForecast,
  type MetricsStore,
  type StorageClusters,
} from '@ringwatch/metrics-store';
import type { ServerInfo } from '@ringwatch/redis-client';
import type { Target } from '@ringwatch/replica';
import { durationHistogram, publishConnection, type Metrics } from '@ringwatch/service';
import { samplePeriodically, type SamplingContext } from './sample-periodically.ts';

type ProbeResults = readonly ClusterServers[];

/** Exports the latency and errors of store writes, and the use of the store, Redis and the disk. */
export class StorageMetrics {
  readonly #recordWrite: (ms: number) => void;
  #writeErrors = 0;
  #rollupErrors = 0;
  #probes: ProbeResults = [];
  #trend: MemoryTrend | undefined;

  constructor(
    private readonly metrics: Metrics,
    private readonly context: SamplingContext,
  ) {
    const name = 'ringwatch_store_write_duration_seconds';
    this.#recordWrite = durationHistogram(metrics, name, 'Duration of a write to the store');
    const help = 'Failed writes to the store';
    metrics.counter('ringwatch_store_write_errors_total', help, [], () => this.#writeErrors);
    const rollupHelp = 'Failed builds of summaries and rollups, outside outages of the store';
    metrics.counter('ringwatch_rollup_errors_total', rollupHelp, [], () => this.#rollupErrors);
  }

  /** The latest probe of each storage cluster. */
  get probes(): ProbeResults {
    return this.#probes;
  }

  /** See `MemoryTrend.forecast`. */
  forecastRedis(growingMs: number): MemoryForecast[] {
    return this.#trend?.forecast(this.#probes, growingMs) ?? [];
  }

  /** Returns `target` with measured writes, and counts its failed rollups. */
  observe(target: Target): Target {
    const { clock } = this.context;
    const write: Target['write'] = async (...request) => {
      const startMs = clock.monotonicMs();
      try {
        return await target.write(...request);
      } catch (error) {
        this.#writeErrors++;
        throw error;
      } finally {
        this.#recordWrite(clock.monotonicMs() - startMs);
      }
    };
    const { summaries, sampleRollups } = target;
    return {
      ...target,
      write,
      ...(summaries && {
        summaries: {
          ...summaries,
          make: (request) => this.#observeBuild(summaries.make(request)),
          makeHour: (request) => this.#observeBuild(summaries.makeHour(request)),
        },
      }),
      ...(sampleRollups && {
        sampleRollups: {
          ...sampleRollups,
          build: (...request) => this.#observeBuild(sampleRollups.build(...request)),
        },
      }),
    };
  }

  async #observeBuild<T>(build: Promise<T>): Promise<T> {
    try {
      return await build;
    } catch (error) {
      if (!['unavailable', 'deadline_exceeded'].includes(toFault(error).code)) this.#rollupErrors++;
      throw error;
    }
  }

  /** @param clusters undefined if the broker has only the embedded store. */
  publish(
    { dataDir, logSpace }: { readonly dataDir: string; readonly logSpace: { readonly bytesMax: number } },
    readStore: () => MetricsStore,
    clusters: StorageClusters | undefined,
  ): void {
    this.metrics.gauge('ringwatch_log_limit_bytes', 'Size limit of the log', [], () => logSpace.bytesMax);
    const size = this.#gauge('ringwatch_disk_size_bytes', 'Size of the file system of the data directory');
    const available = this.#gauge('ringwatch_disk_available_bytes', 'Available space for the data directory');
    const free = this.#gauge('ringwatch_disk_free_bytes', 'Available space plus the reserve for root');
    void samplePeriodically(this.context, async () => {
      const { bsize, blocks, bfree, bavail } = await statfs(dataDir);
      size.set(blocks * bsize);
      free.set(bfree * bsize);
      available.set(bavail * bsize);
    });
    if (clusters !== undefined) this.#publishRedis(clusters, join(dataDir, 'redis-memory.json'));
    const store = readStore();
    if (!(store instanceof EmbeddedStore)) return;
    const limit = this.#gauge('ringwatch_store_limit_bytes', 'Size limit of the embedded store');
    const used = this.#gauge('ringwatch_store_bytes', 'Size of the history in the embedded store');
    void samplePeriodically(this.context, async () => {
      limit.set(store.parts.retention.bytesMax);
      used.set(readStore() === store ? store.historyBytes : 0);
    });
  }

  #publishRedis(clusters: StorageClusters, trendPath: string): void {
    const used = this.#gauge('ringwatch_redis_memory_used_bytes', 'used_memory of the fullest Redis primary');
    const limit = this.#gauge('ringwatch_redis_memory_limit_bytes', 'maxmemory of the fullest Redis primary');
    const eviction = this.#gauge(
      'ringwatch_redis_eviction_enabled',
      'Whether a Redis primary may evict keys',
    );
    let isUp = false;
    let probeErrors = 0;
    publishStorageClusters(this.metrics, () => this.#probes);
    publishConnection(this.metrics, 'redis', () => ({ isUp, errors: probeErrors + this.#writeErrors }));
    void samplePeriodically(this.context, async () => {
      this.#trend ??= await MemoryTrend.open(trendPath);
      const results = await clusters.readServers();
      this.#probes = results;
      const failures = results.filter((result) => result.servers === undefined).length;
      isUp = failures === 0;
      probeErrors += failures;
      const servers = results.flatMap((result) => result.servers ?? []);
      const [fullest] = servers.toSorted(byFullness);
      if (fullest === undefined) return;
      used.set(fullest.usedBytes ?? 0);
      limit.set(fullest.fullness === undefined ? 0 : (fullest.limitBytes ?? 0));
      eviction.set(Number(servers.some(mayEvict)));
      await this.#trend.record(results, this.context.clock.nowMs());
    });
  }

  #gauge(name: string, help: string): { set(value: number): void } {
    return this.metrics.gauge(name, help);
  }
}

function publishStorageClusters(metrics: Metrics, results: () => ProbeResults): void {
  const labelNames = ['storage_cluster'] as const;
  metrics.gauges('ringwatch_storage_cluster_up', 'Whether every Redis primary responds', labelNames, () =>
    results().map(({ cluster, servers }) => [{ storage_cluster: cluster }, Number(servers !== undefined)]),
  );
  const publishMaximum = (name: string, help: string, read: (server: ServerInfo) => number): void =>
    metrics.gauges(name, help, labelNames, function* () {
      for (const { cluster, servers } of results())
        if (servers !== undefined) yield [{ storage_cluster: cluster }, Math.max(0, ...servers.map(read))];
    });
  publishMaximum(
    'ringwatch_storage_cluster_memory_used_ratio',
    'Used fraction of maxmemory on the fullest Redis primary',
    ({ fullness }) => fullness ?? 0,
  );
  publishMaximum(
    'ringwatch_storage_cluster_eviction_enabled',
    'Whether a Redis primary may evict keys',
    (server) => Number(mayEvict(server)),
  );
}

function mayEvict({ evictionPolicy = 'noeviction' }: ServerInfo): boolean {
  return evictionPolicy !== 'noeviction';
}

/** Sorts the fullest server first, and servers without a limit by their size. */
function byFullness(a: ServerInfo, b: ServerInfo): number {
  return (b.fullness ?? 0) - (a.fullness ?? 0) || (b.usedBytes ?? 0) - (a.usedBytes ?? 0);
}
