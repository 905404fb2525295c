/** The server side of `PeerService.Relay`: one partition's events from this broker's replica. */
import type { Cursor, SubscribeEvent } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { idleAt, messagesOf, SentSchemas } from './feed-messages.ts';
import { cursorAfter, readLocalFeed, type FeedSource } from './partition-feed.ts';

/**
 * Yields messages until `signal` aborts.
 * @throws {Fault} `unavailable` / `partition_not_hosted` as soon as this broker does not serve the partition,
 * or its replica knows no leader.
 */
export async function* relayEvents(
  source: Pick<FeedSource, 'feedOf' | 'isLeaderless' | 'partitionCount'>,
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
