/**
 * Watches a prefix of any {@link KvStore}, using `follow`. A query that does not settle within 1.5 times its
 * wait time is abandoned.
 */
import { checkIntegers, Fault, TIMER_MAX_MS, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { follow, WAIT_MS } from '../watch/follow.ts';
import type { KvEntry, KvListing, KvStore } from './kv-store.ts';

const WATCHDOG_FACTOR = 1.5;
const WATCHDOG_MIN_MS = 3_000;

/** The callbacks of a watch. */
export interface KvListener {
  /** Called with the first result and with each change. It is awaited before the next query. */
  readonly onListing: (listing: KvListing) => void | Promise<void>;
  /** Like `onListing`, for a response without changes. */
  readonly onUnchanged?: (listing: KvListing) => void | Promise<void>;
  /** Called after every successful query, whether or not anything changed. */
  readonly onContact?: () => void;
  /** Called when a query fails. The watch continues. */
  readonly onFault?: (fault: Fault) => void;
}

export interface WatchOptions {
  readonly signal: AbortSignal;
  /** How long one query waits for a change, milliseconds. Default 10,000. */
  readonly waitMs?: number;
  /** Defaults to the system clock. */
  readonly clock?: Clock;
  /** Defaults to the system's random source. */
  readonly random?: Random;
}

/**
 * Watches `prefix` until the signal aborts. Rejects only for invalid options.
 * @throws {Fault} `invalid_argument` for an invalid `waitMs`.
 */
export async function watchPrefix(
  kv: Pick<KvStore, 'list'> & Partial<KvStore>,
  prefix: string,
  { onListing, onUnchanged, onContact, onFault }: KvListener,
  options: WatchOptions,
): Promise<void> {
  checkIntegers(options, { waitMs: { min: 1, max: TIMER_MAX_MS / WATCHDOG_FACTOR } });
  const { signal, waitMs = WAIT_MS, clock = systemClock, random = systemRandom } = options;
  const ask = async (index: number | undefined): Promise<{ value: KvListing; index: number }> => {
    const value = await listWithin(kv, prefix, index, waitMs, clock, signal);
    return { value, index: value.index };
  };
  await follow(
    { ask, isSame: (a, b) => sameEntries(a.entries, b.entries) },
    {
      onState: ({ value }) => onListing(value),
      onUnchanged: onUnchanged && (({ value }) => onUnchanged(value)),
      onContact,
      onFault,
    },
    { signal, clock, random },
  );
}

/** Runs one query with a watchdog timeout. */
async function listWithin(
  kv: Pick<KvStore, 'list'>,
  prefix: string,
  index: number | undefined,
  waitMs: number,
  clock: Clock,
  signal: AbortSignal,
): Promise<KvListing> {
  const attempt = new AbortController();
  const abort = (): void => attempt.abort();
  signal.addEventListener('abort', abort, { once: true });
  let cancelWatchdog = (): void => undefined;
  const silence = new Promise<never>((_, reject) => {
    const limitMs = Math.max(waitMs * WATCHDOG_FACTOR, WATCHDOG_MIN_MS);
    cancelWatchdog = clock.after(limitMs, () => {
      reject(new Fault('unavailable', `no response within ${limitMs} ms`, { reason: 'watch_silent' }));
    });
    attempt.signal.addEventListener('abort', () => reject(new Fault('cancelled', 'the watch ended')), {
      once: true,
    });
  });
  try {
    const query = kv.list(prefix, {
      waitMs,
      signal: attempt.signal,
      ...(index === undefined ? {} : { index }),
    });
    return await Promise.race([query, silence]);
  } finally {
    cancelWatchdog();
    signal.removeEventListener('abort', abort);
    attempt.abort(); // Cancels the query if the watchdog fired.
    silence.catch(() => undefined);
  }
}

/** True if both lists have the same entries at the same versions. */
export function sameEntries(a: readonly KvEntry[], b: readonly KvEntry[]): boolean {
  return a.length === b.length && a.every((one, at) => sameEntry(one, b[at]));
}

export function sameEntry(a: KvEntry | undefined, b: KvEntry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  // Compare the value too: a server that lost its state may reuse an index for a different value.
  return a.key === b.key && a.modifyIndex === b.modifyIndex && a.value.equals(b.value);
}
