/**
 * Refills the {@link ReplayBuffer} from the brokers' retained log, for viewers whose position lies in the
 * time when the gateway rested.
 *
 * 1. A rewind starts at a checkpoint, which is a position with the hosts of the table. Refilled reports
 *    therefore get the same labels and order flags as on a gateway that never rested.
 * 2. The checkpoints span REPLAY_WINDOW_MS. Each is used at most once after a rest, which bounds the log that
 *    viewers can make the brokers read.
 * 3. A rewind has a subscription of its own, until it reaches the gateway's feed. If it ends earlier, the
 *    buffer continues at the feed's position, and the replays that it no longer covers expire.
 */
import type { Clock } from '@ringwatch/kernel';
import type { Position } from '../frame.ts';
import { LatestTable, type IncomingReport } from '../latest-table.ts';
import { REPLAY_WINDOW_MS, type ReplayBuffer } from './replay-buffer.ts';
import { ReportFeed, type FeedEvent, type FeedListener, type SubscribeToReports } from './report-feed.ts';

/** The time that a rewind may take. */
export const REWIND_MS_MAX = 30_000;

const NO_VALUES = new Float64Array(0);
const ignore = (): void => undefined;
const NO_VIEWERS: FeedListener = {
  onReports: ignore,
  onForgotten: ignore,
  onSnapshot: ignore,
  onStatus: ignore,
};

interface Checkpoint {
  readonly takenMs: number;
  readonly position: Position;
  readonly hosts: readonly IncomingReport[];
  /** True if the buffer may lack later entries because of a rest. */
  precedesGap: boolean;
}

export interface ReplayRewindOptions {
  readonly clock: Clock;
  readonly buffer: ReplayBuffer;
  /** The table and the feed of all hosts. */
  readonly latest: LatestTable;
  readonly feed: Pick<ReportFeed, 'position' | 'indexes'>;
  readonly subscribe: SubscribeToReports;
}

export class ReplayRewind {
  /** The oldest first. */
  readonly #checkpoints: Checkpoint[] = [];
  #running: AbortController | undefined;

  constructor(private readonly options: ReplayRewindOptions) {}

  /** Records the table at its position, and drops the checkpoints that the window no longer needs. */
  takeCheckpoint(): void {
    const { clock, latest, feed } = this.options;
    const { position } = feed;
    const takenMs = clock.monotonicMs();
    if (position !== undefined && position !== this.#checkpoints.at(-1)?.position) {
      const hosts = Array.from(latest.values(), (report) => ({ ...report, values: NO_VALUES }));
      this.#checkpoints.push({ takenMs, position, hosts, precedesGap: false });
    }
    while ((this.#checkpoints[1]?.takenMs ?? Infinity) <= takenMs - REPLAY_WINDOW_MS)
      this.#checkpoints.shift();
  }

  /** Call at the end of a rest, before the feed reloads. */
  markGap(): void {
    this.takeCheckpoint();
    for (const checkpoint of this.#checkpoints) checkpoint.precedesGap = true;
  }

  /** Starts a rewind if it can load missing entries after `from`. Returns whether it did. */
  start(from: Position): boolean {
    if (this.options.buffer.covers(from)) return false;
    const at = this.#checkpoints.findLastIndex((one) => one.precedesGap && isAtOrBefore(one.position, from));
    const checkpoint = this.#checkpoints[at];
    if (checkpoint === undefined || from.logId !== this.options.feed.position?.logId) return false;
    for (const later of this.#checkpoints.slice(at)) later.precedesGap = false;
    void this.#rewind(checkpoint);
    return true;
  }

  /** Ends the running rewind (invariant 3). */
  stop(): void {
    if (this.#running === undefined) return;
    this.#running.abort();
    this.#running = undefined;
    const { buffer, feed } = this.options;
    for (const [partition, index = 0] of feed.indexes.entries())
      if (buffer.head(partition) < index) buffer.reset(partition, index);
  }

  async #rewind({ position, hosts }: Checkpoint): Promise<void> {
    const { clock, buffer } = this.options;
    const running = new AbortController();
    this.#running?.abort();
    this.#running = running;
    const cancelTimeout = clock.after(REWIND_MS_MAX, () => this.stop());
    running.signal.addEventListener('abort', cancelTimeout);
    const latest = new LatestTable();
    for (const host of hosts) latest.restore(host);
    const feed = new ReportFeed({ latest, clock, replay: buffer });
    await feed.follow(this.#readLog(position, running.signal), NO_VIEWERS);
    if (this.#running === running) this.stop();
  }

  /** Yields resets without hosts at `from`, and then the later entries until the buffer reaches the feed. */
  async *#readLog({ logId, indexes }: Position, signal: AbortSignal): AsyncGenerator<FeedEvent> {
    const { buffer, feed, subscribe } = this.options;
    const empty = { logId, partitions: indexes.length, reports: [], complete: true, httpAddress: undefined };
    for (const [partition, index] of indexes.entries()) yield { kind: 'reset', ...empty, partition, index };
    const cursors = indexes.map((index, partition) => ({ partition, logId, fromIndex: index + 1 }));
    for await (const event of subscribe({ cursors, signal })) {
      // A reset means that the brokers no longer have the entries.
      if (signal.aborted || event.kind === 'reset' || feed.position?.logId !== logId) return;
      yield event;
      if (feed.indexes.every((index = 0, partition) => buffer.head(partition) >= index)) return;
    }
  }
}

function isAtOrBefore({ logId, indexes }: Position, other: Position): boolean {
  if (logId !== other.logId || indexes.length !== other.indexes.length) return false;
  return indexes.every((index, partition) => index <= (other.indexes[partition] as number));
}
