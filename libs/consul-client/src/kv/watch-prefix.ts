/**
 * Follows everything under a prefix over any {@link KvStore}, as `follow` does. A query that does not settle
 * within 1.5 times its wait is given up.
 */
import { checkIntegers, Fault, TIMER_MAX_MS, type Clock, type Random } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { follow, WAIT_MS } from '../watch/follow.ts';
import type { KvEntry, KvListing, KvStore } from './kv-store.ts';

const WATCHDOG_FACTOR = 1.5;
const WATCHDOG_MIN_MS = 3_000;

/** What a watch tells its owner. */
export interface KvListener {
  /** The first listing, and each that differs from the one before; awaited before the next query. */
  readonly onListing: (listing: KvListing) => void | Promise<void>;
  /** The store answered, with or without news. */
  readonly onContact?: () => void;
  /** An attempt failed; the watch goes on. */
  readonly onFault?: (fault: Fault) => void;
}

export interface WatchOptions {
  readonly signal: AbortSignal;
  /** How long one query waits for a change, milliseconds. Default 10,000. */
  readonly waitMs?: number;
  /** Default the machine's. */
  readonly clock?: Clock;
  /** Default the machine's. */
  readonly random?: Random;
}

/**
 * Watches `prefix` until the signal aborts; never rejects but for its options.
 * @throws {Fault} `invalid_argument` for a wait that is no time.
 */
export async function watchPrefix(
  kv: Pick<KvStore, 'list'> & Partial<KvStore>,
  prefix: string,
  { onListing, onContact, onFault }: KvListener,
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
    { onState: ({ value }) => onListing(value), onContact, onFault },
    { signal, clock, random },
  );
}

/** One query under its watchdog. */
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
      reject(new Fault('unavailable', `no answer within ${limitMs} ms`, { reason: 'watch_silent' }));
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
    attempt.abort(); // Ends a query that the watchdog gave up.
    silence.catch(() => undefined);
  }
}

/** True when both have the same entries, each as it was. */
export function sameEntries(a: readonly KvEntry[], b: readonly KvEntry[]): boolean {
  return a.length === b.length && a.every((one, at) => sameEntry(one, b[at]));
}

export function sameEntry(a: KvEntry | undefined, b: KvEntry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  // The value too: a server that lost its state may give another value the same index.
  return a.key === b.key && a.modifyIndex === b.modifyIndex && a.value.equals(b.value);
}
