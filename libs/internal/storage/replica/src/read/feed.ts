/**
 * Streams applied reports from a log index onwards. This is the source of every subscription.
 *
 * 1. A feed has no queue. It is a cursor over the retained log that advances at its reader's pace.
 * 2. A cursor from another log, or before the first retained index, gets a reset: the newest report of every
 *    host, followed by all later entries. Without a reset there are no gaps and no duplicates.
 * 3. A host that has left the listings is omitted from resets, and is announced like a deleted host.
 * 4. No event mentions a system host.
 * 5. A cursor that is ahead of the replica waits up to CATCH_UP_MS, and then gets a reset. After a failover,
 *    a follower learns of the last committed entries only from the next leader.
 * 6. A reader gets an event at least every IDLE_MS, however many entries without events are applied.
 * 7. A reader with a selection gets imported samples instead of reports, and its resets have no reports.
 */
import {
  alignedDelayMs,
  Fault,
  isFromFuture,
  isSystemHost,
  sleep,
  SYSTEM_HOST_PREFIX,
  type Clock,
} from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { latestOf, ReportStatus, type PartitionState } from '@ringwatch/partition';
import { maskReportsEntry } from '../deletion/mask-log.ts';
import {
  deletedHosts,
  hasReports,
  READ_BYTES,
  type RetainedEntry,
  type RetainedLog,
} from '../log/retained-log.ts';
import { SampleReader, type SampleSelection, type SelectedSeries } from './sample-reader.ts';

export type FeedEvent =
  | {
      readonly kind: 'reset';
      readonly logId: string;
      readonly index: number;
      readonly reports: readonly Report[];
      readonly complete: boolean;
    }
  /** An entry with accepted or late reports. See {@link reportsOf} and {@link blockOf}. */
  | { readonly kind: 'applied'; readonly index: number; readonly entry: RetainedEntry }
  | { readonly kind: 'forgotten'; readonly index: number; readonly hostIds: readonly string[] }
  /** Only for a reader with a selection. */
  | { readonly kind: 'samples'; readonly index: number; readonly series: readonly SelectedSeries[] }
  | { readonly kind: 'idle'; readonly index: number };

export interface FeedCursor {
  /** Identity of the log that `fromIndex` belongs to; empty for none. */
  readonly logId: string;
  /** First index wanted; 0 for a reset. */
  readonly fromIndex: number;
}

/** The maximum number of reports per reset event. */
const RESET_REPORTS = 500;
/** The period of the `idle` events, which serve as heartbeats. */
export const IDLE_MS = 1_000;
/** The shortest time between two resets of {@link Feed.readSnapshots}. */
export const SNAPSHOT_EVERY_MS = 30_000;
/** How long a cursor that is ahead of the replica waits. It is longer than an election. */
export const CATCH_UP_MS = 10_000;
/** The delay before a failed log read is retried. */
const RETRY_MS = 1_000;
/** Interval between checks for hosts that have left the listings. */
const UNLIST_EVERY_MS = 60_000;
/** A partition may have many readers of samples, so each reads new entries only this often. */
const SAMPLE_BATCH_MS = 50;
const SYSTEM_PREFIX_BYTES = Buffer.from(SYSTEM_HOST_PREFIX);

export interface FeedOptions {
  readonly clock: Clock;
  readonly logId: string;
  readonly retained: RetainedLog;
  readonly state: PartitionState;
  /** Milliseconds of silence after which a host leaves the listings. Default: never. */
  readonly listedMs?: number;
  /** The time that silence is measured against, in Unix milliseconds. Default: the clock's. */
  readonly nowMs?: () => number;
}

export class Feed {
  readonly #waiting = new Set<() => void>();
  #isOver = false;

  constructor(private readonly options: FeedOptions) {}

  /** Wakes the waiting readers after an entry was applied. */
  wake(): void {
    for (const wake of this.#waiting) wake();
  }

  /** Ends all streams because the replica has stopped. Readers must resubscribe to its successor. */
  end(): void {
    this.#isOver = true;
    this.wake();
  }

  /** Events from `cursor` on, until `signal` aborts or the replica stops. */
  async *read(
    cursor: FeedCursor,
    signal: AbortSignal,
    selection?: SampleSelection,
  ): AsyncGenerator<FeedEvent> {
    const { clock } = this.options;
    let heartbeatAtMs = nextHeartbeatMs(clock);
    const wait = async (): Promise<void> => {
      await this.#awaitApplied(heartbeatAtMs - clock.monotonicMs(), signal);
      if (selection !== undefined) await sleep(clock, SAMPLE_BATCH_MS, signal);
    };
    for await (const followed of this.#follow(cursor, wait, signal, selection)) {
      const event = selection === undefined ? followed : narrowDeletions(followed, selection);
      if (event.kind === 'idle' && clock.monotonicMs() < heartbeatAtMs) continue;
      yield event;
      heartbeatAtMs = nextHeartbeatMs(clock);
    }
  }

  /**
   * Yields a reset, heartbeats at its index, and a further reset when it is outdated and SNAPSHOT_EVERY_MS
   * old. It reads no entries, and they do not wake it.
   */
  async *readSnapshots(signal: AbortSignal): AsyncGenerator<FeedEvent> {
    const { state, clock, nowMs = () => clock.nowMs() } = this.options;
    let index = -1;
    let dueMs = -Infinity;
    while (!signal.aborted && !this.#isOver) {
      if (index !== state.appliedIndex && clock.monotonicMs() >= dueMs) {
        index = state.appliedIndex;
        dueMs = clock.monotonicMs() + SNAPSHOT_EVERY_MS;
        yield* this.#reset(index, nowMs());
      } else {
        yield { kind: 'idle', index };
      }
      await sleep(clock, alignedDelayMs(clock, IDLE_MS), signal);
    }
  }

  /** Yields the events, and the position as an `idle` event after each wait and each read of the log. */
  async *#follow(
    cursor: FeedCursor,
    wait: () => Promise<void>,
    signal: AbortSignal,
    selection: SampleSelection | undefined,
  ): AsyncGenerator<FeedEvent> {
    const { logId, state, clock, retained, nowMs = () => clock.nowMs() } = this.options;
    const samples = selection && new SampleReader(selection, state, clock);
    if (cursor.logId === logId && cursor.fromIndex > state.appliedIndex + 1)
      yield* this.#catchUp(cursor.fromIndex - 1, wait, signal);
    // A resumed reader was last connected after the first retained entry was logged.
    let unlistedAtMs = retained.ledger.firstMs ?? nowMs();
    let next = cursor.logId === logId && cursor.fromIndex <= state.appliedIndex + 1 ? cursor.fromIndex : 0;
    while (!signal.aborted && !this.#isOver) {
      // The hosts that left the listings while the clock was ahead return with a reset.
      if (samples === undefined && isFromFuture(unlistedAtMs, nowMs())) next = 0;
      // A replica does not know which groups of samples were accepted before its state was restored.
      if (next < state.firstIndex || (samples !== undefined && next <= retained.samples.unseenIndex)) {
        const index = state.appliedIndex;
        unlistedAtMs = nowMs();
        if (samples === undefined) yield* this.#reset(index, unlistedAtMs);
        else yield { kind: 'reset', logId, index, reports: [], complete: true };
        next = index + 1;
      } else if (next > state.appliedIndex && nowMs() - unlistedAtMs >= UNLIST_EVERY_MS) {
        const fromMs = unlistedAtMs;
        unlistedAtMs = nowMs();
        yield* this.#unlisted(next - 1, fromMs, unlistedAtMs);
      } else if (next > state.appliedIndex) {
        await wait();
        yield { kind: 'idle', index: next - 1 };
      } else {
        next = yield* this.#readEntries(next, samples, signal);
        yield { kind: 'idle', index: next - 1 };
      }
    }
  }

  /** Yields the events of one read of the log, and returns the next index to read. */
  async *#readEntries(
    from: number,
    samples: SampleReader | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<FeedEvent, number> {
    let next = from;
    for (const entry of await this.#entries(from, signal)) {
      if (samples === undefined || entry.entry.kind === 'forget')
        yield* eventsOf(maskReportsEntry(this.options.state, entry));
      else {
        const isRead = yield* samples.read(entry, signal);
        if (!isRead) break;
      }
      next = entry.index + 1;
    }
    return next;
  }

  /** Yields heartbeats until the replica has applied `index`, or for at most CATCH_UP_MS. */
  async *#catchUp(index: number, wait: () => Promise<void>, signal: AbortSignal): AsyncGenerator<FeedEvent> {
    const { state, clock } = this.options;
    const deadlineMs = clock.monotonicMs() + CATCH_UP_MS;
    while (state.appliedIndex < index && clock.monotonicMs() < deadlineMs) {
      if (signal.aborted || this.#isOver) return;
      await wait();
      yield { kind: 'idle', index };
    }
  }

  /** Returns no entries if the read raced with a trim or the log is temporarily unreadable. */
  async #entries(from: number, signal: AbortSignal): Promise<readonly RetainedEntry[]> {
    const { retained, clock, state } = this.options;
    try {
      return await retained.read(from, READ_BYTES, 'feed');
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      // After a snapshot restore, the log lacks entries that the state retains until later trims are applied.
      if (from >= state.firstIndex) await sleep(clock, RETRY_MS, signal);
      return [];
    }
  }

  /**
   * Yields the newest report of every host as of `index`, in one or more events. All reports are collected up
   * front, so they form a consistent snapshot.
   */
  *#reset(index: number, nowMs: number): Generator<FeedEvent> {
    const { logId, state, listedMs = Infinity } = this.options;
    const all: Report[] = [];
    for (const host of state.hosts.values()) {
      const latest = host.lastSeenMs < nowMs - listedMs ? undefined : latestOf(host);
      if (latest !== undefined && !isSystemHost(host.hostId)) all.push(latest);
    }
    for (let at = 0; at === 0 || at < all.length; at += RESET_REPORTS) {
      const reports = all.slice(at, at + RESET_REPORTS);
      yield { kind: 'reset', logId, index, reports, complete: at + RESET_REPORTS >= all.length };
    }
  }

  /** Announces the hosts that left the listings between two times. */
  *#unlisted(index: number, fromMs: number, toMs: number): Generator<FeedEvent> {
    const { state, listedMs = Infinity } = this.options;
    const hostIds: string[] = [];
    for (const { hostId, lastSeenMs } of state.hosts.values())
      if (lastSeenMs >= fromMs - listedMs && lastSeenMs < toMs - listedMs && !isSystemHost(hostId))
        hostIds.push(hostId);
    for (let at = 0; at < hostIds.length; at += RESET_REPORTS)
      yield { kind: 'forgotten', index, hostIds: hostIds.slice(at, at + RESET_REPORTS) };
  }

  /** Resolves when an entry is applied, after `timeoutMs`, or on an abort. */
  #awaitApplied(timeoutMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#waiting.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const cancel = this.options.clock.after(Math.max(0, Math.ceil(timeoutMs)), wake);
      this.#waiting.add(wake);
      signal.addEventListener('abort', wake, { once: true });
    });
  }
}

/** The feeds of all partitions share one wake-up. */
function nextHeartbeatMs(clock: Clock): number {
  return Math.floor(clock.monotonicMs()) + alignedDelayMs(clock, IDLE_MS);
}

function* eventsOf(entry: RetainedEntry): Generator<FeedEvent> {
  const visible = withoutSystemReports(entry);
  if (hasReports(visible)) yield { kind: 'applied', index: entry.index, entry: visible };
  const hostIds = deletedHosts(entry).filter((hostId) => !isSystemHost(hostId));
  if (hostIds.length > 0) yield { kind: 'forgotten', index: entry.index, hostIds };
}

/** Removes the hosts outside the selection from a deletion. */
function narrowDeletions(event: FeedEvent, { matchesHost }: SampleSelection): FeedEvent {
  if (event.kind !== 'forgotten') return event;
  const hostIds = event.hostIds.filter((hostId) => matchesHost(hostId));
  return hostIds.length > 0 ? { ...event, hostIds } : { kind: 'idle', index: event.index };
}

/** Marks the reports of system hosts as duplicates, which readers of an entry skip. */
function withoutSystemReports(retained: RetainedEntry): RetainedEntry {
  const { entry } = retained;
  if (entry.kind !== 'reports' || !entry.block.bytes.includes(SYSTEM_PREFIX_BYTES)) return retained;
  const { block } = entry;
  const statuses = Uint8Array.from(retained.statuses);
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++)
    if (isSystemHost(block.hostIdAt(at))) statuses[i] = ReportStatus.duplicate;
  return { ...retained, statuses };
}
