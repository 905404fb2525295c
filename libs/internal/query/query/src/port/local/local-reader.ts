/** The read port over the replicas of this process. Reads run on the main thread, in short time slices. */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Missing, ReplicaReader } from '@ringwatch/replica';
import { expiryOf, withRollupsSince } from '../../model/expiry.ts';
import { Pacer } from '../../runtime/pacer.ts';
import type { PartitionReader, Read, ReadContext, ReadKind, Reads } from '../partition-reader.ts';
import type { HostedPartitions } from '../read-barrier.ts';
import type { Refusal, ReplicaSource, RoutedRead, SourceMessage } from '../replica-source.ts';
import { ROUTED_KINDS } from '../routing/routed-kinds.ts';
import type { RunSealedQuery } from '../sealed-batch.ts';
import type { ReplicaHosting } from '../status-batch.ts';
import { readBlocks } from './block-reads.ts';
import type { ChunkCache } from './chunk-cache.ts';
import { readFragment } from './fragment-reads.ts';
import { readCohorts, readHosts } from './host-reads.ts';
import type { LocalRead, RunFragmentQuery } from './local-read.ts';
import { scanLocally } from './local-scan.ts';
import { readReports } from './report-reads.ts';
import { RetentionHistory } from './retention-history.ts';
import { readRevisions } from './revision-reads.ts';
import { readRollups } from './rollup-reads.ts';
import { readSealed } from './sealed-reads.ts';
import { readStatuses } from './status-reads.ts';
import { readSummaries } from './summary-reads.ts';
import { newestOf } from './scan-batcher.ts';

interface Session extends Pick<LocalRead, 'pause' | 'signal'> {
  /** @throws {Fault} if this broker has not served all partitions ever since the read began. */
  readonly checkTenures: () => void;
  readonly close: () => void;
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
  fragment: readFragment,
  blocks: readBlocks,
  sealed: readSealed,
};

const UNKNOWN_HOSTING: ReplicaHosting = { leader: 0, term: 0, historyBytes: 0 };

/** An acknowledgement needs several event-loop ticks, and each tick may contain one slice. */
const SLICE_MS = 1;
const SLICE_MS_MAX = 25;

export class LocalReader implements PartitionReader, ReplicaSource {
  readonly #pacer: Pacer;

  /** @param defer runs a function in the next event-loop tick: `setImmediate`. */
  constructor(
    private readonly partitions: HostedPartitions,
    private readonly clock: Clock,
    defer: (run: () => void) => void,
    private readonly retention = new RetentionHistory(),
    private readonly chunkCache?: ChunkCache,
    private readonly runFragment?: RunFragmentQuery,
    private readonly runSealed?: RunSealedQuery,
  ) {
    this.#pacer = new Pacer({ clock, defer, sliceMs: SLICE_MS, sliceMsMax: SLICE_MS_MAX });
  }

  /**
   * @throws {Fault} `unavailable` (`partition_not_hosted`) if a replica is absent, or is dropped meanwhile.
   */
  async *read<K extends ReadKind>(read: Read<K>, context: ReadContext): AsyncGenerator<Reads[K]['batch']> {
    const session = this.#open(read.partitions, context);
    try {
      await session.pause();
      const gaps = await Promise.all(
        read.partitions.map((partition) => this.#catchUp(read, partition, context)),
      );
      yield* this.#run(read, { ...session, gaps: gaps.flat(), isRouted: false });
    } finally {
      session.close();
    }
  }

  /**
   * Serves a routed reader: refuses the partitions of which another replica may have more, and reads the
   * rest.
   */
  async *serve<K extends ReadKind>(
    read: RoutedRead<K>,
    context: ReadContext,
  ): AsyncGenerator<SourceMessage<K>> {
    const offers = await Promise.all(
      read.partitions.map((partition) => this.#refusalOf(read, partition, context)),
    );
    const partitions = read.partitions.filter((_, i) => offers[i] === undefined);
    const session = this.#open(partitions, context);
    try {
      yield { refusals: offers.filter((refusal) => refusal !== undefined) };
      if (partitions.length === 0) return;
      await session.pause();
      const gaps = read.lastResortGaps ?? [];
      for await (const batch of this.#run({ ...read, partitions }, { ...session, gaps, isRouted: true }))
        yield { batch };
    } finally {
      session.close();
    }
  }

  async #refusalOf<K extends ReadKind>(
    read: RoutedRead<K>,
    partition: number,
    context: ReadContext,
  ): Promise<Refusal | undefined> {
    const tenure = this.#tenureOf(partition);
    if (tenure === undefined) return { partition };
    const gaps = read.lastResortGaps === undefined ? await this.#catchUp(read, partition, context) : [];
    const [[, replica] = []] = this.#tenureOf(partition) === tenure ? this.#replicaOf(partition) : [];
    if (replica === undefined) return { partition };
    if (read.lastResortGaps !== undefined) return undefined;
    const knowsGap = replica.flush.knowsTarget && !replica.flush.isTargetBehind;
    const gapEnd = (knowsGap ? replica.flush.lostUntil : replica.nowMs / 1_000) ?? -Infinity;
    const lostUntil = gapEnd >= ROUTED_KINDS[read.kind].historyStart(read.request) ? gapEnd : 0;
    return gaps.length === 0 && lostUntil === 0 ? undefined : { partition, degraded: { gaps, lostUntil } };
  }

  async #catchUp(
    { request }: Read,
    partition: number,
    { barrier }: ReadContext,
  ): Promise<readonly Missing[]> {
    if ('allowsStale' in request && request.allowsStale) return [];
    return barrier ? barrier.catchUp(this.partitions, partition) : this.partitions.catchUp(partition);
  }

  #open(partitions: readonly number[], { signal, work = () => 0 }: ReadContext): Session {
    const tenures = partitions.map((partition) => this.#tenureOf(partition));
    // Also stops the work that runs ahead, when the consumer leaves without aborting.
    let isClosed = false;
    const check = (): void => {
      signal.throwIfAborted();
      if (isClosed) throw new Error('the read is closed');
    };
    return {
      signal,
      pause: () => {
        check();
        return this.#pacer.pause(work())?.then(check);
      },
      checkTenures: () => {
        const lost = partitions.find((one, i) => !tenures[i] || this.#tenureOf(one) !== tenures[i]);
        if (lost === undefined) return;
        const detail = `cannot read partition ${lost}: this broker no longer serves it; retry the query`;
        throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
      },
      close: () => void (isClosed = true),
    };
  }

  async *#run<K extends ReadKind>(
    { kind, partitions, request }: Read<K>,
    { checkTenures, ...session }: Session & Pick<LocalRead, 'gaps' | 'isRouted'>,
  ): AsyncGenerator<Reads[K]['batch']> {
    checkTenures();
    const byPartition = new Map(partitions.flatMap((partition) => this.#replicaOf(partition)));
    if (session.isRouted && byPartition.size < partitions.length)
      throw new Fault('unavailable', 'a partition has stopped during a read', {
        reason: 'partition_not_hosted',
      });
    const batches = READS[kind](request, {
      ...session,
      partitions,
      replicas: [...byPartition.values()],
      byPartition,
      hostingOf: (partition) => this.partitions.hostingOf?.(partition) ?? UNKNOWN_HOSTING,
      clock: this.clock,
      chunkCache: this.chunkCache,
      runFragment: this.runFragment,
      runSealed: this.runSealed,
      replicaAt: (partition) => this.partitions.replica(partition),
      expiryOf: (replica, host, nowMs) => {
        const { hostId, firstSeenMs, samples } = host;
        const newestMs = Math.max(newestOf(host) * 1_000, samples?.lastMs ?? 0);
        const retentionMs = replica.retentionMsOf(hostId);
        const past = this.retention.storedOf(replica, hostId);
        const { firstMs: oldestMs, firstResentMs: resentMs } = samples ?? {};
        const expiry = expiryOf({ firstSeenMs, retentionMs, past, oldestMs, resentMs, newestMs }, nowMs);
        return withRollupsSince(expiry, this.retention.rollupsSinceMs(nowMs));
      },
    });
    // The history of a dropped replica is deleted, which a store read cannot tell from a host without data.
    try {
      for await (const batch of batches) {
        checkTenures();
        yield batch;
      }
    } catch (error) {
      checkTenures();
      throw error;
    }
    checkTenures();
  }

  #tenureOf(partition: number): object | undefined {
    return this.partitions.tenureOf === undefined ? this : this.partitions.tenureOf(partition);
  }

  #replicaOf(partition: number): [number, ReplicaReader][] {
    try {
      return [[partition, this.partitions.replica(partition)]];
    } catch {
      return []; // `catchUp` has reported the stopped partition.
    }
  }
}
