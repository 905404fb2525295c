/** The Redis storage tiers of a broker. Each tier is opened on first use. */
import { Semaphore } from '@ringwatch/kernel';
import { clusterOf, MAIN_CLUSTER } from '@ringwatch/partition';
import type { ServerInfo } from '@ringwatch/redis-client';
import type { MetricsStore } from '../metrics-store.ts';
import { canSeal } from '../redis/redis-fitness.ts';
import { ConfiguredStore, type ConfiguredStoreOptions } from './configured-store.ts';

/** Limit on concurrent writes to a Redis tier. With fewer, the broker and Redis wait for each other. */
export const REDIS_WRITES_MAX = 8;

export interface OpenTier<Store extends MetricsStore = MetricsStore> {
  readonly store: Store;
  /** Limits concurrent writes to this tier, so that a slow tier does not block the others. */
  readonly slots: Semaphore;
}

export interface ClusterServers {
  readonly cluster: string;
  /** Undefined if a primary did not respond. */
  readonly servers: readonly ServerInfo[] | undefined;
}

export class StorageClusters {
  readonly #open = new Map<string, OpenTier<ConfiguredStore>>();
  readonly #canSeal = new Map<string, boolean>();

  constructor(private readonly options: Omit<ConfiguredStoreOptions, 'cluster' | 'isPacked'>) {}

  /** Returns a tier by its name in the log: `CLUSTER` for raw reports, `CLUSTER/packed` for history. */
  get(tier: string): OpenTier<ConfiguredStore> {
    const known = this.#open.get(tier);
    if (known !== undefined) return known;
    const cluster = clusterOf(tier);
    const store = new ConfiguredStore({ ...this.options, cluster, isPacked: tier !== cluster });
    const open = { store, slots: new Semaphore(REDIS_WRITES_MAX) };
    this.#open.set(tier, open);
    return open;
  }

  /** Why one of the databases may not be used, with the remedy. */
  get refusal(): string | undefined {
    return this.#open.values().find(({ store }) => store.refusal !== undefined)?.store.refusal;
  }

  /** The verdict of the last {@link readServers} that reached the cluster. Undefined before that. */
  canSeal(cluster: string): boolean | undefined {
    return this.#canSeal.get(cluster);
  }

  /** Reads INFO from the primaries of each open cluster. A cluster that was deconfigured is skipped. */
  readServers(): Promise<readonly ClusterServers[]> {
    const { settings } = this.options;
    const configured = [...this.#open].filter(
      ([tier]) => tier === MAIN_CLUSTER || settings.storageCluster(tier) !== undefined,
    );
    const reads = configured.map(async ([cluster, { store }]) => {
      const servers = await store.readServers().catch(() => undefined);
      if (servers !== undefined) this.#canSeal.set(cluster, canSeal(servers));
      return { cluster, servers };
    });
    return Promise.all(reads);
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#open.values(), ({ store }) => store.close()));
  }
}
