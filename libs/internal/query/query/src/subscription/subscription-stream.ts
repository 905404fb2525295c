/**
 * One gateway's subscription: the events of all partitions on one stream, with backpressure. A slow reader
 * delays only its own cursors. If a cursor falls behind the retained log, its partition gets a reset.
 */
import { once, type EventEmitter } from 'node:events';
import type { SubscribeEvent, SubscribeRequest } from '@ringwatch/contracts';
import { Fault, SharedSlots } from '@ringwatch/kernel';
import { IDLE_MS, type FeedCursor } from '@ringwatch/replica';
import { IDLE, idleAt, messagesOf, SentSchemas, STREAMS_SAMPLES, unreachableAt } from './feed-messages.ts';
import { readMergedFeed } from './merged-feed.ts';
import {
  cursorAfter,
  FROM_RESET,
  readPartitionFeed,
  sampleSource,
  snapshotSource,
  type FeedSource,
} from './feed/partition-feed.ts';

/** Limits on concurrent subscriptions. Each may buffer a few MiB of unread messages. */
const SUBSCRIPTIONS_MAX = { reports: 64, samples: 128 };

/** Counts the subscriptions of one broker. */
export class SubscriptionLimit {
  readonly #slots: SharedSlots;

  constructor(private readonly content: 'reports' | 'samples' = 'reports') {
    this.#slots = new SharedSlots(SUBSCRIPTIONS_MAX[content]);
  }

  /**
   * Runs `serve` in a subscription slot.
   * @throws {Fault} `resource_exhausted` / `too_many_subscriptions`.
   */
  async hold(client: string, serve: () => Promise<void>): Promise<void> {
    const limit = SUBSCRIPTIONS_MAX[this.content];
    if (!this.#slots.admits(client)) {
      const detail = `this broker has reached its limit of ${limit} subscriptions to ${this.content}`;
      throw new Fault('resource_exhausted', detail, {
        reason: 'too_many_subscriptions',
        retryAfterMs: 5_000,
      });
    }
    this.#slots.acquire(client);
    try {
      await serve();
    } finally {
      this.#slots.release(client);
    }
  }
}

/** The server side of a gRPC stream. It emits `drain` and `cancelled`. */
export interface SubscriberCall extends EventEmitter {
  readonly cancelled?: boolean;
  /** @returns false if the caller must wait for `drain`. */
  write(message: SubscribeEvent): boolean;
}

export interface SubscriptionSource extends FeedSource {
  /** Returns the port of this broker's HTTP listener, for display; 0 before it listens. */
  readonly httpPort: () => number;
}

/**
 * Serves until the client disconnects.
 * @throws {Fault} `unavailable` / `draining` on shutdown, or as {@link readPartitionFeed}.
 */
export async function serveSubscription(
  request: SubscribeRequest,
  call: SubscriberCall,
  source: SubscriptionSource,
  draining: AbortSignal,
): Promise<void> {
  // A client that left before the handler ran has already caused its `cancelled` event.
  if (call.cancelled === true) return;
  const { partitionCount, httpPort, clock } = source;
  const { cursors, samples } = request;
  const blocks = request.blocks || samples !== undefined;
  const reportFeeds = request.onlySnapshots === true ? snapshotSource(source) : source;
  const feeds = samples === undefined ? reportFeeds : sampleSource(source, samples);
  const gone = new AbortController();
  call.once('cancelled', () => gone.abort());
  const signal = AbortSignal.any([gone.signal, draining]);
  const sent = new SentSchemas(request.sharesKeys);
  let drained = Promise.resolve();
  let lastMs = -Infinity;
  const write = async (messages: Iterator<SubscribeEvent>): Promise<void> => {
    for (;;) {
      // All partitions wait for the same drain event, then continue one at a time.
      for (let before = drained; ; before = drained) {
        await before;
        if (before === drained) break;
      }
      if (signal.aborted) return;
      // Encode just before sending, so that any schema keys that the message omits were already sent.
      const next = messages.next();
      if (next.done === true) return;
      lastMs = clock.monotonicMs();
      if (!call.write(next.value)) drained = once(call, 'drain', { signal }).then(noop, noop);
    }
  };
  // The partitions' heartbeats arrive together, and one of them is enough.
  const isQuiet = (): boolean => clock.monotonicMs() - lastMs >= IDLE_MS / 10;
  const serve = async (partition: number): Promise<void> => {
    let cursor: FeedCursor = cursors.find((one) => one.partition === partition) ?? FROM_RESET;
    const resetFields = { partition, partitions: partitionCount, httpPort: httpPort() };
    let wasUnreachable = false;
    // A stopped partition sends the events that it has and is then named. The other partitions continue.
    for await (const event of readPartitionFeed(feeds, partition, cursor, signal)) {
      const next = cursorAfter(cursor, event);
      const hasNews = next.fromIndex > cursor.fromIndex || (wasUnreachable && next.fromIndex > 0);
      if (event.kind === 'unreachable') await write([unreachableAt(partition)].values());
      else if (event.kind !== 'idle') await write(messagesOf(event, sent, resetFields, blocks));
      else if (blocks && hasNews) await write([idleAt({ ...next, partition })].values());
      else if (isQuiet()) await write([IDLE].values());
      cursor = next;
      wasUnreachable = event.kind === 'unreachable';
    }
    await write([unreachableAt(partition)].values());
  };
  const serveMerged = async (): Promise<void> => {
    const resetFields = { partition: 0, partitions: 1, httpPort: httpPort() };
    for await (const event of readMergedFeed(source, signal)) {
      const gap = event.kind === 'unreachable' && { unreachablePartition: event.partition };
      const idle = { $case: 'idle', value: { index: event.index, ...gap } } as const;
      if (event.kind !== 'idle' && event.kind !== 'unreachable')
        await write(messagesOf(event, sent, resetFields, blocks));
      else if (gap !== false || isQuiet()) await write([{ event: idle }].values());
    }
  };
  if (samples !== undefined) await write([STREAMS_SAMPLES].values());
  // The default request gets one merged stream, in which every reset covers all hosts.
  const served =
    cursors.length === 0 && !blocks
      ? [serveMerged()]
      : Array.from({ length: partitionCount }, (_, partition) => serve(partition));
  // The failure of one feed ends the others.
  await Promise.all(served).finally(() => gone.abort());
  if (draining.aborted)
    throw new Fault('unavailable', 'this broker is stopping', { reason: 'draining', retryAfterMs: 100 });
}

const noop = (): void => undefined;
