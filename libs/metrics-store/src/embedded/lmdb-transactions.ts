/**
 * Transactions of an lmdb database. Their work is done in the event loop, so each is short, and they run one
 * after the other: lmdb would run all that wait in one go.
 *
 * A transaction that does not end in time, or whose disk fails, breaks the database for good: lmdb may wait
 * or write anywhere then. `onBroken` is called once; the process should end, without closing the database.
 */
import { Fault, sleep, startWatchdog, toFault, type Clock } from '@ringwatch/kernel';
import type { RootDatabase } from 'lmdb';
import { isDiskError, isLost, reasonOf } from './lmdb-failure.ts';

/** After this much work an urgent transaction ends; half of it cost a broker a tenth of its reports. */
const URGENT_SLICE_MS = 20;
/** After this much any other one: what comes in meanwhile waits for several of them. */
const SLICE_MS = 5;
/** A transaction that takes longer is considered hung. A pause of the whole process does not count. */
const TRANSACTION_MAX_MS = 15_000;
/** What failed on a full disk may be told when there is room again. */
const FULL_SINCE_MS = 10_000;

const noop = (): void => undefined;

export interface LmdbTransactionsOptions {
  readonly root: Pick<RootDatabase<string, string>, 'transaction'>;
  /** Is the database's disk full now? */
  readonly isFull: () => Promise<boolean>;
  readonly clock: Clock;
  readonly onBroken: (fault: Fault) => void;
}

export class LmdbTransactions {
  #last: Promise<unknown> = Promise.resolve();
  #broken: Fault | undefined;
  /** When the disk was seen full last, monotonic. */
  #fullAtMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: LmdbTransactionsOptions) {}

  get isBroken(): boolean {
    return this.#broken !== undefined;
  }

  /**
   * Runs `work` as one transaction, after those that were begun before. `isOver` tells it to leave the rest
   * to the next one. Behind work that is not urgent the event loop has as much time for itself.
   * @throws {Fault} `unavailable`
   */
  run<T>(work: (isOver: () => boolean) => T, isUrgent = (): boolean => false): Promise<T> {
    const { clock } = this.options;
    let tookMs = 0;
    const done = this.#last.then(() => {
      const sliceMs = isUrgent() ? URGENT_SLICE_MS : SLICE_MS;
      return this.#run(() => {
        const begunMs = clock.monotonicMs();
        const result = work(() => clock.monotonicMs() - begunMs >= sliceMs);
        tookMs = clock.monotonicMs() - begunMs;
        return result;
      });
    });
    this.#last = done
      .then(noop, noop)
      .then(() => (tookMs > 0 && !isUrgent() ? sleep(clock, tookMs) : undefined));
    return done;
  }

  /** Looks whether `error`, from outside of a transaction, says that the disk has failed. */
  async look(error: unknown): Promise<void> {
    const { isFull, clock } = this.options;
    if (await isFull()) this.#fullAtMs = clock.monotonicMs();
    const wasFull = clock.monotonicMs() - this.#fullAtMs < FULL_SINCE_MS;
    if (isLost(error) || (isDiskError(error) && !wasFull)) this.#break(toFault(error, 'unavailable'));
  }

  /** When a commit fails, lmdb rejects a second promise, which it hangs on the error: see `reasonOf`. */
  async #run<T>(work: () => T): Promise<T> {
    if (this.#broken !== undefined) throw this.#broken;
    const { root, clock } = this.options;
    let cancel = (): void => undefined;
    const late = new Promise<never>((_, reject) => {
      const message = `a transaction of the embedded store did not end in ${TRANSACTION_MAX_MS} ms`;
      cancel = startWatchdog(clock, TRANSACTION_MAX_MS, () => reject(new Fault('unavailable', message)));
    });
    try {
      return await Promise.race([root.transaction(work), late]);
    } catch (error) {
      const reason = await reasonOf(error, clock);
      const fault = toFault(reason, 'unavailable');
      if (error instanceof Fault) this.#break(fault);
      else await this.look(reason);
      throw fault;
    } finally {
      cancel();
    }
  }

  #break(fault: Fault): void {
    if (this.#broken === undefined) this.options.onBroken((this.#broken = fault));
  }
}
