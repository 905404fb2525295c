/**
 * Writes applied reports from the retained log to one storage target, one write at a time. The partitions of
 * a process flush concurrently.
 *
 * 1. The log is the queue and the flusher is a cursor over it, so a crash loses nothing.
 * 2. A write (`EntryWriter`) is idempotent, and is retried with backoff until it succeeds. So is a read of
 *    the log. The cursor moves only afterwards.
 * 3. The target's identity is compared with the persisted one before every write. If it differs,
 *    `TargetResync` moves the cursor back.
 * 4. With several targets, each receives the reports of its own hosts and all deletions. If one blocks
 *    trimming, its reports are carried forward (`Carrier`) and it resumes at the copies.
 *
 * Tested by the simulation in libs/internal/testing/src/replica-simulation.
 */
import { alignedDelayMs, assert, backoffMs, Fault, sleep, toFault } from '@ringwatch/kernel';
import { NEVER_REACHED } from './carry.ts';
import { FlushProgress } from './flush-progress.ts';
import type { FlusherOptions } from './flusher-options.ts';
import { WriteBatcher } from './batching.ts';
import type { StoreIdentity } from '@ringwatch/partition';
import type { FlushMark } from '../ports.ts';
import { StoreOutages } from './store-outages.ts';
import { DeletionReplay } from './deletion-replay.ts';
import { EntryWriter } from './entry-writer.ts';
import { TargetResync } from './target-resync.ts';
import { WriteFence } from './write-fence.ts';

const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;
const DRAIN_POLL_MS = 20;
/** New entries cause a check of the pending batch at most this often. */
const BATCH_CHECK_MS = 250;
/** How often an idle target is probed. */
const PROBE_EVERY_MS = 2_000;
/**
 * A local write becomes urgent this long after it was due, whatever its backlog. It holds a slot that lagging
 * partitions need, and the leader may trim by a smaller share of the log than this broker's.
 */
const OVERDUE_MS = 5_000;

export type FlusherState = 'ok' | 'failing';

let progressOf: (flusher: TargetFlusher) => FlushProgress;

/**
 * Records that the target holds moved history, which has bypassed the log. Emptying the target then
 * counts as a loss. @param lostUntil the end of the gap of the target and its sources.
 */
export function recordMovedHistory(flusher: TargetFlusher, lostUntil: number | undefined): Promise<void> {
  progressOf(flusher).markAsNonEmpty();
  return flusher.filled(flusher.mark?.lostUntil, lostUntil);
}

export class TargetFlusher {
  static {
    progressOf = (flusher): FlushProgress => flusher.#progress;
  }

  /** How often the target was found to lack trimmed entries. A backfill that began earlier is outdated. */
  losses = 0;
  #progress = new FlushProgress(0, 0);
  #identity: StoreIdentity | undefined;
  #needsResync = true;
  #lostUntil: number | undefined;
  /** See `FlushMark.carried`. */
  #carried = 0;
  /** The last watermark that was written to the target. */
  #watermark: number | undefined;
  #state: FlusherState = 'ok';
  #detail = '';
  #overdueAtMs = Number.POSITIVE_INFINITY;
  #wake: (() => void) | undefined;
  #running: Promise<void> | undefined;
  readonly #batcher: WriteBatcher;
  readonly #fence: WriteFence;
  readonly #resync: TargetResync;
  readonly #writer: EntryWriter;
  readonly #outages: StoreOutages;
  /** Aborted when shutdown begins, which disables batching. */
  readonly #drain = new AbortController();
  readonly #stop = new AbortController();

  constructor(private readonly options: FlusherOptions) {
    this.#batcher = new WriteBatcher(options);
    this.#fence = new WriteFence(options, () => this.#isUrgent());
    const deletions = new DeletionReplay(options, this.#fence);
    this.#resync = new TargetResync(options, this.#fence, deletions);
    this.#writer = new EntryWriter(options, this.#fence, deletions);
    this.#outages = options.outages ?? new StoreOutages(options.logger);
  }

  /** The target's current flush progress. Undefined until its identity has been checked. */
  get mark(): FlushMark | undefined {
    if (this.#identity === undefined || this.#needsResync) return undefined;
    const { flushed, believed } = this.#progress;
    return {
      identity: this.#identity,
      flushed,
      believed,
      ...(this.#lostUntil !== undefined && { lostUntil: this.#lostUntil }),
      ...(this.#fence.ends > 0 && { ends: this.#fence.ends }),
      ...(this.#carried > believed && { carried: this.#carried }),
    };
  }

  /** The index up to which {@link mark} allows the log to be trimmed. */
  get position(): number | undefined {
    return this.#identity === undefined || this.#needsResync
      ? undefined
      : Math.max(this.flushed, this.#carried);
  }

  /** The index up to which the target is known to have everything. */
  get flushed(): number {
    return this.#progress.flushed;
  }

  get state(): FlusherState {
    return this.#state;
  }

  /** The error message of the target or the log, while the flusher is failing. */
  get detail(): string {
    return this.#detail;
  }

  /**
   * Records that the target's loss up to `lostUntil` was backfilled, except for reports dated up to
   * `stillUntil`.
   */
  async filled(lostUntil: number | undefined, stillUntil?: number): Promise<void> {
    if (this.#lostUntil !== lostUntil) return;
    this.#lostUntil = stillUntil;
    if (this.mark !== undefined) await this.options.remember(this.mark);
  }

  /**
   * Records that the log may have lost its tail, so indices that the target has seen may be reused. The
   * target gets a new log name, and the whole retained log is written again under it.
   */
  lostEnd(): void {
    this.#resync.hasLostEnd = true;
    this.#needsResync = true;
  }

  /** Wakes the flusher after an entry was applied. */
  applied(): void {
    this.#wake?.();
  }

  /**
   * Starts once the previous flusher has ended (`after`), so that its last write cannot overtake new ones.
   */
  start(after: Promise<void> = Promise.resolve()): void {
    assert(this.#running === undefined, 'a flusher is started once');
    this.#running = after.then(() => this.#run());
  }

  /** Makes the applied entries due now. Resolves when they are flushed, or after `waitMs`, or at the stop. */
  async flushNow(waitMs: number): Promise<void> {
    const { clock, state } = this.options;
    const { signal } = this.#stop;
    const { appliedIndex } = state;
    const untilMs = clock.monotonicMs() + waitMs;
    this.#batcher.end();
    this.#wake?.();
    while (this.flushed < appliedIndex && clock.monotonicMs() < untilMs && !signal.aborted)
      await sleep(clock, DRAIN_POLL_MS, signal);
  }

  /** Flushes the applied entries for at most `drainMs`, then stops. Returns immediately if never started. */
  async stop(drainMs: number): Promise<void> {
    const { clock, state } = this.options;
    const untilMs = clock.monotonicMs() + (this.#running === undefined ? 0 : drainMs);
    this.#drain.abort();
    if (this.flushed < state.appliedIndex) this.#wake?.();
    while (this.#progress.flushed < state.appliedIndex && clock.monotonicMs() < untilMs)
      await sleep(clock, DRAIN_POLL_MS);
    this.#stop.abort();
    this.#wake?.();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      if (this.options.own()?.isInTheWay() === true) await this.#persist(() => this.#carry());
      if (this.#needsResync) await this.#persist(() => this.#begin());
      else if (this.flushed < this.options.state.appliedIndex) {
        await this.#awaitBatch();
        if (!this.#needsResync) await this.#persist(() => this.#flushNext());
      } else await this.#awaitWork();
    }
    this.#outages.release(this.options.target.id, this);
  }

  /** Determines the index from which the target must be written (invariant 3). */
  async #begin(): Promise<void> {
    const { mark, hasLost } = await this.#resync.run();
    this.#identity = mark.identity;
    this.#lostUntil = mark.lostUntil;
    if (hasLost) {
      this.losses++;
      // The target resumes at the oldest entry, which the next trim removes.
      this.#batcher.end();
    }
    this.#carried = mark.carried ?? 0;
    this.#progress = new FlushProgress(mark.flushed, mark.believed);
    this.#watermark = undefined;
    this.#resync.hasLostEnd = false;
    this.#needsResync = false;
    this.#setState('ok');
  }

  /** Invariant 4. */
  async #carry(): Promise<void> {
    const { recall, remember } = this.options;
    const own = this.options.own();
    const known = this.mark ?? (await recall()) ?? NEVER_REACHED;
    // From here on, only the persisted mark describes the target.
    this.#needsResync = true;
    await own?.carry(known, remember);
  }

  /** Waits for new entries, or until the next probe is due. */
  async #awaitWork(): Promise<void> {
    await this.#awaitEntry(alignedDelayMs(this.options.clock, PROBE_EVERY_MS));
    if (this.flushed >= this.options.state.appliedIndex) await this.#probe();
  }

  async #awaitEntry(timeoutMs: number): Promise<void> {
    let cancel = (): void => undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      cancel = this.options.clock.after(timeoutMs, resolve);
    });
    cancel();
    this.#wake = undefined;
  }

  /** An idle target can also fail or be replaced. */
  async #probe(): Promise<void> {
    try {
      if (await this.#isSameTarget()) this.#setState('ok');
    } catch (error) {
      this.#setState('failing', toFault(error).message);
    }
  }

  /** Returns false if the flusher must resynchronise. @throws if the target is unreachable. */
  async #isSameTarget(): Promise<boolean> {
    const { server, data } = await this.options.target.identity();
    this.#needsResync ||= server !== this.#identity?.server || data !== this.#identity.data;
    if (this.#needsResync) return false;
    this.#progress.confirmed(this.options.clock.monotonicMs(), this.options.target.trailMs);
    // The watermark is written only after this identity check. Directly after a write it would be unsafe: a
    // different server, which lacks the earlier reports, may have accepted that write.
    if (this.#watermark !== this.flushed && this.options.keepWatermark(this.#fence.log, this.flushed)) {
      this.#progress.watermarkWritten(this.options.clock.monotonicMs());
      this.#watermark = this.flushed;
    }
    return true;
  }

  /** Waits until a write is due. Returns early if the target's identity changes. */
  async #awaitBatch(): Promise<void> {
    const { clock } = this.options;
    const { signal } = this.#drain;
    let probedAtMs = clock.monotonicMs();
    while (!signal.aborted && !this.#needsResync) {
      const leftMs = this.#batcher.leftMs(this.flushed);
      if (leftMs === 0) return;
      const checkedMs = clock.monotonicMs();
      await this.#awaitEntry(Math.min(leftMs, PROBE_EVERY_MS));
      const pauseMs = checkedMs + Math.min(leftMs, BATCH_CHECK_MS) - clock.monotonicMs();
      if (pauseMs > 0) await sleep(clock, pauseMs, signal);
      if (clock.monotonicMs() - probedAtMs < PROBE_EVERY_MS) continue;
      probedAtMs = clock.monotonicMs();
      await this.#probe();
    }
    this.#batcher.end();
  }

  async #flushNext(): Promise<void> {
    const { turn, scope, writeBytes } = this.options.target;
    if (scope === 'local') this.#overdueAtMs = this.options.clock.monotonicMs() + OVERDUE_MS;
    await turn(async () => {
      await this.#writeNext();
      // With equal turns, a follower's busiest partition would fall behind until a trim passes it.
      const hasFullBatch = this.options.retained.ledger.bytesAfter(this.flushed) >= writeBytes;
      if (scope === 'local' && hasFullBatch) await this.#writeNext();
    });
  }

  /** A shutdown also waits for the write, which makes it urgent. */
  #isUrgent(): boolean {
    const { clock, isUrgent } = this.options;
    return this.#drain.signal.aborted || isUrgent() || clock.monotonicMs() >= this.#overdueAtMs;
  }

  async #writeNext(): Promise<void> {
    // The write slot may be granted after the stop, if it was queued behind writes that hung.
    if (this.#stop.signal.aborted) return;
    const { retained, target } = this.options;
    while (this.flushed + 1 < retained.firstIndex) {
      // A trim has passed this target. It keeps its slot, or the next trim would pass it in the queue again.
      this.#needsResync = true;
      if (target.scope === 'shared') return;
      await this.#begin();
    }
    const from = this.flushed + 1;
    if (!(await this.#isSameTarget())) return;
    const entries = await retained.read(from, target.writeBytes, 'flush').catch((error: unknown) => {
      const { code, detail } = toFault(error);
      throw new Fault(code, `the log cannot be read: ${detail}`, { cause: error });
    });
    if (entries.length === 0 || this.#stop.signal.aborted) return;
    const index = await this.#writer.write(entries, this.#identity as StoreIdentity);
    this.#setState('ok');
    this.#progress.acknowledged(index);
    if (this.mark !== undefined) this.options.onFlushed(this.mark);
  }

  /** Retries `work` until it succeeds, the flusher stops, or its reports must be carried forward first. */
  async #persist(work: () => Promise<void>): Promise<void> {
    const { clock, random, own } = this.options;
    for (let attempt = 0; !this.#stop.signal.aborted; attempt++) {
      if (attempt > 0 && own()?.isInTheWay() === true) return;
      try {
        return await work();
      } catch (error) {
        this.#setState('failing', toFault(error).message);
        await sleep(clock, backoffMs(random, attempt, BACKOFF_BASE_MS, BACKOFF_MAX_MS), this.#stop.signal);
      }
    }
  }

  #setState(state: FlusherState, detail = ''): void {
    this.#detail = detail;
    this.#state = state;
    const { target } = this.options;
    if (state === 'failing') this.#outages.recordFailure(target.id, this, detail);
    else this.#outages.recordSuccess(target.id, this);
  }
}
