/** The interface between the broker and one kind of store (docs/internals/write-path.md). */
import type { Clock, Fault, Logger } from '@ringwatch/kernel';
import type { MetricsStore } from '@ringwatch/metrics-store';
import type { StorageClusters, StoredLifetimes, TargetScope } from '@ringwatch/metrics-store/internal';
import type { Target } from '@ringwatch/replica/internal';
import type { SealedHistory, SealedStore } from '@ringwatch/sealing';
import type { BrokerConfig } from '../config.ts';
import type { SettingsHolder } from '../settings.ts';

export interface StoreContext extends Pick<TargetScope, 'clusterId' | 'partitions' | 'before'> {
  readonly config: BrokerConfig;
  readonly settings: SettingsHolder;
  /** The clock by which data expires. */
  readonly clock: Clock;
  readonly logger: Logger;
  readonly workerUrls: { readonly pack: URL; readonly block: URL };
  /** Call it when the store can no longer be written. The process then exits. */
  readonly onBroken: (fault: Fault) => void;
  readonly onCorrupt: (detail: string) => void;
}

export interface StoreBackend {
  /** The main store. */
  readonly store: MetricsStore;
  /** Only Redis has storage clusters. */
  readonly clusters?: StorageClusters | undefined;
  /** Only the embedded store has local history blocks. */
  readonly sealed?: SealedStore | undefined;
  /** Returns a partition's target. A store without storage clusters has one tier. */
  readonly targetOf: (scope: TargetScope, tier: string, blocks: SealedHistory) => Target;
  /** Used only when an operator applies a retention to stored data. */
  readonly lifetimesOf: (tier: string) => StoredLifetimes;
  readonly close: () => Promise<void>;
}

export interface StoreDriver {
  readonly kind: MetricsStore['kind'];
  open(context: StoreContext): Promise<StoreBackend>;
}
