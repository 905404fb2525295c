/**
 * Holds rule queries while a new head loads its last minutes. Each rule would otherwise scan those minutes
 * itself, and the concurrent scans would delay the load and all other queries.
 */
import { sleep, type Clock } from '@ringwatch/kernel';
import type { Head } from './head.ts';

/** The limit for all rules of one load together, so that a slow store delays alerts only once. */
export const RULE_WAIT_MS_MAX = 5_000;
const POLL_MS = 20;

export class RuleGate {
  /** The end of the wait for the current load. */
  #untilMs: number | undefined;

  constructor(
    private readonly head: Pick<Head, 'isLoadingNewest'>,
    private readonly clock: Clock,
  ) {}

  /** Resolves when the load has ended, at the time limit, or when `signal` aborts. */
  async pass(signal: AbortSignal): Promise<void> {
    const { head, clock } = this;
    while (head.isLoadingNewest) {
      this.#untilMs ??= clock.monotonicMs() + RULE_WAIT_MS_MAX;
      if (signal.aborted || clock.monotonicMs() >= this.#untilMs) return;
      await sleep(clock, POLL_MS, signal);
    }
    this.#untilMs = undefined;
  }
}
