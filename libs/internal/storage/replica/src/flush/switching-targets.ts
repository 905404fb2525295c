/**
 * The targets of a replica, across a switch from its local store to a shared one (decision 0069).
 *
 * 1. From the partition's switch until the cut-over, the leader also writes the shared targets: the mirror.
 *    The local target keeps receiving every entry, and serves all reads.
 * 2. Trims, deletion steps and backpressure wait for both stores.
 * 3. The mirror gets no summaries or rollups, because they would lack the history that is not copied yet.
 *
 * Tested by switching-targets.spec.ts.
 */
import { MAIN_CLUSTER, type AppliedEntry, type PartitionState } from '@ringwatch/partition';
import type { Target } from '../target.ts';
import { keepFirstValues } from './first-values.ts';
import { RefusedReports } from './refused-reports.ts';
import type { TargetLeader, TargetsOptions } from './targets-options.ts';
import { Targets } from './targets.ts';

/** The shared store to which a replica with a local store may switch. */
export interface NextStore {
  /** Returns a target that knows nothing of the local store's blocks. Undefined without a shared store. */
  readonly mirrorOf: ((tier: string) => Target) | undefined;
  /** Called when the replica has caught up with its log, before it writes. It may cut the replica over. */
  readonly beforeStart: (state: PartitionState) => void;
}

export class SwitchingTargets extends Targets {
  readonly #options: TargetsOptions;
  readonly #next: NextStore | undefined;
  #mirror: Targets | undefined;
  #leader: TargetLeader | undefined;

  constructor(options: TargetsOptions, next: NextStore | undefined) {
    super(options);
    this.#options = options;
    this.#next = next;
    this.#openMirror();
  }

  /** The shared targets, from the partition's switch until the cut-over. */
  get mirror(): Targets | undefined {
    return this.#mirror;
  }

  override get deletedIndex(): number {
    return Math.min(super.deletedIndex, this.#mirror?.deletedIndex ?? Infinity);
  }

  /** The mirror's main cluster has the name of its target here, because `main` is the local store. */
  override get failing(): Targets['failing'] {
    const mirror = this.#writtenMirror;
    if (mirror === undefined) return super.failing;
    const named = mirror.failing.map(([cluster, flusher]) => [mirror.targetOf(cluster).id, flusher] as const);
    return [...super.failing, ...named];
  }

  override get waitingBytes(): number {
    return Math.max(super.waitingBytes, this.#writtenMirror?.waitingBytes ?? 0);
  }

  override get trimMax(): Targets['trimMax'] {
    const own = super.trimMax;
    const { byAge, bySize } = this.#mirror?.trimMax ?? own;
    return { byAge: Math.min(own.byAge, byAge), bySize: Math.min(own.bySize, bySize) };
  }

  override get watermarks(): Targets['watermarks'] {
    return this.#mirror?.watermarks ?? super.watermarks;
  }

  override storesSamples(hostId: string): boolean {
    return this.#mirror?.storesSamples(hostId) ?? super.storesSamples(hostId);
  }

  override fillOf(cluster: string): number {
    if (this.#mirror === undefined) return super.fillOf(cluster);
    return Math.max(super.fillOf(MAIN_CLUSTER), this.#writtenMirror?.fillOf(cluster) ?? 0);
  }

  override applied(applied: AppliedEntry): void {
    super.applied(applied);
    if (applied.entry.kind === 'settings') this.#openMirror();
    this.#mirror?.applied(applied);
  }

  override start(after?: Promise<void>): void {
    this.#next?.beforeStart(this.#options.state);
    super.start(after);
  }

  override lead(leader: TargetLeader): void {
    this.#leader = leader;
    super.lead(leader);
    this.#mirror?.lead(leader);
  }

  override resign(drainMs: number): Promise<void> {
    this.#leader = undefined;
    // A local target has nothing to drain here.
    const resigned = super.resign(drainMs);
    return this.#mirror?.resign(drainMs) ?? resigned;
  }

  override lostEnd(): void {
    super.lostEnd();
    this.#mirror?.lostEnd();
  }

  /** Sets the partition's share of the log capacity. */
  setShare(bytes: number): void {
    this.shareBytes = bytes;
    if (this.#mirror !== undefined) this.#mirror.shareBytes = bytes;
  }

  /** Uses only the shared targets from this call on. Resolves after the last write to the local target. */
  async cutOver(targetOf: (tier: string) => Target): Promise<void> {
    if (this.isShared) return;
    const mirror = this.#mirror;
    this.#mirror = undefined;
    await this.replaceLocal(targetOf, mirror);
  }

  get #writtenMirror(): Targets | undefined {
    return this.#leader === undefined ? undefined : this.#mirror;
  }

  #openMirror(): void {
    const { state, clock, nowMs } = this.#options;
    const mirrorOf = this.#next?.mirrorOf;
    const switched = state.storeSwitch;
    if (mirrorOf === undefined || switched === undefined) return;
    if (this.isShared || this.#mirror !== undefined) return;
    const others = (tier: string): Target => {
      const lostUntil = (): number => this.#mirror?.markOf(tier)?.lostUntil ?? 0;
      const lacksUntilMs = (): number => Math.max(switched.untilMs, lostUntil() * 1_000);
      return keepFirstValues(mirrorOf(tier), {
        local: this,
        state,
        clock,
        nowMs,
        switched,
        lacksUntilMs,
      });
    };
    const ignore = (): void => undefined;
    this.#mirror = new Targets({
      ...this.#options,
      main: others(MAIN_CLUSTER),
      others,
      // The local target counts the same reports.
      refused: new RefusedReports(),
      onWritten: ignore,
      onSamplesWritten: ignore,
      onSeriesDeleted: ignore,
    });
    this.#mirror.shareBytes = this.shareBytes;
    if (this.#leader !== undefined) this.#mirror.lead(this.#leader);
  }
}
