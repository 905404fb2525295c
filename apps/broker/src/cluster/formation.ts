/**
 * Tells the first start of a cluster from an outage. Both have silent brokers and groups without a leader,
 * but only an outage may need a recovery.
 */
import { sleep, type Clock } from '@ringwatch/kernel';

export interface FormationOptions {
  /** False after a restart, and for a broker that joined. */
  readonly hasBootstrapped: boolean;
  /** Whether all members have started, and the groups of this broker have leaders. */
  readonly isComplete: () => boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A cluster may be in use although a broker never starts, so its later problems count as outages. */
export const FORMING_MS_MAX = 120_000;
const CHECK_EVERY_MS = 100;

export class Formation {
  readonly #options: FormationOptions;
  readonly #deadlineMs: number;
  #isForming: boolean;

  constructor(options: FormationOptions) {
    this.#options = options;
    this.#deadlineMs = options.clock.monotonicMs() + FORMING_MS_MAX;
    this.#isForming = options.hasBootstrapped;
    void this.#watch();
  }

  /** Returns whether the cluster is forming. Once it has returned false, it always does. */
  check(): boolean {
    const { isComplete, clock } = this.#options;
    if (this.#isForming) this.#isForming = !isComplete() && clock.monotonicMs() < this.#deadlineMs;
    return this.#isForming;
  }

  /** The cluster may form and fail again between two requests. */
  async #watch(): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted && this.check()) await sleep(clock, CHECK_EVERY_MS, signal);
  }
}
