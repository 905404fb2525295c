/**
 * The run-time settings: the settings document in force, merged over the defaults. Callers read the
 * current value on each use, so a change applies from the next request.
 */
import { SINCE_VERSION, type InitialCluster } from '@ringwatch/cluster';
import {
  compareVersions,
  formatVersion,
  SETTINGS_KEY,
  describeSourceProblem,
  type BrokerSettings,
  type BucketDocument,
  type ConfigReader,
  type Route,
  type Source,
  type StorageCluster,
} from '@ringwatch/config-store';
import { DEFAULT_LAYOUT, withDefaultSettings } from '@ringwatch/config-store/internal';
import { compileGlob } from '@ringwatch/kernel';
import { LIMITS_CEILING, type Limits } from '@ringwatch/metrics';
import { MAIN_CLUSTER, type RetentionRules, type StorageRouting } from '@ringwatch/partition';
import { DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import { DEFAULT_HISTOGRAM_LIMITS, ROLLUP_RETENTION_MS, type HistogramLimits } from '@ringwatch/samples';
import { SettingsDocuments } from './settings-documents.ts';

export interface Settings {
  /** Retention of a raw report in Redis, counted from its timestamp, in milliseconds. */
  readonly rawRetentionMs: number;
  /** How long packed history is kept, milliseconds. */
  readonly historyRetentionMs: number;
  /** How often agents should report, milliseconds. */
  readonly intervalMs: number;
  readonly limits: Required<Limits>;
}

export interface DescribedSettings extends Settings {
  /** `log`: only the control log has this version. `none`: the defaults apply. */
  readonly source: Source | 'log' | 'none';
  readonly version: string;
  readonly ageMs: number | null;
  /** The control log position of the settings. Absent while they are not committed. */
  readonly position?: number;
}

export class SettingsHolder {
  readonly inForce: SettingsDocuments;
  #current: Settings = withDefaultSettings({});
  #keptMsMin = DEFAULT_RETENTION.historyMs;
  /** Sorted by priority. The first route that matches a host applies. */
  #routes: readonly (Route & { readonly matches: (hostId: string) => boolean })[] = [];
  #rollupRetentionMs = ROLLUP_RETENTION_MS;
  #retentionRules: RetentionRules = [];
  #areLimitsLifted = false;
  #liftedFutureMs = 0;
  #hasAliases: boolean | undefined;
  #haPairs: BrokerSettings['haPairs'];
  #dropSeries: readonly string[] | undefined;
  #promoteResourceAttributes: readonly string[] | undefined;
  #histogramLimits = DEFAULT_HISTOGRAM_LIMITS;
  readonly #listeners: (() => void)[] = [];

  /** @param isShared whether reports go to Redis. The embedded store ignores the layouts of routes. */
  constructor(
    private readonly reader: ConfigReader,
    public isShared = true,
  ) {
    this.inForce = new SettingsDocuments(reader);
    this.#read();
    this.inForce.onChange(() => this.#read());
  }

  /** Changes {@link isShared}, and the retentions that depend on it. */
  setShared(isShared: boolean): void {
    this.isShared = isShared;
    this.#read();
  }

  get current(): Settings {
    return this.#current;
  }

  /** The setting `nodeExporterAliases`. An upgrade must not change results, so it leaves it off. */
  hasAliases({ members }: Pick<InitialCluster, 'members'>): boolean {
    return (
      this.#hasAliases ??
      members.every(({ version, isMigrating }) => version >= SINCE_VERSION.aliases && isMigrating !== true)
    );
  }

  /** Queries of the raw history read rollups too, so these last at least as long. */
  get rollupRetentionMs(): number {
    return this.#rollupRetentionMs;
  }

  /** As {@link rollupRetentionMs}, but undefined if it is the retention that stored rollups state. */
  get shortRollupMs(): number | undefined {
    return this.#rollupRetentionMs < ROLLUP_RETENTION_MS ? this.#rollupRetentionMs : undefined;
  }

  get haPairs(): BrokerSettings['haPairs'] {
    return this.#haPairs;
  }

  get dropSeries(): readonly string[] | undefined {
    return this.#dropSeries;
  }

  get promoteResourceAttributes(): readonly string[] | undefined {
    return this.#promoteResourceAttributes;
  }

  get histogramLimits(): HistogramLimits {
    return this.#histogramLimits;
  }

  /** Returns the document of a bucket, if there is one. */
  bucket(name: string): BucketDocument | undefined {
    return this.inForce.get('buckets', name);
  }

  /** Returns the document of a storage cluster, if there is one. */
  storageCluster(name: string): StorageCluster | undefined {
    return this.inForce.get('storage-clusters', name);
  }

  /** Returns the host-to-cluster routes. */
  routing(): StorageRouting {
    const routes = this.#routes.map(({ hosts, storageCluster: cluster, layout, digits, bucket }) => {
      return {
        hosts,
        cluster,
        ...(layout && { layout }),
        ...(digits && { digits }),
        ...(bucket && { bucket }),
      };
    });
    const { historyRetentionMs } = this.#current;
    const retentions = this.#routes.map((route) => route.historyRetentionMs ?? 0);
    return { routes, historyMs: Math.max(historyRetentionMs, ...retentions), layout: DEFAULT_LAYOUT };
  }

  /** The routes for the embedded store, or undefined if no route rounds values or has a bucket. */
  localRouting(): StorageRouting | undefined {
    if (!this.hasBuckets && this.#routes.every(({ digits }) => digits === undefined)) return undefined;
    const routes = this.#routes.map(({ hosts, digits, bucket }) => {
      return {
        hosts,
        cluster: MAIN_CLUSTER,
        ...(digits && { digits }),
        ...(bucket && { bucket }),
      };
    });
    return { routes, historyMs: 0 };
  }

  /** How long Redis keeps raw reports of a host, milliseconds. */
  rawRetentionMsOf(hostId: string): number {
    return this.#routeOf(hostId)?.rawRetentionMs ?? this.#current.rawRetentionMs;
  }

  /** How long packed history of a host is kept, milliseconds. */
  historyRetentionMsOf(hostId: string): number {
    return this.#routeOf(hostId)?.historyRetentionMs ?? this.#current.historyRetentionMs;
  }

  /** Returns a host's longest retention in milliseconds. An older report would expire immediately. */
  keptMsOf(hostId: string): number {
    return this.#keptMsBy(this.#routeOf(hostId));
  }

  /** The minimum of {@link keptMsOf}, or Infinity while limits are lifted. Newer reports need no check. */
  get keptMsMin(): number {
    return this.#areLimitsLifted ? Infinity : this.#keptMsMin;
  }

  get isRestoring(): boolean {
    return this.#areLimitsLifted;
  }

  /** {@link keptMsOf} by glob of host ids; the first match applies. */
  get retention(): { hosts: string; keptMs: number }[] {
    const routes = [...this.#routes, undefined];
    return routes.map((route) => ({ hosts: route?.hosts ?? '*', keptMs: this.#keptMsBy(route) }));
  }

  /** The retentions with which the stores write. The array is replaced when any setting changes. */
  get retentionRules(): RetentionRules {
    return this.#retentionRules;
  }

  /** The settings and route documents in force, as `family/key`. */
  get documents(): string[] {
    const families = ['brokers', 'routes'] as const;
    return families.flatMap((family) => this.inForce.list(family).map(({ key }) => `${family}/${key}`));
  }

  /**
   * While lifted, ingest accepts any report that a broker may once have stored, however old.
   * @param futureMs how far a wrong clock has dated the restored data ahead.
   */
  liftLimits(areLifted: boolean, futureMs = 0): void {
    this.#liftedFutureMs = futureMs;
    this.#areLimitsLifted = areLifted;
    this.#read();
  }

  /** Returns the shared bucket of a host's sealed history, if its route sets one. */
  bucketOf(hostId: string): string | undefined {
    const route = this.#routeOf(hostId);
    return this.isShared && route?.layout === 'raw' ? undefined : route?.bucket;
  }

  /** The shared buckets that the routes name. */
  get buckets(): string[] {
    return [...new Set(this.#routes.flatMap(({ bucket }) => bucket ?? []))];
  }

  get hasBuckets(): boolean {
    return this.#routes.some(({ bucket }) => bucket !== undefined);
  }

  /** Returns the Redis codec for a host, if its route sets one. */
  codecOf(hostId: string): Route['codec'] {
    return this.#routeOf(hostId)?.codec;
  }

  #routeOf(hostId: string): Route | undefined {
    return this.#routes.find(({ matches }) => matches(hostId));
  }

  /** Calls `listener` after each change. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the current settings with their source, version and age. */
  describe(): DescribedSettings {
    const own = this.reader.get('brokers', SETTINGS_KEY);
    const { position } = this.inForce;
    const version = this.inForce.committedVersionOf('brokers', SETTINGS_KEY) ?? own.version;
    return {
      ...this.#current,
      source: compareVersions(version, own.version) === 0 ? own.source : 'log',
      version: formatVersion(version),
      ageMs: Number.isFinite(own.ageMs) ? Math.round(own.ageMs) : null,
      ...(position !== undefined && { position }),
    };
  }

  /** The readiness check: degraded while a source fails, withholds a document or is unreadable. */
  check(): { readonly state: 'ok' | 'degraded'; readonly detail?: string } {
    const problems = this.reader.sources.flatMap((status) => {
      const trouble = describeSourceProblem(status);
      return trouble === undefined ? [] : [`${status.source}: ${trouble}`];
    });
    return problems.length === 0 ? { state: 'ok' } : { state: 'degraded', detail: problems.join('; ') };
  }

  #keptMsBy(route: Route | undefined): number {
    const { rawRetentionMs, historyRetentionMs } = this.#current;
    // The embedded store accepts the reports that only a route's shorter retention would exclude.
    if (!this.isShared) return Math.max(historyRetentionMs, route?.historyRetentionMs ?? 0);
    if (route?.layout === 'raw') return route.rawRetentionMs ?? rawRetentionMs;
    return route?.historyRetentionMs ?? historyRetentionMs;
  }

  #read(): void {
    const document = this.inForce.get('brokers', SETTINGS_KEY) ?? {};
    const settings = withDefaultSettings(document);
    this.#hasAliases = document.nodeExporterAliases;
    this.#haPairs = document.haPairs;
    this.#dropSeries = document.dropSeries;
    this.#promoteResourceAttributes = document.promoteResourceAttributes;
    this.#histogramLimits = {
      schemaMax: document.histogramSchemaMax ?? DEFAULT_HISTOGRAM_LIMITS.schemaMax,
      bucketsMax: document.histogramBucketsMax ?? DEFAULT_HISTOGRAM_LIMITS.bucketsMax,
    };
    this.#routes = this.inForce
      .list('routes')
      .map(({ key, value }) => ({ key, ...value, matches: compileGlob(value.hosts) }))
      .sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0) || (a.key < b.key ? -1 : 1));
    this.#current = this.#areLimitsLifted
      ? { ...settings, limits: lifted(settings.limits, this.#liftedFutureMs) }
      : settings;
    this.#keptMsMin = Math.min(...[undefined, ...this.#routes].map((route) => this.#keptMsBy(route)));
    this.#retentionRules = [...this.#routes, undefined].map((route) => ({
      hosts: route?.hosts ?? '*',
      historyMs: route?.historyRetentionMs ?? settings.historyRetentionMs,
      rawMs: route?.rawRetentionMs ?? settings.rawRetentionMs,
      ...(this.isShared && route?.layout === 'raw' && { isRawOnly: true }),
    }));
    this.#rollupRetentionMs = Math.max(
      document.rollupRetentionMs ?? ROLLUP_RETENTION_MS,
      ...this.#retentionRules.map(({ historyMs }) => historyMs),
    );
    for (const listener of this.#listeners) listener();
  }
}

/** The limits on parsing stay: no restore needs more of them. */
function lifted({ jsonDepthMax, inflatedBytesMax, futureMaxMs }: Limits, futureMs: number): Required<Limits> {
  return {
    ...LIMITS_CEILING,
    pastMaxMs: Number.MAX_SAFE_INTEGER,
    jsonDepthMax,
    inflatedBytesMax,
    futureMaxMs: Math.max(futureMaxMs, futureMs),
  };
}
