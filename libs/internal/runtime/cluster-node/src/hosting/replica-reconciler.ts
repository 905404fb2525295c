/**
 * Makes this broker's replicas follow the control state: starts the assigned copies, reports their progress,
 * and deletes the released ones. All I/O goes through ports, so the cluster simulation runs these rules.
 *
 * 1. A replica is opened only after its copy is recorded, and deleted only after its copy is released.
 * 2. A drop deletes the history first and the log last. A log without a copy therefore marks an unfinished
 *    drop, which resumes after a crash.
 * 3. A broker runs at most MOVES_MAX incoming moves, and starts none while its log's disk is full.
 * 4. The control state must include every entry that was committed locally before the start. An older state
 *    could lack a copy that this broker holds.
 *
 * Tested by replica-reconciler.spec.ts and by the simulation in libs/internal/testing/src/cluster-simulation.
 */
import type { ControlPort, ControlState, CopyState, CopyTable } from '@ringwatch/cluster';
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { PartitionHistory } from './partition-history.ts';

/** An open replica, as placement needs it. */
export interface PlacedReplica {
  /** Whether the replica has applied all committed entries at some time since it was opened. */
  readonly hasCaughtUp: boolean;
  /** Whether its stored history has a known gap. */
  readonly hasGap: boolean;
  readonly logBytes: number;
}

/** Opens and deletes this broker's replicas. */
export interface ReplicaHost {
  readonly local: ReadonlyMap<number, PlacedReplica>;
  /** Whether the log's disk is full. */
  readonly isDiskFull: boolean;
  openReplica(partition: number): Promise<void>;
  /** Removes the replica from `local` at once, then stops it and its Raft group. Idempotent. */
  stopReplica(partition: number): Promise<void>;
  /** Deletes the log and snapshots of a stopped replica, and leaves a tombstone. Idempotent. */
  deleteLog(partition: number): Promise<void>;
}

export interface ReplicaReconcilerOptions {
  /** This broker's member id. */
  readonly self: string;
  readonly control: Pick<ControlPort, 'state' | 'propose'>;
  readonly host: ReplicaHost;
  readonly history: PartitionHistory;
  /** Returns false while the control state may not describe this broker's data. Default: always true. */
  readonly mayDrop?: () => boolean;
  /** Returns true after an import, which leaves history of every partition in this broker's store. */
  readonly hasImported?: () => boolean;
  /** Measures the free space of the log's disk. The log preallocates, so it notices a full disk late. */
  readonly freeBytes?: () => Promise<number>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The maximum number of concurrent moves onto one broker. */
export const MOVES_MAX = 4;
/** A move whose log has not caught up after this long no longer counts towards MOVES_MAX. */
const STUCK_MS = 60_000;
/** With less free space, a disk counts as full for incoming moves. */
export const FREE_BYTES_MIN = 16 * 1024 * 1024;

export class ReplicaReconciler {
  /** The partitions that are being opened or dropped. */
  readonly #inFlight = new Map<number, Promise<void>>();
  /** The partitions whose drop has begun. A failed drop is retried before the partition is opened again. */
  readonly #dropping = new Set<number>();
  /** The partitions without a replica whose imported history was deleted. */
  readonly #cleared = new Set<number>();
  /** The monotonic start time of each move whose log has not caught up yet. */
  readonly #receivingSinceMs = new Map<number, number>();
  /** The last logged failure of each partition, to suppress repeats. */
  readonly #failures = new Map<number, string>();
  /** The monotonic time before which the copy rate allows no further move. */
  #nextMoveMs = 0;
  #isStopped = false;
  #problem: string | undefined;

  constructor(private readonly options: ReplicaReconcilerOptions) {}

  /** Why moves onto this broker have stopped, if they have. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Runs one pass. Opens and drops continue in the background. Rejects if a report must be retried. */
  async turn(): Promise<void> {
    const { freeBytes } = this.options;
    const isMeasured = freeBytes !== undefined && this.#incoming(this.options.control.state).length > 0;
    const isShortOfSpace = isMeasured && (await freeBytes()) < FREE_BYTES_MIN;
    const { state } = this.options.control;
    this.#openAndDrop(state);
    if (state.copies === undefined) return;
    this.#trackTransfers(state, state.copies);
    this.#reportStopped(isShortOfSpace || this.options.host.isDiskFull ? this.#incoming(state) : []);
    const reports = this.#reportsDue(state, state.copies);
    const { self: id, control } = this.options;
    const proposals = reports.flatMap(([copy, partitions]) => {
      if (partitions.length === 0) return [];
      return [control.propose({ kind: 'copy', id, partitions, state: copy, afterIndex: state.appliedIndex })];
    });
    if (proposals.length === 0) return;
    await Promise.all(proposals);
    this.#openAndDrop(control.state);
  }

  /** Opens and drops nothing more, and resolves when no open or drop is in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#inFlight.values());
  }

  #openAndDrop(state: ControlState): void {
    const { self, host, mayDrop = () => true, hasImported } = this.options;
    // A broker that was forced out keeps its data, which may be the only copy.
    const member = state.members.get(self);
    const isDroppable = member !== undefined && member.isForcedOut !== true && mayDrop();
    for (const partition of state.placements.keys()) {
      if (this.#isStopped || this.#inFlight.has(partition)) continue;
      const isOpen = host.local.has(partition);
      const isHeld = holds(state, partition, self);
      // A replica that is assigned again before it was dropped keeps its data.
      const isReleased = isOpen && !isHeld && state.copies?.isAssigned(partition, self) !== true;
      if (this.#dropping.has(partition) || (isReleased && isDroppable))
        this.#run(partition, 'drop', this.#drop(partition));
      else if (isHeld && !isOpen) this.#run(partition, 'open', host.openReplica(partition));
      else if (!isOpen && isDroppable && hasImported?.() === true && !this.#cleared.has(partition))
        this.#run(partition, 'drop', this.#clearImported(partition));
    }
  }

  async #clearImported(partition: number): Promise<void> {
    await this.options.history.drop(partition);
    this.#cleared.add(partition);
  }

  async #drop(partition: number): Promise<void> {
    const { host, history, logger } = this.options;
    this.#dropping.add(partition);
    await host.stopReplica(partition);
    await history.drop(partition);
    await host.deleteLog(partition);
    this.#dropping.delete(partition);
    logger.info({ partition }, 'dropped a released replica');
  }

  #run(partition: number, operation: 'open' | 'drop', work: Promise<void>): void {
    const onFailure = (error: unknown): void => {
      const fault = toFault(error).message;
      if (this.#failures.get(partition) !== fault)
        this.options.logger.error({ partition, fault }, `cannot ${operation} a replica; retrying`);
      this.#failures.set(partition, fault);
    };
    const done = work.then(() => void this.#failures.delete(partition), onFailure);
    this.#inFlight.set(
      partition,
      done.then(() => void this.#inFlight.delete(partition)),
    );
  }

  /** Charges each received log to the copy rate. Raft sends it at full speed, so the next move waits. */
  #trackTransfers(state: ControlState, copies: CopyTable): void {
    const { self, host, clock } = this.options;
    const nowMs = clock.monotonicMs();
    for (const partition of state.placements.keys()) {
      const replica = host.local.get(partition);
      const sinceMs = this.#receivingSinceMs.get(partition);
      if (copies.of(partition).get(self) === 'copying' && replica?.hasCaughtUp !== true) {
        this.#receivingSinceMs.set(partition, sinceMs ?? nowMs);
      } else if (sinceMs !== undefined) {
        this.#receivingSinceMs.delete(partition);
        const costMs = (1_000 * (replica?.logBytes ?? 0)) / (state.copyBytesPerSecond || Infinity);
        this.#nextMoveMs = Math.max(this.#nextMoveMs, sinceMs) + costMs;
      }
    }
    if (state.copyBytesPerSecond === 0) this.#nextMoveMs = 0;
  }

  /** Returns the partitions that are moving onto this broker, or waiting to. */
  #incoming({ placements, copies }: ControlState): readonly number[] {
    const { self } = this.options;
    const isIncoming = (partition: number): boolean =>
      copies?.isAssigned(partition, self) === true &&
      (copies.of(partition).get(self) ?? 'copying') === 'copying';
    return [...placements.keys()].filter(isIncoming);
  }

  #reportStopped(stopped: readonly number[]): void {
    const { logger } = this.options;
    if (stopped.length > 0 && this.#problem === undefined)
      logger.error({ partitions: stopped }, "moves onto this broker have stopped: the log's disk is full");
    const remedy = "the log's disk is full; free space or lower this broker's weight";
    this.#problem =
      stopped.length === 0
        ? undefined
        : `the moves of partitions ${stopped.join(', ')} have stopped: ${remedy}`;
  }

  /** Returns the partitions whose copy must be reported, by its new state. */
  #reportsDue(state: ControlState, copies: CopyTable): readonly (readonly [CopyState, readonly number[]])[] {
    const { self, host, history } = this.options;
    const [complete, unverified, assigned]: [number[], number[], number[]] = [[], [], []];
    for (const partition of state.placements.keys()) {
      if (this.#dropping.has(partition)) continue;
      const copy = copies.of(partition).get(self);
      const replica = host.local.get(partition);
      if (copy === undefined) {
        if (!copies.isAssigned(partition, self)) continue;
        const servesAtOnce = copies.isFullyReplicated && !hasLeavingHolder(state, partition);
        const isMove = state.hasRestoredBlocks || (replica === undefined && !servesAtOnce);
        (isMove ? assigned : unverified).push(partition);
      } else if (copy === 'complete') {
        if (replica?.hasGap === true && !history.isComplete(partition)) unverified.push(partition);
      } else if (replica?.hasCaughtUp === true && !host.isDiskFull && history.isComplete(partition)) {
        const isStopped = copy === 'copying' && this.#problem !== undefined;
        if (!isStopped && !copies.isAwaitingSource(partition)) complete.push(partition);
      }
    }
    return [
      ['complete', complete],
      ['unverified', unverified],
      ['copying', this.#movesToStart(state, copies, assigned)],
    ];
  }

  /** Chooses among the `assigned` partitions. Those with the fewest voters that are up come first. */
  #movesToStart(state: ControlState, copies: CopyTable, assigned: readonly number[]): readonly number[] {
    const { self, clock } = this.options;
    const nowMs = clock.monotonicMs();
    const isHeldBack = state.arePaused || this.#problem !== undefined || nowMs < this.#nextMoveMs;
    if (assigned.length === 0 || isHeldBack) return [];
    const running = [...state.placements.keys()].filter((partition) => {
      if (copies.of(partition).get(self) !== 'copying' || copies.isAwaitingSource(partition)) return false;
      return nowMs - (this.#receivingSinceMs.get(partition) ?? nowMs) < STUCK_MS;
    });
    const votersUp = (partition: number): number =>
      state.placements[partition]?.replicas.filter((id) => state.members.get(id)?.state !== 'down').length ??
      0;
    const urgentFirst = assigned.toSorted((a, b) => votersUp(a) - votersUp(b));
    return urgentFirst.slice(0, Math.max(0, MOVES_MAX - running.length));
  }
}

/** A cluster that shrinks to three brokers moves its partitions, so that no replica serves with a gap. */
function hasLeavingHolder(state: ControlState, partition: number): boolean {
  const holders = Array.from(state.copiesOf(partition).keys(), (id) => state.members.get(id));
  return holders.some((member) => member?.state === 'leaving' && member.isForcedOut !== true);
}

/** Whether a broker must have a replica open. Below cluster version 7 it has all, even before it joins. */
export function holds({ copies }: ControlState, partition: number, self: string): boolean {
  return copies?.of(partition).has(self) ?? true;
}

/**
 * Whether a broker's open replica may serve reads.
 * @param isInGroup whether the replica runs, and its own configuration lists this broker.
 */
export function isServing(state: ControlState, partition: number, self: string, isInGroup: boolean): boolean {
  const { copies } = state;
  if (copies === undefined) return true;
  if (copies.of(partition).get(self) === 'copying') return false;
  // In a small cluster a broker serves from its start, and its responses name their gaps.
  if (copies.isFullyReplicated && copies.isAssigned(partition, self)) return true;
  const isVoter = state.placements[partition]?.replicas.includes(self) === true;
  return isInGroup && (isVoter || copies.isNeeded(partition, self));
}
