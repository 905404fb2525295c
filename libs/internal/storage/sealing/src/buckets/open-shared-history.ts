/** Connects a store to the shared buckets. */
import { BucketSet, type Bucket, type BucketAddress } from '@ringwatch/history-blocks';
import type { Clock } from '@ringwatch/kernel';
import type { StorageClusters } from '@ringwatch/metrics-store';
import { SealedHistory } from '../sealed-history.ts';
import { SealedStore } from '../sealed-store.ts';
import type { HistorySupply } from './history-supply.ts';
import { RedisSealer } from './redis-sealer.ts';
import { SharedHistory, type SharedHistoryOptions } from './shared-history.ts';

export interface OpenSharedOptions extends Omit<SharedHistoryOptions, 'history' | 'buckets' | 'supply'> {
  readonly partitionCount: number;
  readonly clock: Clock;
  /** The Redis to which an embedded store may switch. */
  readonly nextStore?: StorageClusters | undefined;
  /** Lets tests with Redis inject faults. */
  readonly openBucket?: (address: BucketAddress) => Bucket;
}

export interface OpenedHistory {
  readonly history: SealedHistory;
  /** Close them after the last read. */
  readonly buckets: BucketSet;
  readonly shared: SharedHistory;
}

/** The windows of a store that does not seal never wait for a bucket. */
const NO_SUPPLY: HistorySupply = { transfer: async () => Infinity };

/** @param store undefined for a store that does not seal. */
export function openSharedHistory(
  store: SealedStore | StorageClusters | undefined,
  options: OpenSharedOptions,
): OpenedHistory {
  if (store instanceof SealedStore) {
    const { history, buckets, uploader } = store;
    const next = createSealer(options.nextStore);
    const supply: HistorySupply = {
      transfer: (pass) => (pass.replica.targets.isShared ? next : uploader).transfer(pass),
    };
    const shared = new SharedHistory({ ...options, history, buckets, supply });
    store.isBucketFailing = () => shared.problem !== undefined;
    return { history, buckets, shared };
  }
  const { partitionCount, clock, openBucket } = options;
  const buckets = new BucketSet({ open: openBucket });
  const history = new SealedHistory({ bucket: buckets, partitionCount, catalogues: [], clock });
  const supply = createSealer(store);
  return { history, buckets, shared: new SharedHistory({ ...options, history, buckets, supply }) };
}

function createSealer(clusters: StorageClusters | undefined): HistorySupply {
  return clusters === undefined ? NO_SUPPLY : new RedisSealer((tier) => clusters.get(tier).store.settled);
}
