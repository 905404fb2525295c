/**
 * The Redis of one storage cluster, with its raw reports or its packed history. Configuration may say that
 * it is elsewhere, or that its standby is used from now on: another store then takes the place of this one.
 * It has another identity, so the log writes it again as far as it reaches, and what lies before is told to
 * be missing.
 */
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { MAIN_CLUSTER, packedPlaceOf } from '@ringwatch/partition';
import { formatRedisUrl, parseRedisUrl } from '@ringwatch/redis-client';
import {
  RedisHistory,
  RedisStore,
  type CodecName,
  type MetricsStore,
  type StoredHost,
  type StoredRange,
  type StoreIdentity,
  type Summaries,
  type WriteOptions,
  type WriteOutcome,
} from '../index.ts';
import type { ClusterSettings, StorageCluster } from './ports.ts';

export interface ConfiguredStoreOptions {
  /** Key of its document in the family `storage-clusters`. */
  readonly cluster: string;
  /**
   * Where the main one is while configuration does not say so, and with which user and password all are
   * reached.
   */
  readonly url: string;
  /** With packed history, not with raw reports. */
  readonly isPacked: boolean;
  /** See {@link RedisHistoryOptions.windowSeconds}. */
  readonly windowSeconds: number;
  /** How raw reports are written where no route says so. */
  readonly codec: CodecName;
  readonly settings: ClusterSettings;
  readonly logger: Logger;
}

const TLS_FILES = 'redis_tls_files';

export class ConfiguredStore implements MetricsStore {
  readonly kind = 'redis';
  readonly #options: ConfiguredStoreOptions;
  /** What configuration said of it last. */
  #place: string;
  /** Or why there is none: what configuration says must not keep partitions from applying their logs. */
  #store: RedisStore | RedisHistory | Fault;
  #isClosed = false;

  constructor(options: ConfiguredStoreOptions) {
    this.#options = options;
    const configured = options.settings.storageCluster(options.cluster);
    this.#place = JSON.stringify(configured ?? '');
    this.#store = this.#openAt(configured);
    options.settings.onChange(() => this.#follow());
  }

  /** True when it has packed history. */
  get isPacked(): boolean {
    return this.#options.isPacked;
  }

  /** Width of the windows of packed history. */
  get windowSeconds(): number {
    return this.#options.windowSeconds;
  }

  /** What log lines call it. */
  get name(): string {
    const { cluster, isPacked } = this.#options;
    const name = cluster === MAIN_CLUSTER ? this.kind : cluster;
    return isPacked ? packedPlaceOf(name) : name;
  }

  write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    return this.#open.write(reports, options);
  }

  point(hostId: string, timestamp: number): Promise<Report | undefined> {
    return this.#open.point(hostId, timestamp);
  }

  range(...asked: Parameters<RedisHistory['range']>): Promise<StoredRange> {
    return (this.#open as MetricsStore).range(...asked);
  }

  /** @throws {Fault} `unimplemented` for the raw tier, which has no chunks. */
  chunks(...request: Parameters<RedisHistory['chunks']>): ReturnType<RedisHistory['chunks']> {
    const store = this.#open;
    if (store instanceof RedisHistory) return store.chunks(...request);
    throw new Fault('unimplemented', 'the raw tier has no chunks');
  }

  host(hostId: string): Promise<StoredHost | undefined> {
    return this.#open.host(hostId);
  }

  hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#open.hostIds(offset, limit);
  }

  forget(...forgotten: Parameters<RedisStore['forget']>): Promise<void> {
    return this.#open.forget(...forgotten);
  }

  identity(isFresh?: boolean): Promise<StoreIdentity> {
    return this.#open.identity(isFresh);
  }

  /** Of packed history. @throws {Fault} why there are none. */
  summariesOf(partition: number, log: string): Summaries {
    const store = this.#open;
    if (store instanceof RedisHistory) return store.summariesOf(partition, log);
    throw new Fault('unimplemented', 'raw reports have no summaries');
  }

  /** See `RedisStore.readWatermark`. */
  readWatermark(partition: number, logId: string): Promise<number | undefined> {
    return this.#open.readWatermark(partition, logId);
  }

  /** See `RedisStore.keepWatermark`. */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    return this.#store instanceof Fault ? false : this.#store.keepWatermark(partition, logId, index);
  }

  get caveat(): string | undefined {
    return this.#store instanceof Fault ? this.#store.detail : this.#store.caveat;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (!(this.#store instanceof Fault)) await this.#store.close();
  }

  /** @throws {Fault} why there is none. */
  get #open(): RedisStore | RedisHistory {
    const { cluster, settings } = this.#options;
    // Files may be there by now.
    if (this.#store instanceof Fault && this.#store.reason === TLS_FILES && !this.#isClosed)
      this.#store = this.#openAt(settings.storageCluster(cluster));
    if (this.#store instanceof Fault) throw this.#store;
    return this.#store;
  }

  #follow(): void {
    const { cluster, settings, logger } = this.#options;
    const configured = settings.storageCluster(cluster);
    const place = JSON.stringify(configured ?? '');
    if (place === this.#place || this.#isClosed) return;
    const before = this.#store;
    this.#place = place;
    this.#store = this.#openAt(configured);
    if (before instanceof Fault) return;
    const { detail = 'reports go to another Redis' } = this.#store instanceof Fault ? this.#store : {};
    logger.warn({ cluster, configured }, detail);
    // What it was given last fails, and is written again to the other one.
    void before.close().catch(() => undefined);
  }

  /** Or why that cannot be. */
  #openAt(configured: StorageCluster | undefined): RedisStore | RedisHistory | Fault {
    const { cluster, isPacked, windowSeconds, url, codec, settings, logger } = this.#options;
    if (configured === undefined && cluster !== MAIN_CLUSTER) {
      const detail = `configuration does not say where the storage cluster ${cluster} is`;
      return new Fault('unavailable', detail, { reason: 'storage_cluster_unknown' });
    }
    const { prefix, reads } = configured ?? {};
    const codecOf = (hostId: string): CodecName => settings.codecOf(hostId) ?? codec;
    try {
      const at = placeOf(cluster === MAIN_CLUSTER ? url : withoutDatabase(url), configured);
      const options = { url: at, prefix, reads, logger };
      return isPacked
        ? RedisHistory.open({ ...options, windowSeconds })
        : new RedisStore({ ...options, codec: codecOf });
    } catch (error) {
      if (error instanceof Fault && error.reason === TLS_FILES)
        return new Fault('unavailable', error.detail, { reason: TLS_FILES, cause: error });
      const detail = `where configuration says that the storage cluster ${cluster} is, none can be`;
      const options = { reason: 'storage_cluster_invalid', cause: error };
      return new Fault('unavailable', `${detail}: ${toFault(error).detail}`, options);
    }
  }
}

/** The number is that of the main one's database. */
function withoutDatabase(url: string): string {
  return formatRedisUrl({ ...parseRedisUrl(url), database: 0 });
}

/** `url`, at the place that configuration names. */
export function placeOf(url: string, storage: StorageCluster | undefined): string {
  if (storage === undefined) return url;
  const { mode, addresses, masterName, tls = false } = (storage.usesStandby && storage.standby) || storage;
  const { primary: _, database, ...login } = parseRedisUrl(url);
  return formatRedisUrl({
    ...login,
    mode,
    // A document cannot have the password sent in the clear.
    isTls: tls || login.isTls,
    nodes: addresses.flatMap((address) => parseRedisUrl(`redis://${address}`).nodes),
    database: mode === 'cluster' ? 0 : database,
    ...(masterName !== undefined && { primary: masterName }),
  });
}
