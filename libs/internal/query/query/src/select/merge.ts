/**
 * Merges ordered streams of batches, and joins the series that several of them have. It holds one step of
 * each stream. The order makes a sum independent of the broker, and of the sources that have its samples.
 */
import { joinSeries, type KeyedSeries } from '../model/rolled-series.ts';
import { compareCodeUnits } from '../model/scan-order.ts';
import { createBatch, isEmptyBatch, seriesInSeconds, type Batch } from '../sources/batch.ts';
import type { QueryContext } from '../sources/query-context.ts';
import type { BatchStream } from '../sources/source.ts';

/** The earlier stream wins a shared timestamp. */
export function mergeStreams(context: QueryContext, streams: readonly BatchStream[]): BatchStream {
  return streams.length === 1 ? (streams[0] as BatchStream) : mergeSeveral(context, streams);
}

async function* mergeSeveral(context: QueryContext, streams: readonly BatchStream[]): BatchStream {
  let cursors = streams.map((stream) => new Cursor(context, stream));
  try {
    for (;;) {
      for (const cursor of cursors) if (cursor.isEmpty) await cursor.refill();
      cursors = cursors.filter(({ isEmpty }) => !isEmpty);
      if (cursors.length === 0) return;
      const merged: Batch[] = [];
      while (!cursors.some(({ isEmpty }) => isEmpty)) merged.push(takeFirst(cursors));
      yield merged;
    }
  } finally {
    await Promise.all(streams.map((stream) => stream.return(undefined)));
  }
}

function takeFirst(cursors: readonly Cursor[]): Batch {
  const first = cursors.reduce((least, cursor) => (cursor.compare(least) < 0 ? cursor : least));
  const tied = cursors.filter((cursor) => cursor.compare(first) === 0);
  if (tied.length === 1) return first.take();
  // Every stream has delivered its keys up to this key.
  const lastKey = tied.map(({ batch }) => batch.series.at(-1)?.key ?? '').sort()[0] as string;
  return joinBatches(tied.map((cursor) => cursor.takeUntil(lastKey)));
}

function joinBatches(batches: readonly Batch[]): Batch {
  const { host, origin } = batches[0] as Batch;
  const unit = batches.some((batch) => batch.unit === 's') ? 's' : 'ms';
  const byKey = new Map<string, KeyedSeries>();
  for (const batch of batches) {
    for (const series of unit === 's' ? seriesInSeconds(batch) : batch.series) {
      const known = byKey.get(series.key);
      byKey.set(series.key, known === undefined ? series : joinSeries(known, series));
    }
  }
  const series = [...byKey.values()].sort((a, b) => compareCodeUnits(a.key, b.key));
  return createBatch({ host, origin, unit }, series);
}

class Cursor {
  /** The next batch is the last. */
  #pending: Batch[] = [];
  #partition: number | undefined;

  constructor(
    private readonly context: QueryContext,
    private readonly stream: BatchStream,
  ) {}

  get isEmpty(): boolean {
    return this.#pending.length === 0;
  }

  get batch(): Batch {
    return this.#pending.at(-1) as Batch;
  }

  /** The cursor stays empty at the end of its stream. */
  async refill(): Promise<void> {
    while (this.isEmpty) {
      const next = await this.stream.next();
      if (next.done === true) return;
      this.#pending = next.value.filter((batch) => !isEmptyBatch(batch)).reverse();
    }
  }

  compare(other: Cursor): number {
    return (
      this.#currentPartition() - other.#currentPartition() ||
      compareCodeUnits(this.batch.host.hostId, other.batch.host.hostId) ||
      compareCodeUnits(this.batch.origin, other.batch.origin)
    );
  }

  take(): Batch {
    this.#partition = undefined;
    return this.#pending.pop() as Batch;
  }

  takeUntil(lastKey: string): Batch {
    const batch = this.take();
    const end = batch.series.findIndex(({ key }) => key > lastKey);
    if (end < 0) return batch;
    this.#pending.push(createBatch(batch, batch.series.slice(end)));
    return createBatch(batch, batch.series.slice(0, end));
  }

  #currentPartition(): number {
    this.#partition ??= this.context.partitionOf(this.batch.host.hostId);
    return this.#partition;
  }
}
