/** The places that reports go to, each opened when it is first needed. */
import { Semaphore } from '@ringwatch/kernel';
import { clusterOf } from '@ringwatch/partition';
import type { MetricsStore } from '../index.ts';
import { ConfiguredStore, type ConfiguredStoreOptions } from './configured-store.ts';
import { REDIS_WRITES_MAX } from './store-target.ts';

export interface OpenTier<Store extends MetricsStore = MetricsStore> {
  readonly store: Store;
  /** Its writes take turns with one another, not with those to other places. */
  readonly slots: Semaphore;
}

export class StorageClusters {
  readonly #open = new Map<string, OpenTier<ConfiguredStore>>();

  constructor(private readonly options: Omit<ConfiguredStoreOptions, 'cluster' | 'isPacked'>) {}

  /** A place as the log names it: raw reports of a cluster, or its packed history. */
  get(place: string): OpenTier<ConfiguredStore> {
    const known = this.#open.get(place);
    if (known !== undefined) return known;
    const cluster = clusterOf(place);
    const store = new ConfiguredStore({ ...this.options, cluster, isPacked: place !== cluster });
    const open = { store, slots: new Semaphore(REDIS_WRITES_MAX) };
    this.#open.set(place, open);
    return open;
  }

  /** Of each cluster that was needed so far the one that knows all hosts. */
  get stores(): readonly MetricsStore[] {
    return [...this.#open].flatMap(([place, { store }]) => (place === clusterOf(place) ? [store] : []));
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#open.values(), ({ store }) => store.close()));
  }
}
