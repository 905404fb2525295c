/** Collects this broker's evidence for the health checks. */
import type { OpenedPartitions } from '@ringwatch/cluster-node';
import { publishChecks, withoutCredentials, type Backend } from '@ringwatch/health';
import { sleep, type GuardedClock } from '@ringwatch/kernel';
import { systemClock as clock } from '@ringwatch/kernel/system';
import { listRedisWarnings, type MemoryForecast } from '@ringwatch/metrics-store';
import { MAIN_CLUSTER, ownerOfBucket } from '@ringwatch/partition';
import { parseFormerListen, readConnection, type ServiceProcess } from '@ringwatch/service';
import type { BrokerConfig } from '../config.ts';
import type { ConfigSyncContact } from '../report-versions.ts';
import type { StatusAnswer } from '../rest-schemas.ts';
import type { SettingsHolder } from '../settings.ts';
import { samplePeriodically } from './sample-periodically.ts';
import type { StorageMetrics } from './storage-metrics.ts';

/** The longest time by which a slow Consul or disk delays the status. */
const REFRESH_WAIT_MS = 500;
const RECONNECT_MS = 20_000;

interface HealthSources {
  readonly opened: Pick<OpenedPartitions, 'store' | 'shared' | 'finder' | 'partitions'> & {
    readonly storageMetrics: StorageMetrics;
  };
  /** `--consul-url`, or its default. */
  readonly consulUrl: string | undefined;
  readonly settings: Pick<SettingsHolder, 'routing'>;
  readonly configSync: ConfigSyncContact;
  readonly guardedClock: GuardedClock;
}

export class BrokerHealth {
  #lockedOut: StatusAnswer['lockedOut'];
  #lookup: Promise<unknown> | undefined;

  constructor(
    private readonly service: ServiceProcess<BrokerConfig>,
    private readonly sources: HealthSources,
  ) {}

  /** Exports the results of the checks. @param readStatus includes the fields of {@link read}. */
  publish(readStatus: () => Partial<StatusAnswer>): void {
    const { config, metrics, readiness, logger, lifecycle } = this.service;
    const { guardedClock } = this.sources;
    publishChecks(metrics, clock, () => {
      const { hold = null } = guardedClock;
      const time = { timeMs: guardedClock.wall.nowMs(), guardedMs: guardedClock.nowMs(), hold };
      return { brokers: [{ name: 'broker', ...readiness.report(), status: readStatus(), clock: time }] };
    });
    if (config.formerListen !== undefined)
      void samplePeriodically({ clock, logger, signal: lifecycle.signal }, () => this.#countLockedOut());
  }

  /** Updates the parts that need I/O. Never rejects. */
  async refresh(): Promise<void> {
    const done = new AbortController();
    const updates = Promise.allSettled([this.#findConfigSync(), this.#countLockedOut()]);
    await Promise.race([updates, sleep(clock, REFRESH_WAIT_MS, done.signal)]);
    done.abort();
  }

  read(): Pick<StatusAnswer, 'backends' | 'lockedOut' | 'formerHosts' | 'redisWarnings'> {
    const silent = this.sources.opened.finder.listSilent();
    const [example] = silent;
    return {
      backends: [...this.#listStores(), ...this.#listConfiguration()],
      lockedOut: this.#lockedOut,
      redisWarnings: listRedisWarnings(this.sources.opened.storageMetrics.probes, this.forecastRedis()),
      formerHosts: example === undefined ? undefined : { hosts: silent.length, example },
    };
  }

  /** The history grows until the first host has reported for the longest retention. */
  forecastRedis(): MemoryForecast[] {
    const { partitions, storageMetrics } = this.sources.opened;
    if (storageMetrics.probes.length === 0) return [];
    let firstMs = clock.nowMs();
    for (const { replica } of partitions.local.values())
      for (const { firstSeenMs } of replica.state.hosts.values()) firstMs = Math.min(firstMs, firstSeenMs);
    return storageMetrics.forecastRedis(firstMs + this.sources.settings.routing().historyMs - clock.nowMs());
  }

  /** Concurrent requests share one query. An unreachable Consul is not queried. */
  async #findConfigSync(): Promise<void> {
    if (!readConnection(this.service.metrics, 'consul')?.isUp) return;
    this.#lookup ??= this.sources.configSync.finder.find().finally(() => (this.#lookup = undefined));
    await this.#lookup;
  }

  async #countLockedOut(): Promise<void> {
    const { formerListen } = this.service.config;
    if (formerListen === undefined) return;
    const { accessFile, flags, movedAtMs } = parseFormerListen(formerListen);
    const { ClosedEnrolment } = await import('@ringwatch/enrolment');
    const listing = await new ClosedEnrolment(accessFile, clock).list();
    const isMoved = movedAtMs !== undefined;
    const joined = listing.hosts.filter(({ state }) => state === 'active');
    const { length: hosts } = joined.filter(({ hostId }) => !isMoved || this.#isSilent(hostId, movedAtMs));
    this.#lockedOut = hosts === 0 ? undefined : { hosts, flags, ...(isMoved && { isMoved }) };
  }

  /** Whether the host has reported only before `sinceMs`, although it has had time to reconnect. */
  #isSilent(hostId: string, sinceMs: number): boolean {
    if (clock.nowMs() - sinceMs < RECONNECT_MS) return false;
    const { partitions } = this.sources.opened;
    const host = partitions.local.get(partitions.partitionOf(hostId))?.replica.state.hosts.get(hostId);
    return host !== undefined && host.retirement === undefined && host.lastSeenMs < sinceMs;
  }

  #listStores(): Backend[] {
    const { redisUrl = '' } = this.service.config;
    const { store, storageMetrics, shared } = this.sources.opened;
    const stores: Backend[] = store.kind === 'embedded' ? [{ use: 'history', kind: 'embedded' }] : [];
    for (const { cluster, servers } of storageMetrics.probes) {
      const identity =
        cluster === MAIN_CLUSTER ? { address: withoutCredentials(redisUrl) } : { name: cluster };
      const primaries = servers?.flatMap(({ address }) => address ?? []);
      stores.push({ use: 'history', kind: 'redis', ...identity, primaries, isUp: servers !== undefined });
    }
    for (const [name, { problem }] of shared.statuses)
      if (ownerOfBucket(name) === undefined)
        stores.push({ use: 'history', kind: 's3', name, isUp: problem === undefined });
    return stores;
  }

  #listConfiguration(): Backend[] {
    const { config, metrics } = this.service;
    const { redisUrl = '', configRedisUrl = redisUrl } = config;
    const { consulUrl } = this.sources;
    const { finder, isUp } = this.sources.configSync;
    const address = finder.lastKnown[0]?.url;
    const backends: Backend[] = [];
    if (consulUrl !== undefined) {
      const source = withoutCredentials(consulUrl);
      // config-sync serves its embedded store on its own port. Its host may have several names.
      const isOwnPort = address !== undefined && portOf(address) === portOf(source);
      const kind = isOwnPort || config.consulUrl === undefined ? 'embedded' : 'consul';
      backends.push({
        use: 'configuration',
        kind,
        address: source,
        isUp: readConnection(metrics, 'consul')?.isUp,
      });
    }
    const copy = readConnection(metrics, 'redis_config');
    if (copy !== undefined)
      backends.push({
        use: 'copy',
        kind: 'redis',
        address: withoutCredentials(configRedisUrl),
        isUp: copy.isUp,
      });
    if (address !== undefined || isUp !== undefined)
      backends.push({ use: 'config-sync', kind: 'config-sync', address, isUp });
    return backends;
  }
}

function portOf(url: string): string {
  return url.slice(url.lastIndexOf(':'));
}
