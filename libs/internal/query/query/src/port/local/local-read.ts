import type { Clock } from '@ringwatch/kernel';
import type { HostRecord } from '@ringwatch/partition';
import type { Missing, ReplicaReader, ReplicaView } from '@ringwatch/replica';
import type { Expiry } from '../../model/expiry.ts';
import type { FragmentQuery, FragmentResult } from '../fragment-batch.ts';
import type { RunSealedQuery } from '../sealed-batch.ts';
import type { ReplicaHosting } from '../status-batch.ts';
import type { ChunkCache } from './chunk-cache.ts';

export type RunFragmentQuery = (query: FragmentQuery, signal: AbortSignal) => Promise<FragmentResult>;

/** The arguments of each kind of local read. */
export interface LocalRead {
  readonly partitions: readonly number[];
  /** @throws {Fault} if the partition has stopped. */
  readonly replicaAt: (partition: number) => ReplicaReader;
  readonly expiryOf: (replica: ReplicaView, host: HostRecord, nowMs: number) => Expiry;
  /** The requested partitions, caught up, without the partitions that have stopped. */
  readonly replicas: readonly ReplicaReader[];
  /** The same replicas, by partition number. */
  readonly byPartition: ReadonlyMap<number, ReplicaReader>;
  readonly hostingOf: (partition: number) => ReplicaHosting;
  /** The gaps found while catching up. The read must pass them on. */
  readonly gaps: readonly Missing[];
  /** Call between steps. It yields to the event loop when the time slice ends, and throws after an abort. */
  readonly pause: () => Promise<void> | undefined;
  readonly signal: AbortSignal;
  readonly runFragment: RunFragmentQuery | undefined;
  readonly runSealed: RunSealedQuery | undefined;
  readonly clock: Clock;
  readonly chunkCache: ChunkCache | undefined;
  /** A routed scan ends a batch after each partition, so that the scans of several brokers can be merged. */
  readonly isRouted: boolean;
}
