/**
 * The table, the feed and the hub of one host scope.
 *
 * 1. A view rests until it is used, and again after REST_AFTER_MS without use. Its subscription then has no
 *    entries, only heartbeats and a snapshot every 30 s, so its status is current but its table is not.
 * 2. A view wakes with a new subscription. Viewers wait for its snapshot, unless the brokers are unavailable.
 * 3. The view of all hosts writes the replay buffer, so it is awake while any other view is.
 */
import { alignedDelayMs } from '@ringwatch/kernel';
import type { Position } from '../frame.ts';
import { LatestTable } from '../latest-table.ts';
import { LiveHub, type LiveHubOptions } from './live-hub.ts';
import type { ReplayBuffer } from './replay-buffer.ts';
import { ReplayRewind } from './replay-rewind.ts';
import {
  ReportFeed,
  type FeedEvent,
  type ReportFeedOptions,
  type SubscribeToReports,
} from './report-feed.ts';

export const REST_AFTER_MS = 60_000;
/** The interval of checkpoints, and of the checks for use. */
const UPKEEP_EVERY_MS = 20_000;

export interface LiveViewOptions
  extends
    Pick<LiveHubOptions, 'clock' | 'intervalMs' | 'backends' | 'features' | 'observer' | 'samples'>,
    Pick<ReportFeedOptions, 'describeFault'> {
  /** The gateway's buffer. */
  readonly replay: ReplayBuffer;
  readonly subscribe: SubscribeToReports;
  /** The hosts of this view, and the view of all hosts. Unset for that view itself. */
  readonly scope?: { readonly has: (hostId: string) => boolean; readonly all: LiveView } | undefined;
}

export class LiveView {
  readonly latest = new LatestTable();
  readonly feed: ReportFeed;
  readonly hub: LiveHub;
  readonly #options: LiveViewOptions;
  /** Only the view of all hosts has one. */
  readonly #rewind: ReplayRewind | undefined;
  #isResting = true;
  #usedMs = -Infinity;
  /** Ends the current subscription, so that the next one starts. */
  #subscription = new AbortController();
  #cancelUpkeep = (): void => undefined;

  constructor(options: LiveViewOptions) {
    const { replay, scope, subscribe, describeFault, ...hubOptions } = options;
    const { latest } = this;
    const { clock } = options;
    const written = scope === undefined ? replay : undefined;
    const feed = new ReportFeed({ latest, clock, inScope: scope?.has, describeFault, replay: written });
    this.#options = options;
    this.#rewind = written && new ReplayRewind({ clock, buffer: written, latest, feed, subscribe });
    this.feed = feed;
    this.hub = new LiveHub({
      ...hubOptions,
      latest,
      replay: { buffer: replay, inScope: scope?.has ?? (() => true), prepare: (from) => this.#prepare(from) },
      onSubscribe: () => this.wake(),
      ready: () => feed.primed && !this.isLoading,
      position: () => feed.position,
      status: () => feed.status,
    });
  }

  /** True if the table follows the entries of every reachable partition. */
  get isCurrent(): boolean {
    return !this.#isResting && this.feed.isReloaded;
  }

  /** True if the table is not current, and the brokers are not known to be unavailable. */
  get isLoading(): boolean {
    const { state } = this.feed.status;
    return !this.isCurrent && (state === 'live' || state === 'connecting');
  }

  /** Makes the view follow every entry, for REST_AFTER_MS at least. */
  wake(): void {
    this.#options.scope?.all.wake();
    this.#usedMs = this.#options.clock.monotonicMs();
    if (!this.#isResting) return;
    this.#rewind?.markGap();
    this.#setResting(false);
  }

  /**
   * Starts the hub, and feeds it until `signal` aborts. The caller stops the hub.
   * @param onSnapshot called after each complete load of the table.
   */
  async follow(signal: AbortSignal, onSnapshot?: () => void): Promise<void> {
    const { feed, hub } = this;
    hub.start();
    this.#scheduleUpkeep();
    signal.addEventListener('abort', () => this.#subscription.abort());
    await feed.follow(this.#events(signal), {
      onReports: (reports) => hub.publish(reports),
      onForgotten: (hostIds) => hub.deleteHosts(hostIds),
      onSnapshot: () => {
        hub.restart();
        onSnapshot?.();
      },
      onStatus: (status) => hub.broadcast({ type: 'status', status }),
    });
    this.#cancelUpkeep();
    this.#rewind?.stop();
  }

  async *#events(closed: AbortSignal): AsyncGenerator<FeedEvent> {
    while (!closed.aborted) {
      this.#subscription = new AbortController();
      const { signal } = this.#subscription;
      for await (const event of this.#options.subscribe({ onlySnapshots: this.#isResting, signal })) {
        if (signal.aborted) break;
        yield event;
      }
    }
  }

  #setResting(isResting: boolean): void {
    this.#isResting = isResting;
    this.#rewind?.stop();
    this.#subscription.abort();
    this.feed.expectReload();
  }

  #prepare(from: Position): boolean {
    const all = this.#options.scope?.all ?? this;
    if (!this.isCurrent || !all.isCurrent) return false;
    const isRewinding = all.#rewind?.start(from) ?? false;
    return !isRewinding;
  }

  #scheduleUpkeep(): void {
    const { clock } = this.#options;
    this.#cancelUpkeep = clock.after(alignedDelayMs(clock, UPKEEP_EVERY_MS), () => {
      this.#rewind?.takeCheckpoint();
      if (this.hub.counts.channels > 0) this.wake();
      const isUnused = clock.monotonicMs() - this.#usedMs >= REST_AFTER_MS;
      if (isUnused && !this.#isResting) this.#setResting(true);
      this.#scheduleUpkeep();
    });
  }
}
