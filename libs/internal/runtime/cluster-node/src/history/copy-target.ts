import type { EmbeddedPartitions } from '@ringwatch/metrics-store';
import type { SealedStore } from '@ringwatch/sealing';
import type { CopyPace } from './copy-pace.ts';
import type { HistoryCall } from './history-rpc.ts';
import type { MovedReplica } from './moved-replica.ts';

/** The local replica and store that receive a partition's history. */
export interface CopyTarget extends CopyPace {
  readonly partition: number;
  readonly replica: MovedReplica;
  readonly store: EmbeddedPartitions;
  readonly sealed?: SealedStore | undefined;
  readonly call: HistoryCall;
  /** True for a new copy that is not a rebuild. It must not make the store evict anything. */
  readonly isMove: () => boolean;
  /** Aborted when the replica is closed or replaced. */
  readonly signal: AbortSignal;
}
