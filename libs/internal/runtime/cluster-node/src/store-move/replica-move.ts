/**
 * Copies the embedded history of one replica to Redis. An instance serves one request.
 *
 * 1. A pass begins after the leader has resumed its writes to this very Redis, and after the embedded store
 *    has caught up. Every entry therefore reaches Redis through the copy or through the leader.
 * 2. A host waits until both stores have applied its deletions.
 * 3. A part counts only if no deletion of its host was logged while it was copied.
 */
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import type { StorageClusters } from '@ringwatch/metrics-store';
import { clusterOf, MAIN_CLUSTER } from '@ringwatch/partition';
import { logNameOf, type PartitionReplica } from '@ringwatch/replica';
import { hasPendingDeletion, HostCopy, type SealedHistory } from '@ringwatch/sealing';
import type { MovePass } from './move-passes.ts';

const FLUSH_WAIT_MS = 10_000;
const PROBED_HOSTS_MAX = 16;

export interface ReplicaMoveOptions {
  readonly partition: number;
  readonly replica: PartitionReplica;
  readonly clusterId: string;
  readonly history: SealedHistory;
  readonly clusters: StorageClusters;
}

export class ReplicaMove {
  readonly partition: number;
  readonly #mirror: NonNullable<PartitionReplica['targets']['mirror']>;
  readonly #state: PartitionReplica['state'];

  /** @throws {Fault} `unavailable` until the partition writes both stores. */
  constructor(private readonly options: ReplicaMoveOptions) {
    const { targets, state, flush } = options.replica;
    this.partition = options.partition;
    if (targets.mirror === undefined || !flush.knowsTarget)
      throw this.#waitFor('does not write both stores yet');
    this.#mirror = targets.mirror;
    this.#state = state;
  }

  /** A change of these values may add history that Redis lacks. */
  get conditions(): unknown {
    const { routes } = this.#state;
    const marks = routes.tiers.map((tier) => this.#mirror.markOf(tier)?.ends);
    return [
      routes.since,
      marks,
      this.#state.appliedRetentions.at(-1)?.index,
      this.options.replica.flush.lostUntil,
    ];
  }

  /** Describes the history that this replica has lost. */
  get gap(): string | undefined {
    const { lostUntil } = this.options.replica.flush;
    return lostUntil === undefined
      ? undefined
      : `history up to ${new Date(lostUntil * 1_000).toISOString()} is missing`;
  }

  /** Returns whether Redis has reports from the time of the {@link gap}. */
  async isGapInRedis(): Promise<boolean> {
    const { lostUntil } = this.options.replica.flush;
    if (lostUntil === undefined) return false;
    for (const { hostId } of [...this.#state.hosts.values()].slice(0, PROBED_HOSTS_MAX)) {
      for (const tier of this.#state.routes.tiersAt(hostId, Infinity)) {
        const { reports } = await this.#mirror.targetOf(tier).range(hostId, 0, lostUntil, 1);
        if (reports.length > 0) return true;
      }
    }
    return false;
  }

  /** The storage cluster of each host. */
  get hostClusters(): string[] {
    return Array.from(this.#state.hosts.values(), ({ hostId }) =>
      this.#state.routes.clusterAt(hostId, Infinity),
    );
  }

  get clusters(): readonly string[] {
    return this.#state.routes.clusters;
  }

  listRemaining(pass: MovePass | undefined): string[] {
    const { after = '', isDone = false, begunMs = 0, refreshedMs = Infinity } = pass ?? {};
    const { targets } = this.options.replica;
    const source = targets.targetOf(MAIN_CLUSTER);
    const isDue = (hostId: string): boolean =>
      hostId > after && source.retentionMs(hostId) / 2 <= refreshedMs - begunMs;
    return isDone ? [] : Array.from(this.#state.hosts.values(), ({ hostId }) => hostId).filter(isDue);
  }

  /** As the leader, writes Redis now. A batch would otherwise wait for the end of its window. */
  async flushMirror(): Promise<void> {
    if (!this.options.replica.isLeading) return;
    for (const tier of this.#state.routes.tiers) await this.#mirror.flusherOf(tier)?.flushNow(0);
  }

  /** Invariant 1. */
  async prepare(): Promise<void> {
    await this.#readMirroredIndex();
    await this.#flushSource();
  }

  /** Advances `pass`, and yields after each part. */
  async *copy(pass: MovePass): AsyncGenerator<HostCopy> {
    const mirroredIndex = await this.#readMirroredIndex();
    for (const hostId of this.listRemaining(pass).sort()) {
      while (pass.after !== hostId && this.#state.hosts.get(hostId) !== undefined)
        yield await this.#copyPart(hostId, pass, mirroredIndex);
    }
    pass.isDone = true;
  }

  /** Withdraws the losses of Redis that the verified copy has repaired. */
  async clearLosses(): Promise<void> {
    await this.#readMirroredIndex();
    for (const tier of this.#state.routes.tiers) {
      const lostUntil = this.#mirror.markOf(tier)?.lostUntil;
      if (lostUntil === undefined) continue;
      if (!this.options.replica.isLeading) throw this.#waitFor('still records a loss of Redis');
      await this.#mirror.flusherOf(tier)?.filled(lostUntil);
    }
  }

  async #copyPart(hostId: string, pass: MovePass, mirroredIndex: number): Promise<HostCopy> {
    const { flush, targets } = this.options.replica;
    const state = this.#state;
    if (hasPendingDeletion(state, flush.flusher.flushed, hostId)) await this.#flushSource();
    const settledIndex = Math.min(mirroredIndex, flush.flusher.flushed);
    const checkDeletions = (): void => {
      if (hasPendingDeletion(state, settledIndex, hostId))
        throw this.#waitFor(`is deleting data of host ${JSON.stringify(hostId)}`);
    };
    checkDeletions();
    const tier = state.routes.tiersAt(hostId, Infinity).at(-1) as string;
    const copy = new HostCopy({
      ...this.options,
      hostId,
      tier,
      source: targets.targetOf(MAIN_CLUSTER),
      destination: this.#mirror.targetOf(tier),
      logged: { log: this.#logNameOf(tier), index: state.appliedIndex },
    });
    const next = await copy.copyPart(pass.current?.hostId === hostId ? pass.current : undefined);
    checkDeletions();
    pass.problem ??= copy.problem;
    pass.current = next && { ...next, hostId };
    if (next === undefined) pass.after = hostId;
    return copy;
  }

  /** Returns the index up to which Redis has the log. A follower's marks lag, so it reads the watermarks. */
  async #readMirroredIndex(): Promise<number> {
    const reads = this.#state.routes.tiers.map(async (tier) => {
      const { store } = this.options.clusters.get(tier);
      const isSame = isDeepStrictEqual(await store.identity(true), this.#mirror.markOf(tier)?.identity);
      const index = (await store.readWatermark(this.partition, this.#logNameOf(tier))) ?? 0;
      if (isSame && index >= (this.#state.storeSwitch?.index ?? Infinity)) return index;
      throw this.#waitFor(`has not written to storage cluster "${clusterOf(tier)}" yet`);
    });
    return Math.min(...(await Promise.all(reads)));
  }

  async #flushSource(): Promise<void> {
    const { flusher } = this.options.replica.flush;
    const { appliedIndex } = this.#state;
    await flusher.flushNow(FLUSH_WAIT_MS);
    if (flusher.flushed < appliedIndex) throw this.#waitFor('is flushing its log to the embedded store');
  }

  #logNameOf(tier: string): string {
    return logNameOf(this.options.clusterId, this.#mirror.markOf(tier)?.ends ?? 0);
  }

  #waitFor(condition: string): Fault {
    return new Fault('unavailable', `partition ${this.partition} ${condition}`);
  }
}
