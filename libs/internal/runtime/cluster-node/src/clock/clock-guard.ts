/**
 * Keeps a broker's guarded clock: saves it, compares it with the peers, and applies confirmations.
 *
 * 1. A peer whose guarded time equals this broker's wall clock ends the hold. That peer has run through the
 *    gap, or an operator has confirmed its date. So one confirmation covers all brokers with the same time.
 * 2. A broker without a saved time starts from the earliest time that its files, its history or its peers
 *    show. Until then it reports no time, which could end the hold of a peer.
 *
 * Tested by clock-guard.spec.ts.
 */
import {
  alignedDelayMs,
  Fault,
  GuardedClock,
  isPlausibleDate,
  sleep,
  type Clock,
  type Logger,
} from '@ringwatch/kernel';
import type { PeerTime, TimeExchange } from '../membership/greeting-protocol.ts';
import { hasClockFile, readClockFile, writeClockFile } from './clock-file.ts';

const CHECK_EVERY_MS = 1_000;
/** After a crash, the time since the last save counts as downtime. */
const SAVE_EVERY_MS = 30_000;
/** Two clocks agree if they differ by no more than this. */
const SKEW_MS_MAX = 60_000;

export interface ClockGuardOptions {
  readonly dataDir: string;
  readonly others: { timeExchange: TimeExchange | undefined; greetAll(): Promise<void> };
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ClockGuard implements TimeExchange {
  readonly #closed = new AbortController();
  /** Invariant 2. */
  #needsStoreTime: boolean;
  #needsPeerTime: boolean;
  #saving = Promise.resolve();
  #isSaveFailing = false;
  #savedWallMs = -Infinity;
  #savedAheadMs = 0;

  private constructor(
    private readonly options: ClockGuardOptions,
    /** Every deletion by age must use this clock. */
    readonly clock: GuardedClock,
  ) {
    this.#needsPeerTime = !hasClockFile(options.dataDir);
    this.#needsStoreTime = this.#needsPeerTime;
  }

  /** Call it before the log and the store are opened. */
  static async open(options: ClockGuardOptions): Promise<ClockGuard> {
    const { dataDir, others, clock, logger } = options;
    const guard = new ClockGuard(options, new GuardedClock(clock, await readClockFile(dataDir, logger)));
    others.timeExchange = guard;
    if (guard.#needsPeerTime) await others.greetAll();
    await guard.#save();
    void guard.#run();
    return guard;
  }

  /**
   * Call it before the store deletes anything. Copied files may have any modification time.
   * @param readEndMs returns the end of the stored history, if there is any.
   */
  async checkStore(readEndMs: () => number | undefined): Promise<void> {
    if (!this.#needsStoreTime) return;
    const endMs = readEndMs();
    if (endMs !== undefined) this.clock.holdFrom(endMs);
    this.#needsStoreTime = false;
    await this.#save();
  }

  get guardedMs(): number | undefined {
    const isUnchecked = (this.#needsPeerTime || this.#needsStoreTime) && this.clock.hold === undefined;
    return isUnchecked ? undefined : this.clock.nowMs();
  }

  compare(peers: readonly PeerTime[]): void {
    const timesMs = peers
      .flatMap(({ guardedMs, timeMs }) => guardedMs ?? timeMs ?? [])
      .filter(isPlausibleDate);
    if (this.#needsPeerTime && timesMs.length > 0) {
      this.clock.holdFrom(Math.min(...timesMs));
      this.#needsPeerTime = false;
    }
    const wallMs = this.options.clock.nowMs();
    if (peers.some(({ guardedMs = Infinity }) => Math.abs(guardedMs - wallMs) <= SKEW_MS_MAX))
      this.clock.confirm();
  }

  /**
   * Ends the hold. @param date today's date in UTC, as YYYY-MM-DD.
   * @throws {Fault} `failed_precondition` if this broker's clock shows another date.
   */
  async confirm(date: string, by?: string): Promise<void> {
    const { clock, logger } = this.options;
    const shown = new Date(clock.nowMs()).toISOString();
    if (!shown.startsWith(`${date}T`)) {
      const detail =
        `cannot confirm the date ${date}: the broker's clock shows ${shown}; ` +
        "correct that clock, or give today's date in UTC";
      throw new Fault('failed_precondition', detail, { reason: 'date_mismatch' });
    }
    this.clock.confirm();
    this.#needsPeerTime = false;
    logger.info({ date, by }, 'an operator has confirmed the date');
    await this.#save();
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#save();
  }

  async #run(): Promise<void> {
    const { clock } = this.options;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const hasChanged = (this.clock.hold?.aheadMs ?? 0) !== this.#savedAheadMs;
      if (hasChanged || Math.abs(clock.nowMs() - this.#savedWallMs) >= SAVE_EVERY_MS) await this.#save();
      await sleep(clock, alignedDelayMs(clock, CHECK_EVERY_MS), signal);
    }
  }

  /** Logs a change of the hold, and queues a write. */
  #save(): Promise<void> {
    const { clock, logger } = this.options;
    const { hold } = this.clock;
    const aheadMs = hold?.aheadMs ?? 0;
    if (aheadMs > this.#savedAheadMs)
      logger.info({ ...hold }, 'deletion is held after downtime or a clock jump; see ringwatch clock');
    if (aheadMs === 0 && this.#savedAheadMs > 0) logger.info({}, 'deletion follows the clock again');
    this.#savedAheadMs = aheadMs;
    this.#savedWallMs = clock.nowMs();
    this.#saving = this.#saving.then(() => this.#write());
    return this.#saving;
  }

  /** A full disk must not stop the broker. An outdated file only prolongs a hold. */
  async #write(): Promise<void> {
    const { dataDir, logger } = this.options;
    // A saved time would make the next start skip the check.
    if (this.#needsStoreTime && this.clock.hold === undefined) return;
    try {
      await writeClockFile(dataDir, this.clock.save());
      this.#isSaveFailing = false;
    } catch (error) {
      if (!this.#isSaveFailing) logger.warn({ error: String(error) }, 'cannot save the time; retrying');
      this.#isSaveFailing = true;
    }
  }
}
