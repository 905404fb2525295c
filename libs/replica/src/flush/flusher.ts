/**
 * Carries applied reports from the retained log to one storage target, one write after the other: the
 * partitions of a process write side by side.
 *
 * 1. The log is the queue: the flusher is a cursor over it, so it holds nothing that a crash could lose.
 * 2. A write has all reports of its entries, and is tried until it succeeds, with backoff. Writing again is
 *    harmless.
 * 3. The target's identity is compared with the remembered one before the first write, and at each later one.
 *    On another server everything is written again that it does not say to have, on other data everything
 *    that is retained; the lower index is remembered first.
 * 4. A host is forgotten after all that was logged before is written, and before anything that came after;
 *    also when the log was trimmed before the target saw that, or the target has lost it since.
 * 5. What a target of this replica's own has lost, another replica may have: it is written besides.
 * 6. A shared target is told where in the log a deletion stands, and what is written: so nothing that an
 *    earlier leader sends late brings a host back.
 * 7. A log that cannot be read is a reason to wait, as a target is: the cursor stays where it was.
 * 8. Of several targets each gets the reports of its own hosts, and all deletions. One that is in the way has
 *    its reports logged again (`Carrier`), and begins after them.
 *
 * Tested by the simulation in libs/testing/src/replica-simulation.
 */
import { assert, backoffMs, Fault, sleep, TimeSlices, toFault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { NEVER_REACHED } from './carry.ts';
import { FlushProgress } from './flush-progress.ts';
import type { FlusherOptions } from './flusher-options.ts';
import { Gathering, WRITE_BYTES } from './batching.ts';
import type { StoreIdentity } from '@ringwatch/partition';
import { logNameOf, type FlushMark, type LogPosition, type StoreOutcome } from '../ports.ts';
import { deletionsAfter, lossOf, resumptionOf } from './resumption.ts';
import { forgottenHosts, reportsOf, type RetainedEntry } from '../log/retained-log.ts';

const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;
const DRAIN_POLL_MS = 20;
/** While reports gather, their bytes are looked at this often. */
const GATHER_LOOK_MS = 250;
/** An idle target is asked how it is this often, milliseconds. */
const PROBE_EVERY_MS = 2_000;

export type FlusherState = 'ok' | 'failing';

export class Flusher {
  #progress = new FlushProgress(0, 0);
  #identity: StoreIdentity | undefined;
  #isOther = true;
  #lostUntil: number | undefined;
  /** How often the log may have lost its end, as the target knows it; and whether it has again. */
  #ends = 0;
  #hasLostEnd = false;
  /** See `FlushMark.carried`. */
  #carried = 0;
  /** What the target was told last of how far it has the log. */
  #watermark: number | undefined;
  #state: FlusherState = 'ok';
  #detail = '';
  #wake: (() => void) | undefined;
  #running: Promise<void> | undefined;
  readonly #gathering: Gathering;
  /** From the begin of the end on nothing gathers any more. */
  readonly #drain = new AbortController();
  readonly #stop = new AbortController();

  constructor(private readonly options: FlusherOptions) {
    this.#gathering = new Gathering(options);
  }

  /** What the target has now; undefined before it was asked who it is. */
  get mark(): FlushMark | undefined {
    if (this.#identity === undefined || this.#isOther) return undefined;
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

  /** The log may forget what came up to here, as far as {@link mark} tells. */
  get position(): number | undefined {
    return this.#identity === undefined || this.#isOther ? undefined : Math.max(this.flushed, this.#carried);
  }

  /** Everything up to here is in the target, as far as is known. */
  get flushed(): number {
    return this.#progress.flushed;
  }

  get state(): FlusherState {
    return this.#state;
  }

  /** Why it is failing, in the target's or the log's own words. */
  get detail(): string {
    return this.#detail;
  }

  /**
   * The target has been given what it had lost up to `lostUntil`, but for what is dated up to `stillUntil`.
   */
  async filled(lostUntil: number, stillUntil?: number): Promise<void> {
    if (this.#lostUntil !== lostUntil) return;
    this.#lostUntil = stillUntil;
    if (this.mark !== undefined) await this.options.remember(this.mark);
  }

  /**
   * Other entries may come at indices that the target has heard of: from now on it is told of another log,
   * and gets everything that is retained as from there.
   */
  lostEnd(): void {
    this.#hasLostEnd = true;
    this.#isOther = true;
  }

  /** Something was applied. */
  applied(): void {
    this.#wake?.();
  }

  /** Begins `after` the one before has ended: its last write must not come behind what is written now. */
  start(after: Promise<void> = Promise.resolve()): void {
    assert(this.#running === undefined, 'a flusher is started once');
    this.#running = after.then(() => this.#run());
  }

  /** Flushes what is applied, for at most `drainMs`, and ends; at once if it never began. */
  async stop(drainMs: number): Promise<void> {
    const { clock, state } = this.options;
    const untilMs = clock.monotonicMs() + (this.#running === undefined ? 0 : drainMs);
    this.#drain.abort();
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
      if (this.#isOther) await this.#persist(() => this.#begin());
      else if (this.flushed < this.options.state.appliedIndex) {
        await this.#gather();
        if (!this.#isOther) await this.#persist(() => this.#flushNext());
      } else await this.#rest();
    }
  }

  /** Invariant 3: from where this target has to be written. */
  async #begin(): Promise<void> {
    const { target, retained, recall, remember, logger, state } = this.options;
    const identity = await target.identity();
    const known = await recall();
    const trimmed = retained.firstIndex - 1;
    this.#ends = known?.ends ?? 0;
    let kept = known === undefined ? 0 : await this.#keptOf(known, identity);
    if (kept > state.appliedIndex) {
      // The store has what the log lacks. Other entries will come at these indices.
      logger.error({ hasUntil: state.appliedIndex, hadUntil: kept }, 'the log has lost its end');
      kept = state.appliedIndex;
    }
    if (this.#hasLostEnd) {
      this.#ends++;
      kept = Math.min(kept, trimmed);
    }
    const { hasLost, heard, ...progress } = resumptionOf({ mark: known, kept, trimmed });
    if (heard < progress.flushed) await this.#forgetMissed(heard, identity);
    const { carried: _, heard: __, ...remembered } = known ?? {};
    const mark: FlushMark = {
      ...remembered,
      ...progress,
      identity,
      ...(hasLost && lossOf(state)),
      ...(this.#ends > 0 && { ends: this.#ends }),
    };
    if (JSON.stringify(mark) !== JSON.stringify(known)) await remember(mark);
    const from = { target: target.id, fromIndex: mark.flushed + 1 };
    if (mark.flushed < (known?.flushed ?? 0)) logger.warn(from, 'the store is another one: writing again');
    this.#identity = identity;
    this.#lostUntil = mark.lostUntil;
    this.#carried = mark.carried ?? 0;
    this.#progress = new FlushProgress(mark.flushed, mark.believed);
    this.#watermark = undefined;
    this.#hasLostEnd = false;
    this.#isOther = false;
    this.#setState('ok');
  }

  /**
   * Up to where this server has the log: with other data nothing. Another server may have started from an
   * older copy of the data; one that cannot say it is believed to have what outlives a failover.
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
    // From now on it is known by what is remembered of it.
    this.#isOther = true;
    await own?.carry(known, remember);
  }

  /**
   * Hosts that were forgotten by entries that the log no longer has, after `flushed`: what the target has of
   * them is older, also when they have come again.
   */
  async #forgetMissed(flushed: number, to: StoreIdentity): Promise<void> {
    const { target, state } = this.options;
    for (const [index, hostIds] of deletionsAfter(flushed, state.forgotten))
      await target.forget(hostIds, this.#positionOf(index), to);
  }

  /** What the target knows the log by. */
  get #log(): string {
    return logNameOf(this.options.logId, this.#ends);
  }

  #positionOf(index: number): LogPosition {
    return { log: this.#log, index };
  }

  /** Waits for work, or for the time to ask the target how it is. */
  async #rest(): Promise<void> {
    let cancel = (): void => undefined;
    const woken = new Promise<void>((resolve) => {
      this.#wake = resolve;
      cancel = this.options.clock.after(PROBE_EVERY_MS, resolve);
    });
    await woken;
    cancel();
    this.#wake = undefined;
    if (this.flushed >= this.options.state.appliedIndex) await this.#probe();
  }

  /** A target that nothing is written to may be gone, or another one, all the same. */
  async #probe(): Promise<void> {
    try {
      if (await this.#isSameTarget()) this.#setState('ok');
    } catch (error) {
      this.#setState('failing', toFault(error).message);
    }
  }

  /** False when everything has to begin anew. @throws when the target does not answer. */
  async #isSameTarget(): Promise<boolean> {
    const { server, data } = await this.options.target.identity();
    this.#isOther ||= server !== this.#identity?.server || data !== this.#identity.data;
    if (this.#isOther) return false;
    this.#progress.confirmed(this.options.clock.monotonicMs());
    // Not right after a write: another server, which lacks what came before, may have taken that one.
    if (this.#watermark !== this.flushed && this.options.keepWatermark(this.#log, this.flushed)) {
      this.#progress.told(this.options.clock.monotonicMs());
      this.#watermark = this.flushed;
    }
    return true;
  }

  /** Waits until a write is due. Ends early when the target has become another one. */
  async #gather(): Promise<void> {
    const { clock } = this.options;
    const { signal } = this.#drain;
    let probedAtMs = clock.monotonicMs();
    while (!signal.aborted && !this.#isOther) {
      const leftMs = this.#gathering.leftMs(this.flushed);
      if (leftMs === 0) return;
      await sleep(clock, Math.min(leftMs, GATHER_LOOK_MS), signal);
      if (clock.monotonicMs() - probedAtMs < PROBE_EVERY_MS) continue;
      probedAtMs = clock.monotonicMs();
      await this.#probe();
    }
    this.#gathering.end();
  }

  async #flushNext(): Promise<void> {
    const { turn = (work) => work() } = this.options.target;
    await turn(() => this.#writeNext());
  }

  /** The end waits for it, too. */
  #isUrgent(): boolean {
    return this.#drain.signal.aborted || this.options.isUrgent();
  }

  async #writeNext(): Promise<void> {
    // Its turn may come late: behind writes that a target did not answer.
    if (this.#stop.signal.aborted) return;
    const { retained, target, nowMs } = this.options;
    const from = this.flushed + 1;
    if (from < retained.firstIndex) {
      // The log did not wait for a target of this replica's own.
      this.#isOther = true;
      return;
    }
    if (!(await this.#isSameTarget())) return;
    const entries = await retained.read(from, target.writeBytes ?? WRITE_BYTES).catch((error: unknown) => {
      const { code, detail } = toFault(error);
      throw new Fault(code, `the log cannot be read: ${detail}`, { cause: error });
    });
    const first = entries[0];
    if (first === undefined || this.#stop.signal.aborted) return;
    const hostIds = forgottenHosts(first);
    const until = entries.findIndex((entry) => forgottenHosts(entry).length > 0);
    const written = hostIds.length > 0 ? [first] : entries.slice(0, until < 0 ? entries.length : until);
    const reports = await this.#reportsIn(written);
    const { index } = written.at(-1) as RetainedEntry;
    const logged = this.#positionOf(index);
    const to = this.#identity as StoreIdentity;
    if (hostIds.length > 0) await target.forget(hostIds, logged, to);
    if (reports.length > 0) {
      const isUrgent = () => this.#isUrgent();
      const options = { retentionMs: target.retentionMs, nowMs: nowMs(), logged, to, isUrgent };
      const outcomes = await target.write(reports, options);
      this.#countRefused(outcomes, reports);
      this.options.onWritten(reports.filter((_, i) => outcomes[i] !== 'expired'));
    }
    this.#setState('ok');
    this.#progress.acknowledged(index);
    if (this.mark !== undefined) this.options.onFlushed(this.mark);
  }

  /** Those of many entries are made in slices: the thread is not for the store alone. */
  async #reportsIn(entries: readonly RetainedEntry[]): Promise<readonly Report[]> {
    const { clock, own } = this.options;
    const reports: Report[] = [];
    const slices = new TimeSlices(clock, () => this.#isUrgent());
    for (const entry of entries) {
      for (const report of reportsOf(entry, own()?.takes)) reports.push(report);
      await slices.pause();
    }
    return reports;
  }

  /** Tries `work` until it succeeds, the flusher stops, or there is something more urgent. */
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

  /** What the target will never take is said, counted, and not tried again. */
  #countRefused(outcomes: readonly StoreOutcome[], reports: readonly Report[]): void {
    const { refused, logger } = this.options;
    const count = refused.take(reports, outcomes);
    if (count > 0) logger.warn({ count, ofHost: refused.lastHost }, 'the store refused reports');
  }

  #setState(state: FlusherState, detail = ''): void {
    this.#detail = detail;
    if (state === this.#state) return;
    this.#state = state;
    const { logger, target } = this.options;
    if (state === 'failing')
      logger.warn({ target: target.id, error: detail }, 'reports do not get into the store; trying again');
    else logger.info({ target: target.id }, 'reports get into the store again');
  }
}
