/** The server side of `PeerService.Relay`: one partition's events from this broker's replica. */
import type { Cursor, SampleFilter, SubscribeEvent } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { idleAt, messagesOf, SentSchemas, STREAMS_SAMPLES } from './feed-messages.ts';
import { cursorAfter, readLocalFeed, type FeedSource, type LocalFeeds } from './feed/partition-feed.ts';
import { compileSelection } from './feed/sample-selection.ts';

/**
 * Yields messages until `signal` aborts.
 * @throws {Fault} `unavailable` / `partition_not_hosted` as soon as this broker does not serve the partition,
 * or its replica lags or knows no leader.
 */
export async function* relayEvents(
  source: LocalFeeds & Pick<FeedSource, 'partitionCount'>,
  from: Cursor,
  signal: AbortSignal,
): AsyncGenerator<SubscribeEvent> {
  const { partition } = from;
  const sent = new SentSchemas();
  const resetFields = { partition, partitions: source.partitionCount, httpPort: 0 };
  let cursor = from;
  for await (const event of readLocalFeed(source, partition, from, signal)) {
    cursor = { ...cursorAfter(cursor, event), partition };
    if (event.kind === 'idle') yield idleAt(cursor);
    else yield* messagesOf(event, sent, resetFields, true);
  }
  if (signal.aborted) return;
  const detail = `this broker has no current replica of partition ${partition}; use another replica`;
  throw new Fault('unavailable', detail, { reason: 'partition_not_hosted' });
}

/** As {@link relayEvents}, for the samples that match `filter`. */
export async function* relaySamples(
  source: Pick<FeedSource, 'feedOf' | 'isLeaderless' | 'isLagging' | 'partitionCount' | 'clock'>,
  from: Cursor,
  filter: SampleFilter,
  signal: AbortSignal,
): AsyncGenerator<SubscribeEvent> {
  const selection = compileSelection(filter, source.clock);
  yield STREAMS_SAMPLES;
  yield* relayEvents({ ...source, selection }, from, signal);
}
