/** Decodes the selected series of the blocks into batches. */
import {
  columnOf,
  compareByHost,
  countRows,
  createSeriesId,
  toSampleSeries,
  type ScannedSeries,
  type SeriesId,
} from '@ringwatch/history-blocks';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import { createBatch, presentSamples, REPORTS_KEY, roundToMs, type Batch, type TimeUnit } from '../batch.ts';
import type { BatchStream, SeriesRequest, SourceRead } from '../source.ts';
import { FallbackRows } from './fallback-rows.ts';
import type { PartitionBlocks } from './partition-blocks.ts';
import { searchAhead } from './search-ahead.ts';

const SAMPLE_BYTES = 16;
const NO_ROWS = { times: new Float64Array(0), columns: [] };

export async function* readBatches(
  { context, request }: SourceRead<SeriesRequest>,
  partitions: readonly PartitionBlocks[],
): BatchStream {
  const { exactRange, reportTimes } = request;
  const unit = exactRange === undefined && reportTimes === undefined ? 'ms' : 's';
  const turns = searchAhead(partitions, {
    open: (partition) => partition.openScan(),
    find: async (partition, scan, onSeries) => {
      const timed = new Set(reportTimes === undefined ? [] : partition.reporting.keys());
      return { timed, found: await partition.find(scan, timed, onSeries) };
    },
    readsRows: true,
  });
  for (const { partition, scan, find } of turns) {
    const { timed, found } = await find();
    const builder = new BatchBuilder(partition, unit, timed);
    const fallbacks = new FallbackRows(partition.read.keys, scan, found);
    for await (const decoded of partition.decode(scan, found)) {
      const all = await fallbacks.filter(decoded);
      context.countSamples(all.reduce((sum, series) => sum + countRows(series), 0));
      context.checkMemory(all.reduce((sum, { times }) => sum + times.length * SAMPLE_BYTES, 0));
      yield builder.build(all);
    }
    if (timed.size > 0) yield builder.finish();
  }
}

class BatchBuilder {
  /** The series `REPORTS_KEY` that must still appear, even without a row. The next is the last. */
  readonly #owed: SeriesId[];
  /** The series of one host share their array of times. */
  readonly #roundedTimes = new WeakMap<Float64Array, Float64Array>();

  constructor(
    private readonly partition: PartitionBlocks,
    private readonly unit: TimeUnit,
    timed: ReadonlySet<string>,
  ) {
    this.#owed = Array.from(timed, (hostId) =>
      createSeriesId('reported', hostId, REPORTS_KEY, 'report'),
    ).reverse();
  }

  build(all: readonly ScannedSeries[]): Batch[] {
    return this.#group(
      this.#owed.length === 0 ? all : all.flatMap((series) => [...this.#takeOwed(series.id), series]),
    );
  }

  finish(): Batch[] {
    return this.#group(this.#owed.toReversed().map((id) => ({ id, ...NO_ROWS })));
  }

  #takeOwed(next: SeriesId): ScannedSeries[] {
    const due = this.#owed.splice(this.#owed.findLastIndex((id) => compareByHost(id, next) > 0) + 1);
    const earlier = due.filter((id) => compareByHost(id, next) < 0);
    return earlier.toReversed().map((id) => ({ id, ...NO_ROWS }));
  }

  #group(all: readonly ScannedSeries[]): Batch[] {
    const batches: Batch[] = [];
    let series: KeyedSeries[] = [];
    for (const [i, one] of all.entries()) {
      const { hostId, origin } = one.id;
      const next = all[i + 1]?.id;
      series.push(this.#convert(one));
      if (next?.hostId === hostId && next.origin === origin) continue;
      const host = { hostId };
      batches.push(createBatch({ host, origin, unit: origin === 'imported' ? 'ms' : this.unit }, series));
      series = [];
    }
    return batches;
  }

  #convert(series: ScannedSeries): KeyedSeries {
    const { id, times, condensed } = series;
    const labels = this.partition.labelsOf(id);
    if (id.origin === 'imported') return { labels, condensed, ...toSampleSeries(series) };
    const timestamps = this.unit === 's' ? times : (this.#roundedTimes.get(times) ?? roundToMs(times));
    this.#roundedTimes.set(times, timestamps);
    return { key: id.key, labels, condensed, ...presentSamples(timestamps, columnOf(series, 0)) };
  }
}
