/** The read port over the replicas of this process. Reads run on the main thread, in short time slices. */
import type { Clock } from '@ringwatch/kernel';
import type { HostRecord } from '@ringwatch/partition';
import type { Missing, Replica } from '@ringwatch/replica';
import type { ChunkCache } from '../cache/chunk-cache.ts';
import { Pacer } from '../pacer.ts';
import { expiryOf, type Expiry } from '../retention/expiry.ts';
import { RetentionHistory } from '../retention/retention-history.ts';
import { readCohorts, readHosts } from './host-reads.ts';
import { scanLocally } from './local-scan.ts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from './partition-reader.ts';
import { readReports } from './report-reads.ts';
import { readRevisions } from './revision-reads.ts';
import { readRollups } from './rollup-reads.ts';
import { readStatuses, type ReplicaHosting } from './status-reads.ts';
import { readSummaries } from './summary-reads.ts';

/** The partitions that a broker hosts. */
export interface HostedPartitions {
  /** @throws {Fault} if the partition has stopped. */
  replica(partition: number): Replica;
  /**
   * Waits until the replica has applied every report that was acknowledged before the call.
   * @returns a gap if that cannot be confirmed, or if the partition has stopped.
   */
  catchUp(partition: number): Promise<readonly Missing[]>;
  /** Without it, the read `partitions` reports zeros. */
  hostingOf?(partition: number): ReplicaHosting;
}

/** The arguments of each kind of local read. */
export interface LocalRead {
  readonly partitions: readonly number[];
  /** @throws {Fault} if the partition has stopped. */
  readonly replicaAt: (partition: number) => Replica;
  readonly expiryOf: (replica: Replica, host: HostRecord, nowMs: number) => Expiry;
  /** The requested partitions, caught up, without the partitions that have stopped. */
  readonly replicas: readonly Replica[];
  /** The same replicas, by partition number. */
  readonly byPartition: ReadonlyMap<number, Replica>;
  readonly hostingOf: (partition: number) => ReplicaHosting;
  /** The gaps found while catching up. The read must pass them on. */
  readonly gaps: readonly Missing[];
  /** Call between steps. It yields to the event loop when the time slice ends, and throws after an abort. */
  readonly pause: () => Promise<void> | undefined;
  readonly clock: Clock;
  readonly chunkCache: ChunkCache | undefined;
}

type LocalReads = {
  readonly [K in ReadKind]: (
    request: Reads[K]['request'],
    read: LocalRead,
  ) => AsyncIterable<Reads[K]['batch']>;
};

const READS: LocalReads = {
  scan: scanLocally,
  hosts: readHosts,
  cohorts: readCohorts,
  reports: readReports,
  revisions: readRevisions,
  summaries: readSummaries,
  rollups: readRollups,
  partitions: readStatuses,
};

const UNKNOWN_HOSTING: ReplicaHosting = { leader: 0, term: 0, historyBytes: 0 };

/** An acknowledgement needs several event-loop ticks, and each tick may contain one slice. */
const SLICE_MS = 1;

export function isReadKind(kind: string): kind is ReadKind {
  return Object.hasOwn(READS, kind);
}

export class LocalReader implements PartitionReader {
  readonly #pacer: Pacer;

  /** @param defer runs a function in the next event-loop tick: `setImmediate`. */
  constructor(
    private readonly partitions: HostedPartitions,
    private readonly clock: Clock,
    defer: (run: () => void) => void,
    private readonly retention = new RetentionHistory(),
    private readonly chunkCache?: ChunkCache,
  ) {
    this.#pacer = new Pacer({ clock, defer, sliceMs: SLICE_MS });
  }

  async *read<K extends ReadKind>(
    { kind, partitions, request }: Read<K>,
    { signal, work = () => 0 }: ReadContext,
  ): AsyncGenerator<Reads[K]['batch']> {
    // Also stops the work that runs ahead, when the consumer leaves without aborting.
    let isClosed = false;
    const check = (): void => {
      signal.throwIfAborted();
      if (isClosed) throw new Error('the read is closed');
    };
    const pause = (): Promise<void> | undefined => {
      check();
      return this.#pacer.pause(work())?.then(check);
    };
    try {
      await pause();
      const awaited = 'allowsStale' in request && request.allowsStale ? [] : partitions;
      const gaps = (await Promise.all(awaited.map((partition) => this.partitions.catchUp(partition)))).flat();
      const byPartition = new Map(partitions.flatMap((partition) => this.#replicaOf(partition)));
      yield* READS[kind](request, {
        partitions,
        replicas: [...byPartition.values()],
        byPartition,
        hostingOf: (partition) => this.partitions.hostingOf?.(partition) ?? UNKNOWN_HOSTING,
        gaps,
        pause,
        clock: this.clock,
        chunkCache: this.chunkCache,
        replicaAt: (partition) => this.partitions.replica(partition),
        expiryOf: (replica, { hostId, firstSeenMs }, nowMs) => {
          const [retentionMs, past] = [replica.retentionMsOf(hostId), this.retention.pastOf(hostId)];
          return expiryOf({ firstSeenMs, retentionMs, past }, nowMs);
        },
      });
    } finally {
      isClosed = true;
    }
  }

  #replicaOf(partition: number): [number, Replica][] {
    try {
      return [[partition, this.partitions.replica(partition)]];
    } catch {
      return []; // `catchUp` has reported the stopped partition.
    }
  }
}
