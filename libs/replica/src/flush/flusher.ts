/**
 * Writes applied reports from the retained log to one storage target, one write at a time. The partitions of
 * a process flush concurrently.
 *
 * 1. The log is the queue and the flusher is a cursor over it, so a crash loses nothing.
 * 2. A write contains all reports and samples of its entries, and is retried with backoff until it succeeds.
 * Writes are idempotent.
 * 3. The target's identity is compared with the persisted one before every write. A different server gets
 * everything after its own watermark again, and a target with different data gets the whole retained log. The
 * lower index is persisted first.
 * 4. A host is deleted after all earlier entries are written and before any later one. This also holds if the
 * log was trimmed before the target saw the deletion, or if the target has lost the deletion since.
 * 5. Reports that a local target has lost may exist on another replica, and are backfilled separately.
 * 6. A shared target receives the log position of every write and deletion, so a delayed write from a
 * previous leader cannot restore a deleted host.
 * 7. A log read error is retried like a target error, and the cursor does not move.
 * 8. With several targets, each receives the reports of its own hosts and all deletions. If one blocks
 * trimming, its reports are carried forward (`Carrier`) and it resumes at the copies.
 * 9. The steps of series deletions follow invariants 4 and 6. No write contains a series that is known to be
 * deleted, so a replay restores none.
 *
 * Tested by the simulation in libs/testing/src/replica-simulation.
 */
import { assert, backoffMs, Fault, sleep, TimeSlices, toFault } from '@ringwatch/kernel';
import { alignedDelayMs } from '@ringwatch/kernel/internal/cadence';
import type { Report } from '@ringwatch/metrics';
import { ReportMasks } from '../deletion/mask-log.ts';
import { NEVER_REACHED } from './carry.ts';
import { FlushProgress } from './flush-progress.ts';
import { flushSamples } from './flush-samples.ts';
import type { FlusherOptions } from './flusher-options.ts';
import { WriteBatcher, WRITE_BYTES } from './batching.ts';
import type { StoreIdentity } from '@ringwatch/partition';
import {
  logNameOf,
  type FlushMark,
  type LogPosition,
  type StoreOutcome,
  type TargetWrite,
} from '../ports.ts';
import { deletionsAfter, lossOf, resumptionOf } from './resumption.ts';
import { StoreOutages } from './store-outages.ts';
import { deletedHosts, reportsOf, type RetainedEntry } from '../log/retained-log.ts';

const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;
const DRAIN_POLL_MS = 20;
/** New entries cause a check of the pending batch at most this often. */
const BATCH_CHECK_MS = 250;
/** How often an idle target is probed. */
const PROBE_EVERY_MS = 2_000;
/** A follower cannot slow its leader down, so its flusher needs a fair part of a saturated event loop. */
const URGENT_SLICE_MS_MAX = 30;
/**
 * A local write becomes urgent this long after it was due, whatever its backlog. It holds a slot that lagging
 * partitions need, and the leader may trim by a smaller share of the log than this broker's.
 */
const OVERDUE_MS = 5_000;

export type FlusherState = 'ok' | 'failing';

export class Flusher {
  /** How often the target was found to lack trimmed entries. A backfill that began earlier is outdated. */
  losses = 0;
  #progress = new FlushProgress(0, 0);
  #identity: StoreIdentity | undefined;
  #needsResync = true;
  #lostUntil: number | undefined;
  /** How many times the log may have lost its tail, as known to the target, and whether it just has again. */
  #ends = 0;
  #hasLostEnd = false;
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
  readonly #outages: StoreOutages;
  /** Aborted when shutdown begins, which disables batching. */
  readonly #drain = new AbortController();
  readonly #stop = new AbortController();

  constructor(private readonly options: FlusherOptions) {
    this.#batcher = new WriteBatcher(options);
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
      ...(this.#ends > 0 && { ends: this.#ends }),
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
  async filled(lostUntil: number, stillUntil?: number): Promise<void> {
    if (this.#lostUntil !== lostUntil) return;
    this.#lostUntil = stillUntil;
    if (this.mark !== undefined) await this.options.remember(this.mark);
  }

  /**
   * Records that the log may have lost its tail, so indices that the target has seen may be reused. The
   * target gets a new log name, and the whole retained log is written again under it.
   */
  lostEnd(): void {
    this.#hasLostEnd = true;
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
    const { target, retained, recall, remember, logger, state } = this.options;
    const identity = await target.identity();
    const known = await recall();
    const trimmed = retained.firstIndex - 1;
    this.#ends = known?.ends ?? 0;
    let kept = known === undefined ? 0 : await this.#keptOf(known, identity);
    if (kept > state.appliedIndex) {
      // The store is ahead of the log, so these indices will be reused for different entries.
      logger.error({ hasUntil: state.appliedIndex, hadUntil: kept }, 'the log has lost its end');
      kept = state.appliedIndex;
    }
    if (this.#hasLostEnd) {
      this.#ends++;
      kept = Math.min(kept, trimmed);
    }
    const { hasLost, heard, ...progress } = resumptionOf({ mark: known, kept, trimmed });
    if (heard < progress.flushed) {
      await this.#forgetMissed(heard, identity);
      await this.#deleteSeries(heard, progress.flushed, identity);
    }
    const { carried: _, heard: __, ...remembered } = known ?? {};
    const mark: FlushMark = {
      ...remembered,
      ...progress,
      identity,
      ...(hasLost && lossOf(state, target.scope)),
      ...(this.#ends > 0 && { ends: this.#ends }),
    };
    if (JSON.stringify(mark) !== JSON.stringify(known)) await remember(mark);
    const from = { target: target.id, fromIndex: mark.flushed + 1 };
    if (mark.flushed < (known?.flushed ?? 0))
      logger.warn(from, 'the store has changed; rewriting reports from the log');
    this.#identity = identity;
    this.#lostUntil = mark.lostUntil;
    if (hasLost) {
      this.losses++;
      // The target resumes at the oldest entry, which the next trim removes.
      this.#batcher.end();
    }
    this.#carried = mark.carried ?? 0;
    this.#progress = new FlushProgress(mark.flushed, mark.believed);
    this.#watermark = undefined;
    this.#hasLostEnd = false;
    this.#needsResync = false;
    this.#setState('ok');
  }

  /**
   * Returns the index up to which the server has the log, which is 0 if its data was replaced. A different
   * server may have started from an older copy. Without a readable watermark, it is assumed to have
   * `believed`.
   */
  async #keptOf(
    { identity, flushed, believed }: FlushMark,
    { server, data }: StoreIdentity,
  ): Promise<number> {
    if (identity.data !== data) return 0;
    if (identity.server === server) return flushed;
    return Math.min(flushed, (await this.options.readWatermark(this.#log)) ?? believed);
  }

  /** Invariant 8. */
  async #carry(): Promise<void> {
    const { recall, remember } = this.options;
    const own = this.options.own();
    const known = this.mark ?? (await recall()) ?? NEVER_REACHED;
    // From here on, only the persisted mark describes the target.
    this.#needsResync = true;
    await own?.carry(known, remember);
  }

  /**
   * Replays the deletions after `flushed` that were trimmed from the log. The target's data of those hosts
   * predates the deletion, even if they have reported again.
   */
  async #forgetMissed(flushed: number, to: StoreIdentity): Promise<void> {
    const { target, state } = this.options;
    for (const [index, hostIds] of deletionsAfter(flushed, state.forgotten))
      await target.forget(hostIds, this.#positionOf(index), to);
  }

  /** Applies the steps of series deletions with `after` < index <= `until`. */
  async #deleteSeries(after: number, until: number, to: StoreIdentity): Promise<void> {
    const { target, state, onSeriesDeleted, logger } = this.options;
    if (after > 0 && after < (state.seriesDeletions?.droppedIndex ?? 0))
      logger.error(
        { target: target.id, fromIndex: after + 1 },
        'the store has missed more series deletions than the partition keeps; repeat the oldest deletions',
      );
    for (const [index, tombstones] of state.seriesDeletions?.stepsBetween(after, until) ?? []) {
      await target.deleteSeries?.(tombstones, this.#writeOptions(this.#positionOf(index), to));
      onSeriesDeleted?.(tombstones);
    }
  }

  #writeOptions(logged: LogPosition, to: StoreIdentity): TargetWrite {
    const { target, nowMs } = this.options;
    return { retentionMs: target.retentionMs, nowMs: nowMs(), logged, to, isUrgent: () => this.#isUrgent() };
  }

  /** The name under which the target knows the log. */
  get #log(): string {
    return logNameOf(this.options.logId, this.#ends);
  }

  #positionOf(index: number): LogPosition {
    return { log: this.#log, index };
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
    if (this.#watermark !== this.flushed && this.options.keepWatermark(this.#log, this.flushed)) {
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
    const { turn = (work) => work(), scope, writeBytes = WRITE_BYTES } = this.options.target;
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

  #newSlices(): TimeSlices {
    return new TimeSlices(this.options.clock, () => this.#isUrgent(), URGENT_SLICE_MS_MAX);
  }

  async #writeNext(): Promise<void> {
    // The write slot may be granted after the stop, if it was queued behind writes that hung.
    if (this.#stop.signal.aborted) return;
    const { retained, target, state } = this.options;
    while (this.flushed + 1 < retained.firstIndex) {
      // A trim has passed this target. It keeps its slot, or the next trim would pass it in the queue again.
      this.#needsResync = true;
      if (target.scope === 'shared') return;
      await this.#begin();
    }
    const from = this.flushed + 1;
    if (!(await this.#isSameTarget())) return;
    const entries = await retained.read(from, target.writeBytes ?? WRITE_BYTES).catch((error: unknown) => {
      const { code, detail } = toFault(error);
      throw new Fault(code, `the log cannot be read: ${detail}`, { cause: error });
    });
    const first = entries[0];
    if (first === undefined || this.#stop.signal.aborted) return;
    const hostIds = deletedHosts(first);
    const [nextStep] = state.seriesDeletions?.stepsBetween(first.index, Infinity).keys() ?? [];
    const until = entries.findIndex((entry) => deletedHosts(entry).length > 0 || entry.index === nextStep);
    const written = hostIds.length > 0 ? [first] : entries.slice(0, until < 0 ? entries.length : until);
    const { index } = written.at(-1) as RetainedEntry;
    const hasDeletions = (state.seriesDeletions?.lastIndex ?? 0) > 0;
    const logged = { ...this.#positionOf(index), ...(hasDeletions && { maskedIndex: state.appliedIndex }) };
    const masks = new ReportMasks(state);
    const reports = await this.#reportsIn(written, masks);
    const to = this.#identity as StoreIdentity;
    await this.#deleteSeries(first.index - 1, first.index, to);
    if (hostIds.length > 0) await target.forget(hostIds, logged, to);
    const options = { ...this.#writeOptions(logged, to), acceptedMs: first.entry.timeMs };
    if (reports.length > 0) {
      const outcomes = await target.write(reports, options);
      // The target may have the whole report from before its deletion.
      const isRepeat = (outcome: StoreOutcome, i: number): boolean =>
        typeof outcome === 'object' && masks.changed.has(reports[i] as Report);
      this.#countRefused(
        outcomes.map((outcome, i) => (isRepeat(outcome, i) ? 'duplicate' : outcome)),
        reports,
      );
      this.options.onWritten(reports.filter((_, i) => outcomes[i] !== 'expired'));
    }
    await flushSamples(written, this.options, options, this.#newSlices());
    this.#setState('ok');
    this.#progress.acknowledged(index);
    if (this.mark !== undefined) this.options.onFlushed(this.mark);
  }

  /** Decodes the reports in time slices, so that a large write does not block the event loop. */
  async #reportsIn(entries: readonly RetainedEntry[], masks: ReportMasks): Promise<readonly Report[]> {
    const { own } = this.options;
    const reports: Report[] = [];
    const slices = this.#newSlices();
    for (const entry of entries) {
      for (const report of reportsOf(entry, own()?.takes)) {
        const masked = masks.apply(entry, report);
        if (masked !== undefined) reports.push(masked);
      }
      await slices.pause();
    }
    return reports;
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

  /** Logs and counts the reports that the target permanently rejected. They are not retried. */
  #countRefused(outcomes: readonly StoreOutcome[], reports: readonly Report[]): void {
    const { refused, logger } = this.options;
    const count = refused.take(reports, outcomes);
    if (count > 0) logger.warn({ count, ofHost: refused.lastHost }, 'the store refused reports');
  }

  #setState(state: FlusherState, detail = ''): void {
    this.#detail = detail;
    this.#state = state;
    const { target } = this.options;
    if (state === 'failing') this.#outages.recordFailure(target.id, this, detail);
    else this.#outages.recordSuccess(target.id, this);
  }
}
