/**
 * Presents the feeds of all partitions as the feed of one log, for subscribers that do not know partitions.
 *
 * 1. A reset covers all hosts. If one partition needs a reset, the whole feed resets.
 * 2. The index is the sum of the partitions' indexes. It rises with every applied entry.
 * 3. A sum does not identify a position in each log, so the feed cannot resume. Its log id matches no
 *    partition's, and a cursor that names it gets a reset.
 * 4. A reset omits the hosts of unreachable partitions, and heartbeats name those partitions. The feed
 *    resets again when one of them returns.
 */
import { Fault } from '@ringwatch/kernel';
import {
  FROM_RESET,
  readPartitionFeed,
  type FeedSource,
  type PartitionEvent,
} from './feed/partition-feed.ts';

const STOPPED_RETRY_MS = 1_000;

type FeedReader = AsyncGenerator<PartitionEvent>;
type MergedEvents = AsyncGenerator<
  | Exclude<PartitionEvent, { kind: 'unreachable' }>
  | { readonly kind: 'unreachable'; readonly index: number; readonly partition: number }
>;

/** Events until `signal` aborts. @throws {Fault} `unavailable` when a partition has stopped here. */
export async function* readMergedFeed(source: FeedSource, signal: AbortSignal): MergedEvents {
  while (!signal.aborted) {
    const round = new AbortController();
    const until = AbortSignal.any([signal, round.signal]);
    const readers = Array.from({ length: source.partitionCount }, (_, partition) =>
      readPartitionFeed(source, partition, FROM_RESET, until),
    );
    const indexes = readers.map(() => 0);
    try {
      yield* readSnapshots(readers, indexes, signal);
      yield* readUntilReset(readers, indexes);
    } finally {
      round.abort();
      for (const reader of readers) reader.return(undefined).catch(() => undefined);
    }
  }
}

async function* readSnapshots(
  readers: readonly FeedReader[],
  indexes: number[],
  signal: AbortSignal,
): MergedEvents {
  // All partitions start at once, so that their waits for failed brokers overlap.
  const firsts = await Promise.all(readers.map(nextOfSnapshot));
  const last = firsts.findLastIndex((event) => event?.kind !== 'unreachable');
  if (last < 0)
    throw new Fault('unavailable', 'cannot subscribe: no partition has a reachable replica', {
      retryAfterMs: STOPPED_RETRY_MS,
    });
  for (const [partition, reader] of readers.entries()) {
    for (let event = firsts[partition]; event?.kind !== 'unreachable'; event = await nextOfSnapshot(reader)) {
      if (signal.aborted) return;
      if (event?.kind !== 'reset') {
        const detail = `cannot subscribe: partition ${partition} has stopped here; use another broker`;
        throw new Fault('unavailable', detail, { retryAfterMs: STOPPED_RETRY_MS });
      }
      indexes[partition] = event.index;
      const complete = event.complete && partition === last;
      yield { ...event, logId: `${event.logId}/merged`, index: sum(indexes), complete };
      if (event.complete) break;
    }
  }
}

/** Skips the heartbeats of a relay that has not begun its reset. */
async function nextOfSnapshot(reader: FeedReader): Promise<PartitionEvent | undefined> {
  for (;;) {
    const next = await reader.next();
    if (next.done === true) return undefined;
    if (next.value.kind !== 'idle') return next.value;
  }
}

/** Ends when a partition needs a reset or its feed ends. */
async function* readUntilReset(readers: readonly FeedReader[], indexes: number[]): MergedEvents {
  const read = (partition: number) => {
    const outcome = (readers[partition] as FeedReader).next().then((next) => ({ partition, next }));
    outcome.catch(() => undefined); // The race below reports it, unless the round ends first.
    return outcome;
  };
  const pending = new Map(readers.map((_, partition) => [partition, read(partition)]));
  for (;;) {
    const { partition, next } = await Promise.race(pending.values());
    if (next.done === true || next.value.kind === 'reset') return;
    const event = next.value;
    indexes[partition] = Math.max(0, event.index);
    yield event.kind === 'unreachable'
      ? { kind: 'unreachable', index: sum(indexes), partition }
      : { ...event, index: sum(indexes) };
    // The partition moves to the end of the map, so that a busy partition cannot starve the others.
    pending.delete(partition);
    pending.set(partition, read(partition));
  }
}

function sum(indexes: readonly number[]): number {
  return indexes.reduce((total, index) => total + index, 0);
}
