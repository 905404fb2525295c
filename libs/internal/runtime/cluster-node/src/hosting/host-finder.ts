/**
 * Rebuilds the host table after the log was lost. Each host that a store knows and the new log does not is
 * restored by submitting its newest report again, and its oldest and newest samples.
 *
 * In a new cluster, and in a partition that has restarted empty, each broker searches by itself, and its
 * queries have a gap until it has finished. The submissions are idempotent.
 */
import type { BlockOrigin } from '@ringwatch/history-blocks';
import { Fault, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { Block, encodeBlock, type Report } from '@ringwatch/metrics';
import { rollupStoreOf, type MetricsStore } from '@ringwatch/metrics-store';
import { ReportStatus, type PartitionState } from '@ringwatch/partition';
import type { Missing, PartitionReplica } from '@ringwatch/replica';
import type { SealedHistory } from '@ringwatch/sealing';
import type { WriteRouter } from '../routing/write-router.ts';
import type { ReplicaSet } from './replica-set.ts';
import { readSpan, type PagedStore } from './stored-span.ts';

export interface HostFinderOptions {
  readonly partitions: Pick<ReplicaSet, 'local' | 'partitionOf'>;
  readonly writes: Pick<WriteRouter, 'submit' | 'submitSamples'>;
  /** True until `onSearched` has been called in any run since the bootstrap. */
  readonly isNewCluster: boolean;
  readonly onSearched: () => Promise<void>;
  /** Returns the time at which a recovery last restarted the partition empty. */
  readonly restartedAtMs: (partition: number) => number | undefined;
  /** Returns the stores to search. */
  readonly stores: () => readonly MetricsStore[];
  readonly blocks?: Pick<SealedHistory, 'listHosts' | 'readableOf'>;
  /** Lists the blocks that a former cluster has left in Redis. It rejects until they are listed. */
  readonly takeOver?: (partition: number) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const SEARCH_EVERY_MS = 2_000;
/** The interval while queries wait for the search. */
const URGENT_EVERY_MS = 50;
const QUERY_WAIT_MS_MAX = 2_000;
/** How long after startup a store that is configured later is still searched. */
const SEARCH_MS_MAX = 600_000;
const PAGE = 100;

export class HostFinder {
  readonly #options: HostFinderOptions;
  readonly #startedMs: number;
  /** For each partition with a new log, the stores that were already searched. */
  readonly #searched = new Map<number, Set<MetricsStore>>();
  /** The timestamp of each restored report, by host id. */
  readonly #restored = new Map<string, number>();
  /** The partitions whose hosts have all been restored. */
  readonly #complete = new Set<number>();
  #isNewCluster: boolean;
  /** Why the last search has failed. */
  #failure: string | undefined;
  #cancel = (): void => undefined;
  #searching: Promise<void> | undefined;
  #isOver = false;

  constructor(options: HostFinderOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
    this.#isNewCluster = options.isNewCluster;
    this.#schedule();
  }

  /** True while the stores may have hosts that a local replica does not know. */
  get isPending(): boolean {
    return this.#options.partitions.local.keys().some((partition) => this.#isPending(partition));
  }

  /** Waits briefly for a pending search of the partitions. @returns the gap if it has not finished. */
  async awaitSearch(partitions: readonly number[]): Promise<Missing | undefined> {
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + QUERY_WAIT_MS_MAX;
    while (partitions.some((partition) => this.#isPending(partition))) {
      if (this.#failure !== undefined || clock.monotonicMs() >= untilMs) {
        const why = `the hosts of earlier history are not known yet: ${this.#failure ?? 'retry shortly'}`;
        return { what: 'history', why, cause: this.#failure === undefined ? 'behind' : 'unavailable' };
      }
      await sleep(clock, URGENT_EVERY_MS);
    }
    return undefined;
  }

  #isPending(partition: number): boolean {
    if (this.#complete.has(partition)) return false;
    if (this.#isNewCluster) return true;
    const hasRestarted = (this.#options.restartedAtMs(partition) ?? 0) > this.#startedMs;
    return hasRestarted && this.#options.partitions.local.get(partition)?.replica.targets.isShared === true;
  }

  /** Returns the restored hosts that have neither reported since, nor been retired or deleted. */
  listSilent(): string[] {
    const { partitions } = this.#options;
    for (const [hostId, timestamp] of this.#restored) {
      const host = partitions.local.get(partitions.partitionOf(hostId))?.replica.state.hosts.get(hostId);
      const isSilent = host?.latestTimestamp === timestamp && host.retirement === undefined;
      if (!isSilent) this.#restored.delete(hostId);
    }
    return [...this.#restored.keys()];
  }

  /** Resolves after the last read and submission. */
  async stop(): Promise<void> {
    this.#isOver = true;
    this.#cancel();
    await this.#searching;
  }

  #schedule(): void {
    if (this.#isOver) return;
    const isUrgent = this.isPending && this.#failure === undefined;
    this.#cancel = this.#options.clock.after(isUrgent ? URGENT_EVERY_MS : SEARCH_EVERY_MS, () => {
      this.#searching = this.#searchStores().then(() => this.#schedule());
    });
  }

  async #searchStores(): Promise<void> {
    const { partitions, stores, clock } = this.#options;
    for (const partition of this.#searched.keys()) {
      if (partitions.local.has(partition)) continue;
      this.#searched.delete(partition);
      this.#complete.delete(partition);
    }
    if (!this.isPending && clock.nowMs() - this.#startedMs > SEARCH_MS_MAX) return;
    // An embedded store knows its progress only after an interrupted drop of the partition has finished.
    for (const [partition, { replica, hasCaughtUp }] of partitions.local) {
      if (!hasCaughtUp || !replica.flush.knowsTarget || this.#searched.has(partition)) continue;
      if (this.#isPending(partition) || (replica.isLeading && this.#isNewLog(replica.state)))
        this.#searched.set(partition, new Set());
    }
    if (this.#searched.size === 0) return;
    const current = stores();
    let failure: string | undefined;
    for (const store of current)
      await this.#searchOnce(store).catch((error: unknown) => (failure = toFault(error).detail));
    this.#failure = failure;
    if (this.#isOver) return;
    for (const [partition, searched] of this.#searched)
      if (current.every((store) => searched.has(store))) this.#complete.add(partition);
    if (!this.#isNewCluster || this.isPending) return;
    this.#isNewCluster = false;
    // After a failure, the next start searches again.
    await this.#options.onSearched().catch(() => undefined);
  }

  /** Searches a store for the partitions that it has not been searched for. */
  async #searchOnce(store: MetricsStore): Promise<void> {
    const lost = [...this.#searched].flatMap(([partition, known]) => (known.has(store) ? [] : [partition]));
    if (lost.length === 0) return;
    if (store.kind === 'redis') for (const partition of lost) await this.#options.takeOver?.(partition);
    const found = await this.#search(store, new Set(lost));
    for (const partition of lost) this.#searched.get(partition)?.add(store);
    if (found > 0) this.#options.logger.warn({ found }, 'the log is new; restored hosts from the store');
  }

  /** @returns how many hosts were found. */
  async #search(store: MetricsStore, lost: ReadonlySet<number>): Promise<number> {
    const found = new Set<string>();
    const search = async (list: MetricsStore['hostIds'], find: (hostId: string) => Promise<boolean>) => {
      for (let offset = 0, more = true; more && !this.#isOver; offset += PAGE) {
        const hostIds = await list(offset, PAGE);
        more = hostIds.length === PAGE;
        await Promise.all(hostIds.map(async (hostId) => (await find(hostId)) && found.add(hostId)));
      }
    };
    const searchBlocks = async (
      origin: BlockOrigin,
      find: (hostId: string, lastMs: number) => Promise<boolean>,
    ) => {
      for (const partition of lost) {
        const hosts = (await this.#options.blocks?.listHosts(partition, origin)) ?? new Map<string, number>();
        const hostIds = [...hosts.keys()];
        await search(
          async (offset, limit) => hostIds.slice(offset, offset + limit),
          (hostId) => find(hostId, hosts.get(hostId) as number),
        );
      }
    };
    await search(store.hostIds.bind(store), (hostId) =>
      this.#find(hostId, lost, async () => (await store.host(hostId))?.latest),
    );
    // The store has no record of a host whose history arrived as copied blocks.
    await searchBlocks('reported', (hostId, lastMs) =>
      this.#find(hostId, lost, (replica) => readNewestReport(replica, hostId, lastMs)),
    );
    if (!isPaged(store)) return found.size;
    const findSamples = (hostId: string): Promise<boolean> => this.#findSamples(hostId, store, lost);
    await search(store.pageHostIds.bind(store), findSamples);
    await searchBlocks('imported', findSamples);
    return found.size;
  }

  /** Returns true if the whole log was written after this process started. */
  #isNewLog({ firstIndex, hosts }: PartitionState): boolean {
    if (firstIndex > 1) return false;
    for (const { firstSeenMs } of hosts.values()) if (firstSeenMs < this.#startedMs) return false;
    return true;
  }

  /** Restores a host's newest report. Returns false if the log has one, or the host is not searched. */
  async #find(
    hostId: string,
    lost: ReadonlySet<number>,
    readLatest: (replica: Pick<PartitionReplica, 'targets'>) => Promise<Report | undefined>,
  ): Promise<boolean> {
    const { partitions } = this.#options;
    const partition = partitions.partitionOf(hostId);
    const isMissing = (): boolean => {
      const state = partitions.local.get(partition)?.replica.state;
      return (
        state !== undefined &&
        state.hosts.get(hostId)?.latestSchema === undefined &&
        !state.forgotten.has(hostId)
      );
    };
    const replica = lost.has(partition) ? partitions.local.get(partition)?.replica : undefined;
    if (replica === undefined || !isMissing()) return false;
    const latest = await readLatest(replica);
    if (latest === undefined || !isMissing()) return false;
    const block = new Block(encodeBlock([latest]));
    const selection = { block, schemas: [latest.schema], records: [block.start] };
    const { statuses } = await this.#options.writes.submit(partition, selection);
    if (statuses[0] === ReportStatus.hostQuota)
      throw new Fault('resource_exhausted', 'the stored hosts exceed limits.newHostsPerHourMax; raise it');
    // Another broker has restored the host.
    if (statuses[0] === ReportStatus.duplicate) return false;
    // Imported reports state no interval, and their hosts are not expected to return.
    if (latest.intervalMs) this.#restored.set(hostId, latest.timestamp);
    return true;
  }

  /** Restores the time span of a host's samples, even if its sender has already sent newer ones. */
  async #findSamples(
    hostId: string,
    store: MetricsStore & PagedStore,
    lost: ReadonlySet<number>,
  ): Promise<boolean> {
    const { partitions, blocks, clock } = this.#options;
    const partition = partitions.partitionOf(hostId);
    const replica = lost.has(partition) ? partitions.local.get(partition)?.replica : undefined;
    if (replica === undefined || replica.state.forgotten.has(hostId)) return false;
    const knownSinceMs = replica.state.hosts.get(hostId)?.samples?.firstMs ?? Infinity;
    // Only the replica's target also reads the blocks.
    const hasBlocks = store.kind === 'embedded' || (blocks?.readableOf(partition).length ?? 0) > 0;
    const target = hasBlocks ? replica.targets.soleHistoryOf(hostId)?.target : undefined;
    const rollups = target?.sampleRollups ?? rollupStoreOf(store);
    const span = await readSpan(target?.samples ?? store, rollups, hostId, knownSinceMs, clock.nowMs());
    if (span === undefined || replica.state.forgotten.has(hostId)) return false;
    return (
      (await this.#options.writes.submitSamples(partition, { hosts: [span], metadata: [] })).accepted > 0
    );
  }
}

/** @param lastMs the time of the host's last row in the blocks. */
async function readNewestReport(
  replica: Pick<PartitionReplica, 'targets'>,
  hostId: string,
  lastMs: number,
): Promise<Report | undefined> {
  const target = replica.targets.soleHistoryOf(hostId)?.target;
  // The index rounds the timestamps of reports.
  const stored = await target?.range(hostId, (lastMs - 1) / 1_000, Infinity, Infinity);
  return stored?.reports.at(-1);
}

function isPaged(store: MetricsStore): store is MetricsStore & PagedStore {
  return 'pageHostIds' in store;
}
