/** Loads the head at a broker's start, and lets other brokers serve the queries meanwhile. */
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import type { QueryThread } from './query-thread.ts';

export interface WarmUpOptions {
  readonly thread: Pick<QueryThread, 'loadHead'>;
  /** Returns the leader of each replica that still applies its log, or 0 if it knows none. */
  readonly listReplaying: () => readonly number[];
  /** Whether this broker is far slower than its peers. */
  readonly isSlow: () => boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const POLL_MS = 50;
/** A partition without a quorum must not keep the broker cold. */
const LEADERLESS_MS = 10_000;
/** A slow broker is also slow to decline, so its callers return less often. */
const RETRY_AFTER_MS = { cold: 500, slow: 10_000 };

export class WarmUp {
  /** Why queries are still slow. Undefined once the broker is warm. */
  coldness: string | undefined = 'applying its log';

  constructor(private readonly options: WarmUpOptions) {}

  /** @param loadsHead false leaves the head to the first PromQL query. */
  start(loadsHead: boolean): void {
    void this.#run(loadsHead);
  }

  /** @throws {Fault} `unavailable`, reason `declined`, if the caller should query another broker. */
  admit({ mayDecline }: { readonly mayDecline?: boolean | undefined }): void {
    if (mayDecline !== true) return;
    const isSlow = this.options.isSlow();
    const cause = isSlow ? 'far slower than its peers' : this.coldness;
    if (cause === undefined) return;
    throw new Fault(
      'unavailable',
      `the broker has declined the query, because it is ${cause}; query another broker`,
      {
        reason: 'declined',
        retryAfterMs: isSlow ? RETRY_AFTER_MS.slow : RETRY_AFTER_MS.cold,
      },
    );
  }

  async #run(loadsHead: boolean): Promise<void> {
    const { thread, listReplaying, clock, signal } = this.options;
    const leaderlessUntilMs = clock.monotonicMs() + LEADERLESS_MS;
    const isAwaited = (leader: number): boolean => leader !== 0 || clock.monotonicMs() < leaderlessUntilMs;
    while (listReplaying().some(isAwaited) && !signal.aborted) await sleep(clock, POLL_MS, signal);
    this.coldness = 'loading its recent samples';
    if (loadsHead) await thread.loadHead();
    this.coldness = undefined;
  }
}
