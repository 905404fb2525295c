/**
 * Presents the feeds of all partitions as the feed of one log, for subscribers that do not know partitions.
 *
 * 1. A reset covers all hosts. If one partition needs a reset, the whole feed resets.
 * 2. The index is the sum of the partitions' indexes. It rises with every applied entry.
 * 3. A sum does not identify a position in each log, so the feed cannot resume. Its log id matches no
 *    partition's, and a cursor that names it gets a reset.
 */
import type { Partitions } from '@ringwatch/cluster-node';
import { Fault } from '@ringwatch/kernel';
import type { FeedCursor, FeedEvent } from '@ringwatch/replica';

export const FROM_RESET: FeedCursor = { logId: '', fromIndex: 0 };
const STOPPED_RETRY_MS = 1_000;

type FeedReader = AsyncGenerator<FeedEvent>;

/** Events until `signal` aborts. @throws {Fault} `unavailable` when a partition has stopped here. */
export async function* readMergedFeed(partitions: Partitions, signal: AbortSignal): FeedReader {
  while (!signal.aborted) {
    const round = new AbortController();
    const until = AbortSignal.any([signal, round.signal]);
    const readers = partitions.replicas.map(({ feed }) => feed.read(FROM_RESET, until));
    const indexes = readers.map(() => 0);
    try {
      yield* readSnapshots(readers, indexes, signal);
      yield* readUntilReset(readers, indexes);
    } finally {
      round.abort();
    }
  }
}

async function* readSnapshots(
  readers: readonly FeedReader[],
  indexes: number[],
  signal: AbortSignal,
): FeedReader {
  for (const [partition, reader] of readers.entries()) {
    for (let isComplete = false; !isComplete;) {
      const next = await reader.next();
      if (signal.aborted) return;
      if (next.done === true || next.value.kind !== 'reset') {
        const detail = `cannot subscribe: partition ${partition} has stopped here; use another broker`;
        throw new Fault('unavailable', detail, { retryAfterMs: STOPPED_RETRY_MS });
      }
      const event = next.value;
      indexes[partition] = event.index;
      isComplete = event.complete;
      const complete = isComplete && partition === readers.length - 1;
      yield { ...event, logId: `${event.logId}/merged`, index: sum(indexes), complete };
    }
  }
}

/** Ends when a partition needs a reset or its feed ends. */
async function* readUntilReset(readers: readonly FeedReader[], indexes: number[]): FeedReader {
  const read = async (partition: number) => ({ partition, next: await readers[partition]?.next() });
  const pending = new Map(readers.map((_, partition) => [partition, read(partition)]));
  for (;;) {
    const { partition, next } = await Promise.race(pending.values());
    if (next?.done !== false || next.value.kind === 'reset') return;
    indexes[partition] = next.value.index;
    yield { ...next.value, index: sum(indexes) };
    // The partition moves to the end of the map, so that a busy partition cannot starve the others.
    pending.delete(partition);
    pending.set(partition, read(partition));
  }
}

function sum(indexes: readonly number[]): number {
  return indexes.reduce((total, index) => total + index, 0);
}
