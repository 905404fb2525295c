/**
 * The loop behind every watch: repeats a blocking query until a signal aborts.
 *
 * 1. The first state is delivered immediately, then every observed change. Unchanged states are skipped.
 * 2. After a failure or an index decrease, the next query has no index. The server may have lost its state,
 *    and waiting for an index that it has not reached would miss changes.
 * 3. Only the signal stops the loop.
 * 4. Retries use jittered backoff of at most 2 s, and an unchanged response is followed by a pause. A value
 *    that changes constantly is delivered about 20 times a second.
 * 5. If `onState` or `onUnchanged` throws, the attempt fails and the state is redelivered. Other callbacks'
 *    errors are ignored.
 *
 * Tested by libs/consul-client/src/kv/watch-prefix.spec.ts.
 */
import {
  backoffMs,
  sleep,
  toFault,
  TokenBucket,
  type Clock,
  type Fault,
  type Random,
} from '@ringwatch/kernel';

/** Default wait time of a blocking query. */
export const WAIT_MS = 10_000;
const BACKOFF_BASE_MS = 100;
const BACKOFF_MAX_MS = 2_000;
const PAUSE_MS = 50;
/** Number of consecutive states that may be delivered without a pause. */
const BURST = 10;

/** The result of a query. */
export interface Answer<T> {
  readonly value: T;
  /** The index for the next blocking query. */
  readonly index: number;
}

/** A blocking query and the equality of its results. */
export interface Query<T> {
  /** Blocks until a change after `index` or a timeout. Returns immediately if `index` is undefined. */
  readonly ask: (index: number | undefined, signal: AbortSignal) => Promise<Answer<T>>;
  readonly isSame: (a: T, b: T) => boolean;
}

export interface FollowListener<T> {
  /** Called with the first result and with each change. It is awaited before the next query. */
  readonly onState: (state: Answer<T>) => void | Promise<void>;
  /** Like `onState`, for a result that equals the last delivered state. */
  readonly onUnchanged?: ((state: Answer<T>) => void | Promise<void>) | undefined;
  /** Called after every successful query, whether or not anything changed. */
  readonly onContact?: (() => void) | undefined;
  /** Called when a query fails. The watch continues. */
  readonly onFault?: ((fault: Fault) => void) | undefined;
}

export interface FollowOptions {
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly random: Random;
}

/** Calls a listener and ignores its errors. */
export function notify(listener: () => void): void {
  try {
    listener();
  } catch {
    // There is nowhere to report a failure of the error listener.
  }
}

/** Follows `query` until the signal aborts; never rejects. */
export async function follow<T>(
  query: Query<T>,
  listener: FollowListener<T>,
  { signal, clock, random }: FollowOptions,
): Promise<void> {
  let index: number | undefined;
  let delivered: Answer<T> | undefined;
  let failures = 0;
  const deliveries = new TokenBucket(1_000 / PAUSE_MS, clock.monotonicMs(), BURST);
  while (!signal.aborted) {
    try {
      const answer = await query.ask(index, signal);
      notify(() => listener.onContact?.());
      const wentBack: boolean = index !== undefined && answer.index < index;
      let pauseMs = PAUSE_MS;
      if (delivered === undefined || !query.isSame(delivered.value, answer.value)) {
        await listener.onState(answer);
        delivered = answer;
        const nowMs = clock.monotonicMs();
        deliveries.take(1, nowMs);
        pauseMs = Math.round(deliveries.waitMs(nowMs));
      } else if (listener.onUnchanged !== undefined) await listener.onUnchanged(answer);
      if (pauseMs > 0) await sleep(clock, pauseMs, signal);
      index = wentBack ? undefined : Math.max(1, answer.index); // Index 0 would not block.
      failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      index = undefined;
      notify(() => listener.onFault?.(toFault(error, 'unavailable')));
      await sleep(clock, backoffMs(random, failures++, BACKOFF_BASE_MS, BACKOFF_MAX_MS), signal);
    }
  }
}
