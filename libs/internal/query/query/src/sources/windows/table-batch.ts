/** A batch whose series share their timestamps, and stay in the kernel's memory until they are read. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { SeriesTable } from '@ringwatch/promql';
import type { ChunkTable, Condenser } from '@ringwatch/top-k';
import { seriesLabel, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import type { ScannedHost } from '../../port/scan-batch.ts';
import {
  createBatch,
  hasAbsent,
  presentSamples,
  type Batch,
  type SampleBatch,
  type TimeUnit,
} from '../batch.ts';

const NO_SAMPLES = { timestamps: new Float64Array(0), values: new Float64Array(0) };

export class TableBatch implements SampleBatch {
  readonly kind = 'samples';
  readonly valueType = 'float';
  readonly origin = 'reported';
  readonly table: SeriesTable;
  #series: KeyedSeries[] | undefined;

  /** @param keys the stored key of each column. */
  constructor(
    readonly host: ScannedHost,
    readonly unit: TimeUnit,
    private readonly keys: readonly string[],
    parse: (key: string) => SeriesKey,
    private readonly samples: ChunkTable,
  ) {
    const target = targetLabels(host.hostId, host.labels);
    const parsed = keys.map(parse);
    this.table = {
      samples,
      size: keys.length,
      labels: (column) => seriesLabels(target, parsed[column] as SeriesKey),
      label: (column, name) => seriesLabel(target, parsed[column] as SeriesKey, name),
    };
  }

  get series(): readonly KeyedSeries[] {
    this.#series ??= this.#copyColumns().map(withoutAbsent);
    return this.#series;
  }

  /**
   * As {@link series}, without a copy: NaN means absent, and the next use of a kernel overwrites the values.
   */
  borrowSeries(): Omit<KeyedSeries, 'labels'>[] {
    const timestamps = this.samples.timestamps();
    return this.keys.map((key, column) => ({ key, timestamps, values: this.samples.borrowValues(column) }));
  }

  /** Returns the batch with a condensed run in place of the samples of each series that allows it. */
  condense(condenserOf: (key: string) => Condenser): Batch {
    if (this.unit !== 'ms') return this;
    // A condenser displaces the table from the kernel's memory, so all columns are copied first.
    const series = this.#copyColumns().map((column) => {
      const run = condenserOf(column.key).condenseSamples(column.timestamps, column.values);
      return run === undefined ? withoutAbsent(column) : { ...column, ...NO_SAMPLES, condensed: [run] };
    });
    return createBatch(this, series);
  }

  #copyColumns(): KeyedSeries[] {
    const { samples, labels } = this.table;
    const timestamps = samples.timestamps();
    return this.keys.map((key, i) => ({ key, labels: labels(i), timestamps, values: samples.values(i) }));
  }
}

/** The timestamps of a table are distinct. */
function withoutAbsent(column: KeyedSeries): KeyedSeries {
  const { timestamps, values } = column;
  return hasAbsent(values) ? { ...column, ...presentSamples(timestamps, values) } : column;
}
