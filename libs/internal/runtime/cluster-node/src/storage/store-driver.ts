/** The interface between the broker and one kind of store (docs/internals/write-path.md). */
import type { Clock } from '@ringwatch/kernel';
import type { MetricsStore, StorageClusters, StoredLifetimes, TargetScope } from '@ringwatch/metrics-store';
import type { Claimant } from '@ringwatch/metrics-store/ownership';
import type { SealedHistory, SealedStore, SealingGuards, TargetParts } from '@ringwatch/sealing';
import type { StorageOptions } from './storage-options.ts';

export interface StoreContext
  extends
    Pick<TargetScope, 'clusterId' | 'partitions' | 'before'>,
    Pick<
      StorageOptions,
      'config' | 'logLimit' | 'settings' | 's3Variables' | 'workerUrls' | 'logger' | 'onBroken'
    > {
  /** The clock by which data expires. */
  readonly clock: Clock;
  readonly guards: SealingGuards;
  readonly claimant: Claimant;
  /** Includes this broker. */
  readonly countBrokersOnDisk: () => number;
  readonly onCorrupt: (detail: string) => void;
}

export interface StoreBackend {
  /** The main store. */
  readonly store: MetricsStore;
  /** Only Redis has storage clusters. */
  readonly clusters?: StorageClusters | undefined;
  /** Only the embedded store has local history blocks. */
  readonly sealed?: SealedStore | undefined;
  /** Returns the parts of a partition's target. A store without storage clusters has one tier. */
  readonly targetParts: (scope: TargetScope, tier: string, blocks: SealedHistory) => TargetParts;
  /** Used only when an operator applies a retention to stored data. */
  readonly lifetimesOf: (tier: string) => StoredLifetimes;
  readonly close: () => Promise<void>;
}

export interface StoreDriver {
  readonly kind: MetricsStore['kind'];
  open(context: StoreContext): Promise<StoreBackend>;
}
