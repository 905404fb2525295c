/**
 * One storage tier (raw or packed) of a Redis storage cluster. When configuration changes the cluster's
 * address or switches to its standby, the underlying store is replaced. The new store has a different
 * identity, so the retained log is flushed to it again, and queries report older data as a gap.
 */
import { assert, Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { MAIN_CLUSTER, packedTierOf } from '@ringwatch/partition';
import { formatRedisUrl, parseRedisUrl, withCredentials, type ServerInfo } from '@ringwatch/redis-client';
import type { RollupStore } from '@ringwatch/samples';
import type { SeriesStep } from '../deletion/series-step.ts';
import { RedisHistory } from '../redis/redis-history.ts';
import { RedisStore } from '../redis/redis-store.ts';
import type { CodecName } from '../redis/report-codec.ts';
import type {
  MetricsStore,
  StoredHost,
  StoredRange,
  StoreIdentity,
  WriteOptions,
  WriteOutcome,
} from '../metrics-store.ts';
import type { Summaries } from '../summaries/summaries.ts';
import type { Claimant } from '../ownership/owner-record.ts';
import type { MoveDestination } from '../redis/move-destination.ts';
import type { SettledWindows } from '../redis/settled-windows.ts';
import type { ClusterSettings, StorageCluster } from './ports.ts';
import type { StoredLifetimes } from '../retention/stored-lifetimes.ts';

export interface ConfiguredStoreOptions {
  /** Key of the cluster's document in the family `storage-clusters`. */
  readonly cluster: string;
  /** Address of the main cluster, unless a document overrides it, and the default login of all clusters. */
  readonly url: string;
  /** The directory of the files that documents name in `credentials`. */
  readonly credentialsDir?: string | undefined;
  /** True for the packed tier, false for the raw tier. */
  readonly isPacked: boolean;
  /** Width of a window of the packed tier, in seconds. */
  readonly windowSeconds: number;
  /** Codec of raw reports for hosts whose route sets none. */
  readonly codec: CodecName;
  readonly settings: ClusterSettings;
  /** The broker that claims each database. Without it, the store uses any database. */
  readonly claimant?: Claimant;
  /** The time by which data expires. */
  readonly clock?: Clock;
  readonly logger: Logger;
}

/** Reasons of the faults that end when a file appears. */
const FILE_REASONS: readonly unknown[] = ['redis_tls_files', 'credentials_unavailable'];

export class ConfiguredStore implements MetricsStore {
  readonly kind = 'redis';
  readonly #options: ConfiguredStoreOptions;
  /** The last seen document as JSON, used to detect changes. */
  #document: string;
  /** The store, or the fault that prevented opening it. Bad configuration must not stop log application. */
  #store: RedisStore | RedisHistory | Fault;
  #isClosed = false;

  constructor(options: ConfiguredStoreOptions) {
    this.#options = options;
    const configured = options.settings.storageCluster(options.cluster);
    this.#document = JSON.stringify(configured ?? '');
    this.#store = this.#openAt(configured);
    options.settings.onChange(() => this.#follow());
  }

  /** True for the packed tier. */
  get isPacked(): boolean {
    return this.#options.isPacked;
  }

  /** Width of the windows of packed history. */
  get windowSeconds(): number {
    return this.#options.windowSeconds;
  }

  /** The tier's name in log messages. */
  get name(): string {
    const { cluster, isPacked } = this.#options;
    const name = cluster === MAIN_CLUSTER ? this.kind : cluster;
    return isPacked ? packedTierOf(name) : name;
  }

  write(reports: readonly Report[], options: WriteOptions): Promise<readonly WriteOutcome[]> {
    return this.#open.write(reports, options);
  }

  point(hostId: string, timestamp: number): Promise<Report | undefined> {
    return this.#open.point(hostId, timestamp);
  }

  range(...request: Parameters<RedisHistory['range']>): Promise<StoredRange> {
    return (this.#open as MetricsStore).range(...request);
  }

  chunks(...request: Parameters<RedisHistory['chunks']>): ReturnType<RedisHistory['chunks']> {
    return this.#packed('chunks').chunks(...request);
  }

  writeSamples(
    ...request: Parameters<RedisHistory['writeSamples']>
  ): ReturnType<RedisHistory['writeSamples']> {
    return this.#packed('pages').writeSamples(...request);
  }

  pages(...request: Parameters<RedisHistory['pages']>): ReturnType<RedisHistory['pages']> {
    return this.#packed('pages').pages(...request);
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  get sampleRollups(): RollupStore {
    return this.#packed('pages').sampleRollups;
  }

  /** For ringwatch's own packages: it carries no compatibility promise. */
  get settled(): SettledWindows {
    return this.#packed('windows').settled;
  }

  /** Only the raw tier has it. */
  get destination(): MoveDestination {
    const store = this.#open;
    assert(store instanceof RedisStore, 'the destination of a move is the raw tier of a Redis');
    return store.destination;
  }

  /** Why the database may not be used. The raw tier reports it for both tiers. */
  get refusal(): string | undefined {
    return this.#store instanceof RedisStore ? this.#store.refusal : undefined;
  }

  get lifetimes(): StoredLifetimes {
    return this.#open.lifetimes;
  }

  async pageHostIds(offset: number, limit: number): Promise<string[]> {
    return this.isPacked ? this.#packed('pages').pageHostIds(offset, limit) : [];
  }

  host(hostId: string): Promise<StoredHost | undefined> {
    return this.#open.host(hostId);
  }

  hostIds(offset: number, limit: number): Promise<string[]> {
    return this.#open.hostIds(offset, limit);
  }

  forget(...request: Parameters<RedisStore['forget']>): Promise<void> {
    return this.#open.forget(...request);
  }

  deleteSeries(step: SeriesStep): Promise<void> {
    return this.#open.deleteSeries(step);
  }

  identity(isFresh?: boolean): Promise<StoreIdentity> {
    return this.#open.identity(isFresh);
  }

  /**
   * Returns a partition's summaries.
   * @throws {Fault} for the raw tier, or if the store cannot be opened.
   */
  summariesOf(partition: number, log: string): Summaries {
    const store = this.#open;
    if (store instanceof RedisHistory) return store.summariesOf(partition, log);
    throw new Fault('unimplemented', 'raw reports have no summaries');
  }

  /** Returns the log index up to which Redis has all of a partition; undefined if unknown. */
  readWatermark(partition: number, logId: string): Promise<number | undefined> {
    return this.#open.readWatermark(partition, logId);
  }

  /** Stores a watermark in Redis. Returns false if the caller should try again later. */
  keepWatermark(partition: number, logId: string, index: number): boolean {
    return this.#store instanceof Fault ? false : this.#store.keepWatermark(partition, logId, index);
  }

  /** See `RedisStore.readServers`. The packed tier returns none: the raw tier has the same servers. */
  async readServers(): Promise<readonly ServerInfo[]> {
    return this.isPacked ? [] : (this.#open as RedisStore).readServers();
  }

  get caveat(): string | undefined {
    return this.#store instanceof Fault ? this.#store.detail : this.#store.caveat;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (!(this.#store instanceof Fault)) await this.#store.close();
  }

  /** @throws {Fault} if the store cannot be opened. */
  get #open(): RedisStore | RedisHistory {
    const { cluster, settings } = this.#options;
    // Missing TLS or credentials files may have appeared since the last attempt.
    if (this.#store instanceof Fault && FILE_REASONS.includes(this.#store.reason) && !this.#isClosed)
      this.#store = this.#openAt(settings.storageCluster(cluster));
    if (this.#store instanceof Fault) throw this.#store;
    return this.#store;
  }

  /** @throws {Fault} `unimplemented` for the raw tier. */
  #packed(content: string): RedisHistory {
    const store = this.#open;
    if (store instanceof RedisHistory) return store;
    throw new Fault('unimplemented', `the raw tier has no ${content}`);
  }

  #follow(): void {
    const { cluster, settings, logger } = this.#options;
    const configured = settings.storageCluster(cluster);
    const document = JSON.stringify(configured ?? '');
    if (document === this.#document || this.#isClosed) return;
    const before = this.#store;
    this.#document = document;
    this.#store = this.#openAt(configured);
    if (before instanceof Fault) return;
    const { detail = 'storage cluster configuration changed; switching to the new Redis' } =
      this.#store instanceof Fault ? this.#store : {};
    logger.warn({ cluster, configured }, detail);
    // Writes in flight fail and are retried on the new store.
    void before.close().catch(() => undefined);
  }

  /**
   * Opens the configured Redis.
   * @returns a fault instead of throwing it.
   */
  #openAt(configured: StorageCluster | undefined): RedisStore | RedisHistory | Fault {
    const { cluster, isPacked, windowSeconds, codec, settings, claimant, clock, logger } = this.#options;
    if (configured === undefined && cluster !== MAIN_CLUSTER) {
      const detail = `storage cluster "${cluster}" is not configured: add its storage-clusters document`;
      return new Fault('unavailable', detail, { reason: 'storage_cluster_unknown' });
    }
    const { prefix, reads } = configured ?? {};
    const codecOf = (hostId: string): CodecName => settings.codecOf(hostId) ?? codec;
    try {
      const url = storageClusterUrl(cluster, configured, this.#options);
      const claim = claimant && { claimant, name: `the Redis of storage cluster "${cluster}"` };
      const options = { url, prefix, reads, claim, logger, ...(clock && { clock }) };
      return isPacked
        ? RedisHistory.open({ ...options, windowSeconds })
        : new RedisStore({ ...options, codec: codecOf });
    } catch (error) {
      if (error instanceof Fault && FILE_REASONS.includes(error.reason))
        return new Fault('unavailable', error.detail, { reason: error.reason, cause: error });
      const detail = `storage cluster "${cluster}" has an invalid address`;
      const options = { reason: 'storage_cluster_invalid', cause: error };
      return new Fault('unavailable', `${detail}: ${toFault(error).detail}`, options);
    }
  }
}

/** Returns the URL of a storage cluster with its login. @throws {Fault} for an unusable address or file. */
export function storageClusterUrl(
  cluster: string,
  document: StorageCluster | undefined,
  { url, credentialsDir }: Pick<ConfiguredStoreOptions, 'url' | 'credentialsDir'>,
): string {
  const at = redisUrlOf(cluster === MAIN_CLUSTER ? url : withoutDatabase(url), document);
  return document?.credentials === undefined ? at : withCredentials(at, credentialsDir, document.credentials);
}

/** The database number in the URL applies to the main cluster only. */
function withoutDatabase(url: string): string {
  return formatRedisUrl({ ...parseRedisUrl(url), database: 0 });
}

/** Returns `url` with the servers of the document `storage`, keeping the URL's credentials. */
export function redisUrlOf(url: string, storage: StorageCluster | undefined): string {
  if (storage === undefined) return url;
  const { mode, addresses, masterName, tls = false } = (storage.usesStandby && storage.standby) || storage;
  const { primary: _, database, ...login } = parseRedisUrl(url);
  return formatRedisUrl({
    ...login,
    mode,
    // A document cannot turn TLS off, which would send the password in clear text.
    isTls: tls || login.isTls,
    nodes: addresses.flatMap((address) => parseRedisUrl(`redis://${address}`).nodes),
    database: mode === 'cluster' ? 0 : database,
    ...(masterName !== undefined && { primary: masterName }),
  });
}
