/**
 * Runs lmdb transactions. Their work runs in the event loop, so each one is short and they run one at a time;
 * lmdb would otherwise run all queued transactions in one go.
 *
 * A timeout or a disk failure marks the database as permanently broken, because lmdb may then hang or write
 * anywhere. `onBroken` is called once, and the process should exit without closing the database.
 */
import { FairQueue, Fault, sleep, startWatchdog, toFault, type Clock } from '@ringwatch/kernel';
import type { RootDatabase } from 'lmdb';
import { isDiskError, isLost, reasonOf } from './lmdb-failure.ts';

/**
 * An urgent transaction lasts as long as it waited for work that is not urgent, within these limits. Halving
 * the minimum cost a broker a tenth of its ingest throughput.
 */
const URGENT_SLICE_MS = { min: 20, max: 80 };
/** A transaction that spans a freeze of the process must not delay all others for as long again. */
const PAUSE_MS_MAX = 1_000;
/** The time slice of other transactions. It is short because a new request may wait for several of them. */
const SLICE_MS = 5;
/** A transaction that takes longer is considered hung. A pause of the whole process does not count. */
const TRANSACTION_MAX_MS = 15_000;
/** An error caused by a full disk may be reported up to this long after space was freed. */
const FULL_SINCE_MS = 10_000;

/**
 * Express transactions get every second turn, so that one task does not queue behind the flushers of all
 * partitions, and cannot starve them either.
 */
type Lane = 'regular' | 'express';

export interface LmdbTransactionsOptions {
  readonly root: Pick<RootDatabase<string, string>, 'transaction'>;
  /** Checks whether the database's disk is currently full. */
  readonly isFull: () => Promise<boolean>;
  readonly clock: Clock;
  readonly onBroken: (fault: Fault) => void;
}

export class LmdbTransactions {
  /** Callers await their transactions, which bounds the queue. */
  readonly #turns = new FairQueue({ capacity: 1, turn: 1, waitingMax: Number.MAX_SAFE_INTEGER });
  #broken: Fault | undefined;
  #urgentEndMs = Number.NEGATIVE_INFINITY;
  /** The monotonic time at which the disk was last seen full. */
  #fullAtMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: LmdbTransactionsOptions) {}

  get isBroken(): boolean {
    return this.#broken !== undefined;
  }

  /**
   * Runs `work` as one transaction, after all earlier regular transactions. `isOver` tells `work` to leave
   * the rest to a later transaction. Work that is not urgent is followed by an equally long pause for the
   * event loop.
   * @throws {Fault} `unavailable`
   */
  run<T>(work: (isOver: () => boolean) => T, isUrgent = (): boolean => false): Promise<T> {
    return this.#enqueue('regular', work, isUrgent);
  }

  /** Like an urgent {@link run}, but it overtakes queued transactions. The caller must pace itself. */
  runExpress<T>(work: (isOver: () => boolean) => T): Promise<T> {
    return this.#enqueue('express', work, () => true);
  }

  #enqueue<T>(lane: Lane, work: (isOver: () => boolean) => T, isUrgent: () => boolean): Promise<T> {
    const { clock } = this.options;
    const queuedMs = clock.monotonicMs();
    let tookMs = 0;
    const runSlice = (): T => {
      const begunMs = clock.monotonicMs();
      const waitedMs = begunMs - Math.max(queuedMs, this.#urgentEndMs);
      const fairMs = Math.min(URGENT_SLICE_MS.max, Math.max(URGENT_SLICE_MS.min, waitedMs));
      const sliceMs = isUrgent() ? fairMs : SLICE_MS;
      const result = work(() => clock.monotonicMs() - begunMs >= sliceMs);
      tookMs = clock.monotonicMs() - begunMs;
      if (sliceMs > SLICE_MS) this.#urgentEndMs = begunMs + tookMs;
      return result;
    };
    // The caller gets its result before the turn ends.
    return new Promise((resolve, reject) => {
      void this.#turns.run(lane, 1, async () => {
        await this.#run(runSlice).then(resolve, reject);
        if (tookMs > 0 && !isUrgent()) await sleep(clock, Math.min(tookMs, PAUSE_MS_MAX));
      });
    });
  }

  /** Runs `work` after all earlier regular transactions. No transaction runs until it has finished. */
  pause(work: () => Promise<void>): Promise<void> {
    return this.#turns.run('regular', 1, () => {
      return this.#broken === undefined ? work() : Promise.reject(this.#broken);
    });
  }

  /** Marks the database as broken if `error` indicates corruption or a disk failure. */
  async checkFailure(error: unknown): Promise<void> {
    const { isFull, clock } = this.options;
    if (await isFull()) this.#fullAtMs = clock.monotonicMs();
    const wasFull = clock.monotonicMs() - this.#fullAtMs < FULL_SINCE_MS;
    if (isLost(error) || (isDiskError(error) && !wasFull)) this.markBroken(toFault(error, 'unavailable'));
  }

  /** When a commit fails, lmdb also rejects a promise that is attached to the error. See `reasonOf`. */
  async #run<T>(work: () => T): Promise<T> {
    if (this.#broken !== undefined) throw this.#broken;
    const { root, clock } = this.options;
    let cancel = (): void => undefined;
    const late = new Promise<never>((_, reject) => {
      const message = `an embedded store transaction did not finish within ${TRANSACTION_MAX_MS} ms`;
      cancel = startWatchdog(clock, TRANSACTION_MAX_MS, () => reject(new Fault('unavailable', message)));
    });
    try {
      return await Promise.race([root.transaction(work), late]);
    } catch (error) {
      const reason = await reasonOf(error, clock);
      const fault = toFault(reason, 'unavailable');
      if (error instanceof Fault) this.markBroken(fault);
      else await this.checkFailure(reason);
      throw fault;
    } finally {
      cancel();
    }
  }

  markBroken(fault: Fault): void {
    if (this.#broken !== undefined) return;
    this.#broken = fault;
    this.options.onBroken(fault);
  }
}
