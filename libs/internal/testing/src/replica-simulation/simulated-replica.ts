/** One node of the simulated group. Each of its processes runs a production replica over the node's disk. */
import type { Clock, Logger, Random } from '@ringwatch/kernel';
import {
  MAIN_CLUSTER,
  PartitionState,
  SnapshotReader,
  writeSnapshot,
  type AppliedEntry,
  type PartitionSettings,
} from '@ringwatch/partition';
import { EntryCache, PartitionReplica, type Target } from '@ringwatch/replica';
import type { VirtualTime } from '../raft-simulation/virtual-time.ts';
import type { NodeDisk, NodeLink, SavedState, SimulatedGroup } from './simulated-group.ts';
import type { TargetLife } from './simulated-storage.ts';

const SNAPSHOT_EVERY_MS = 60_000;
const MAINTAIN_EVERY_MS = 1_000;
const PART_BYTES = 500;
const PART_MS = 20;
/** Low enough that hosts reach it when the log is long. */
const SERIES_LIMITS = { seriesPerHostMax: 21, seriesPerPartitionMax: 1_000 };

/** The environment of one process. */
export interface LifeContext {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly logger: Logger;
  readonly group: SimulatedGroup;
  readonly settings: () => PartitionSettings;
  readonly retainedMs: number;
  readonly hostRetentionMs: number;
  readonly shareBytes: number;
  readonly cacheBytes: number;
  /** How far the node's wall clock is ahead, milliseconds. */
  readonly skewMs: () => number;
  readonly targetOf: (tier: string, life: TargetLife) => Target;
  readonly onApplied: (node: number, applied: AppliedEntry, state: PartitionState) => void;
}

export class SimulatedReplica implements NodeLink {
  isOver = false;
  isLogFailing = false;
  readonly replica: PartitionReplica;
  readonly log: ReturnType<SimulatedGroup['logOf']>;
  readonly clock: Clock;
  #snapshotting = false;

  constructor(
    readonly disk: NodeDisk,
    private readonly context: LifeContext,
  ) {
    const { time, random, logger, group, settings, retainedMs, hostRetentionMs, cacheBytes, skewMs } =
      context;
    const state = this.#restored(disk.snapshot);
    this.clock = {
      nowMs: () => START_MS + time.nowMs + skewMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => this.#after(delayMs, fire),
    };
    const life = { clock: this.clock, shareBytes: context.shareBytes, isOver: () => this.isOver };
    this.log = group.logOf(this, (index) => this.#hold(index));
    this.replica = new PartitionReplica({
      clock: this.clock,
      random,
      logger,
      state,
      retainedMs,
      hostRetentionMs,
      log: this.log,
      target: context.targetOf(MAIN_CLUSTER, life),
      otherTarget: (tier) => context.targetOf(tier, life),
      cache: new EntryCache(cacheBytes),
      defer: (run) => void this.#after(0, run),
      settings,
      seriesLimits: () => SERIES_LIMITS,
    });
    this.#replay();
    this.replica.start();
    this.#every(MAINTAIN_EVERY_MS, () => void this.replica.maintain(context.shareBytes));
    this.#every(SNAPSHOT_EVERY_MS, () => this.#takeSnapshot());
    group.join(this);
  }

  apply({ index, data }: { readonly index: number; readonly data: Buffer }): void {
    const applied = this.replica.apply(index, data);
    this.context.onApplied(this.disk.id, applied, this.replica.state);
  }

  /** Kills the process, which loses all in-memory state. */
  kill(): void {
    this.isOver = true;
  }

  #restored(saved: SavedState | undefined): PartitionState {
    if (saved === undefined) return new PartitionState(this.context.settings());
    const reader = new SnapshotReader();
    for (const part of saved.parts) reader.push(part);
    return reader.end();
  }

  #replay(): void {
    const { entries } = this.context.group;
    const from = this.disk.snapshot?.index ?? 0;
    for (const entry of entries)
      if (entry.index > from && entry.index <= this.disk.received) this.apply(entry);
  }

  /** Takes a snapshot in steps, with entries applied in between. */
  #takeSnapshot(): void {
    if (this.#snapshotting) return;
    this.#snapshotting = true;
    const { state } = this.replica;
    const index = state.appliedIndex;
    const parts: Buffer[] = [];
    const writing = writeSnapshot(state, PART_BYTES);
    const step = (): void => {
      const next = writing.next();
      if (next.done !== true) {
        parts.push(next.value);
        this.#after(PART_MS, step);
        return;
      }
      this.#snapshotting = false;
      this.disk.waiting.push({ index, parts });
      this.#hold(state.firstIndex);
    };
    step();
  }

  /** Compacts the log to the newest snapshot that precedes all retained entries. */
  #hold(firstIndex: number): void {
    const { waiting } = this.disk;
    while (waiting[0] !== undefined && waiting[0].index < firstIndex) this.disk.snapshot = waiting.shift();
  }

  #every(ms: number, run: () => void): void {
    this.#after(ms, () => {
      run();
      this.#every(ms, run);
    });
  }

  #after(delayMs: number, run: () => void): () => void {
    return this.context.time.after(delayMs, () => {
      if (!this.isOver) run();
    });
  }
}

export const START_MS = 1_700_000_000_000;
