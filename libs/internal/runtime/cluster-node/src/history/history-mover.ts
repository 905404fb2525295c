/**
 * Copies, verifies and drops the embedded history of this broker's partitions, and serves it to other
 * brokers. Partitions are copied one at a time, so the rate limit holds for the whole broker. With Redis,
 * every replica is complete at once, and a drop deletes nothing.
 *
 * Tested by history-mover.spec.ts.
 */
import type { ControlState } from '@ringwatch/cluster';
import type { HistoryPage, HistoryRequest } from '@ringwatch/contracts';
import { alignedDelayMs, Fault, wallMsOf, type Clock, type Logger } from '@ringwatch/kernel';
import type { EmbeddedPartitions } from '@ringwatch/metrics-store';
import type { SealedStore } from '@ringwatch/sealing';
import type { PartitionHistory } from '../hosting/partition-history.ts';
import { corruptBlocksOf, repairBlocks } from './block-repair.ts';
import { isRebuild, sourcesOf, type CopyPlacement } from './copy-sources.ts';
import type { HistoryCall } from './history-rpc.ts';
import { readBlockBytes, readHistory, type HistorySource } from './history-source.ts';
import type { MoveProgress } from './move-progress.ts';
import type { MovedReplica } from './moved-replica.ts';
import { PartitionCopy } from './partition-copy.ts';

export interface HistoryMoverOptions {
  /** Undefined with Redis. It is stopped with the mover. */
  readonly store: EmbeddedPartitions | undefined;
  /** Undefined unless the store has history blocks. */
  readonly sealed?: SealedStore | undefined;
  /** This broker's member id. */
  readonly self: string;
  readonly state: () => CopyPlacement & Pick<ControlState, 'copyBytesPerSecond'>;
  readonly call: HistoryCall;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The open replicas; see `ReplicaSet`. */
export interface OpenReplicas {
  readonly local: ReadonlyMap<number, { readonly replica: MovedReplica }>;
  onChange(listener: () => void): () => void;
}

/** How often the replicas are checked: while one is incomplete, and otherwise. */
const CHECK_EVERY_MS = { busy: 50, idle: 1_000 };
/** The delay between two attempts to repair the blocks of one partition. */
const REPAIR_EVERY_MS = 60_000;

export class HistoryMover implements PartitionHistory {
  readonly #copies = new Map<number, PartitionCopy>();
  readonly #failedAtMs = new Map<string, number>();
  /** By partition: the latest attempt. */
  readonly #repairs = new Map<number, { readonly abort: AbortController; readonly atMs: number }>();
  #replicas: OpenReplicas | undefined;
  #running: Promise<void> | undefined;
  #cancelCheck = (): void => undefined;
  #unsubscribe = (): void => undefined;
  #isStopped = false;

  constructor(private options: HistoryMoverOptions) {}

  start(replicas: OpenReplicas): void {
    this.#replicas = replicas;
    this.#unsubscribe = replicas.onChange(() => this.#check());
    this.#check();
  }

  /** Resolves after the last write. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe();
    this.#cancelCheck();
    for (const copy of this.#copies.values()) copy.abort();
    for (const { abort } of this.#repairs.values()) abort.abort();
    await this.#running;
    await this.options.store?.stop();
  }

  /** Behaves as with Redis from this call on. Resolves after the last write to the embedded store. */
  async releaseStore(): Promise<void> {
    const { store } = this.options;
    this.options = { ...this.options, store: undefined, sealed: undefined };
    await this.stop();
    await store?.stop();
  }

  isComplete(partition: number): boolean {
    if (this.options.store === undefined) return true;
    const replica = this.#replicas?.local.get(partition)?.replica;
    return replica !== undefined && this.#isComplete(partition, replica);
  }

  async drop(partition: number): Promise<void> {
    this.#repairs.get(partition)?.abort.abort();
    this.#copies.get(partition)?.abort();
    this.#copies.delete(partition);
    await this.options.store?.drop(partition);
  }

  /** An estimate of the partition's size in this broker's embedded store; 0 with Redis. */
  historyBytes(partition: number): number {
    return this.options.store?.bytesOf(partition) ?? 0;
  }

  /** The embedded store has evicted the history before this time, in Unix seconds. */
  get keptSince(): number | undefined {
    const keptSince = this.options.store?.keptSince;
    return Number.isFinite(keptSince) ? keptSince : undefined;
  }

  /** The partitions whose history is not complete on this broker. */
  get progress(): readonly MoveProgress[] {
    return this.#open.flatMap(([partition, replica]): MoveProgress[] => {
      if (this.#isComplete(partition, replica) || !this.#needsCopy(partition, replica)) return [];
      const phase = replica.flush.knowsTarget ? 'history' : 'log';
      return [
        this.#copyOf(partition, replica)?.progress ?? { partition, phase, bytesDone: 0, bytesTotal: 0 },
      ];
    });
  }

  /** Describes the copies that have stopped, for `/readyz`. */
  get problem(): string | undefined {
    const stopped = this.progress.filter(({ phase }) => phase === 'stopped');
    if (stopped.length === 0) return undefined;
    const partitions = stopped.map(({ partition }) => partition).join(', ');
    return `copying the history of partitions ${partitions} has stopped: ${stopped[0]?.problem}`;
  }

  /**
   * Serves another broker's request from this broker's store.
   * @throws {Fault} `unavailable` / `partition_not_hosted` unless this broker holds a complete copy.
   */
  read(request: HistoryRequest): HistoryPage {
    return readHistory(this.#sourceOf(request), request);
  }

  /** As {@link read}, and it also serves history blocks. */
  async serve(request: HistoryRequest): Promise<HistoryPage> {
    const page = this.read(request);
    if (request.block === undefined) return page;
    return { ...page, blockBytes: await readBlockBytes(this.#sourceOf(request), request.block) };
  }

  #sourceOf({ partition }: HistoryRequest): HistorySource {
    const { store, sealed, clock, self, state } = this.options;
    if (partition === undefined) throw new Fault('invalid_argument', 'the request names no partition');
    const replica = this.#replicas?.local.get(partition)?.replica;
    const isHeld = state().copiesOf(partition).get(self) === 'complete';
    if (store === undefined || replica === undefined || this.#isStopped || !isHeld) {
      const detail = `this broker has no complete copy of partition ${partition} in an embedded store`;
      throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
    }
    return { partition, replica, store, sealed, clock };
  }

  /** The replicas that this class copies to. */
  get #open(): (readonly [number, MovedReplica])[] {
    if (this.options.store === undefined) return [];
    return Array.from(this.#replicas?.local ?? [], ([partition, { replica }]) => [partition, replica]);
  }

  #isComplete(partition: number, replica: MovedReplica): boolean {
    // A trim that has passed the store leaves a gap, which the flusher has yet to record.
    if (!replica.flush.knowsTarget || replica.flush.isTargetBehind) return false;
    return !this.#needsCopy(partition, replica) || this.#copyOf(partition, replica)?.isComplete === true;
  }

  /** A move copies even if the log is whole, because restored rollups and reports are not in the log. */
  #needsCopy(partition: number, replica: MovedReplica): boolean {
    return replica.flush.lostUntil !== undefined || this.#isMove(partition);
  }

  #isMove(partition: number): boolean {
    const { state, self } = this.options;
    return state().copiesOf(partition).get(self) === 'copying';
  }

  #copyOf(partition: number, replica: MovedReplica): PartitionCopy | undefined {
    const copy = this.#copies.get(partition);
    return copy?.isOf(replica) === true ? copy : undefined;
  }

  /** Aborts outdated copies, and starts the attempt that has been due the longest. */
  #check(): void {
    const { clock, state, self } = this.options;
    if (this.#isStopped || this.options.store === undefined) return;
    const open = new Map(this.#open);
    for (const [partition, copy] of this.#copies) {
      if (copy.isOf(open.get(partition))) continue;
      copy.abort();
      this.#copies.delete(partition);
    }
    const due: (readonly [number, PartitionCopy])[] = [];
    let isWaiting = false;
    for (const [partition, replica] of open) {
      if (!this.#needsCopy(partition, replica)) continue;
      const copy = replica.flush.knowsTarget ? this.#copyTo(partition, replica) : undefined;
      isWaiting ||= copy?.isComplete !== true;
      if (copy === undefined || (copy.isComplete && replica.flush.lostUntil === undefined)) continue;
      // A trim is about to pass this store, which would outdate the copy. The flusher goes first.
      if (replica.flush.isFull && replica.flush.flusher.state === 'ok') continue;
      if (copy.dueAtMs <= clock.monotonicMs()) due.push([partition, copy]);
    }
    const [next] = due.sort(([, a], [, b]) => a.dueAtMs - b.dueAtMs);
    const start = (): Promise<void> | undefined =>
      next === undefined ? this.#repair(open) : next[1].attempt(sourcesOf(state(), next[0], self));
    this.#running ??= start()?.then(() => {
      this.#running = undefined;
      this.#checkAfter(0);
    });
    const isBusy = isWaiting && this.#running === undefined;
    this.#checkAfter(isBusy ? CHECK_EVERY_MS.busy : alignedDelayMs(clock, CHECK_EVERY_MS.idle));
  }

  /** Starts the repair of one partition, if any is due. */
  #repair(open: ReadonlyMap<number, MovedReplica>): Promise<void> | undefined {
    const { sealed, store, state, self, clock } = this.options;
    if (sealed === undefined || store === undefined) return undefined;
    for (const [partition, replica] of open) {
      const isDue =
        clock.monotonicMs() - (this.#repairs.get(partition)?.atMs ?? -Infinity) >= REPAIR_EVERY_MS;
      if (!isDue || !replica.flush.knowsTarget || corruptBlocksOf(sealed, partition).length === 0) continue;
      const abort = new AbortController();
      this.#repairs.set(partition, { abort, atMs: clock.monotonicMs() });
      const target = { ...this.options, sealed, store, partition, replica, signal: abort.signal };
      const pace = { isMove: () => false, bytesPerSecond: () => state().copyBytesPerSecond };
      return repairBlocks({ ...target, ...pace }, sourcesOf(state(), partition, self).addresses);
    }
    return undefined;
  }

  #checkAfter(delayMs: number): void {
    this.#cancelCheck();
    if (!this.#isStopped) this.#cancelCheck = this.options.clock.after(delayMs, () => this.#check());
  }

  #copyTo(partition: number, replica: MovedReplica): PartitionCopy {
    const { state, self, call, clock, logger } = this.options;
    const copy =
      this.#copies.get(partition) ??
      new PartitionCopy({
        partition,
        replica,
        store: this.options.store as EmbeddedPartitions,
        sealed: this.options.sealed,
        call,
        clock,
        logger,
        failedAtMs: this.#failedAtMs,
        isMove: () => this.#isMove(partition) && !isRebuild(state(), partition, self, wallMsOf(clock)),
        bytesPerSecond: () => state().copyBytesPerSecond,
      });
    this.#copies.set(partition, copy);
    return copy;
  }
}
