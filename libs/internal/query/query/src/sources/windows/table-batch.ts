/** A batch whose series share their timestamps, and stay in the kernel's memory until they are read. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { SeriesTable } from '@ringwatch/promql';
import type { ChunkTable } from '@ringwatch/top-k/internal';
import { seriesLabel, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import type { KeyedSeries } from '../../model/rolled-series.ts';
import type { ScannedHost } from '../../port/scan-batch.ts';
import { hasAbsent, presentSamples, type SampleBatch, type TimeUnit } from '../batch.ts';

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
    samples: ChunkTable,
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
    this.#series ??= this.#copySeries();
    return this.#series;
  }

  #copySeries(): KeyedSeries[] {
    const { table } = this;
    const timestamps = table.samples.timestamps();
    return this.keys.map((key, column) => {
      const values = table.samples.values(column);
      // The timestamps of a table are distinct.
      const samples = hasAbsent(values) ? presentSamples(timestamps, values) : { timestamps, values };
      return { key, labels: table.labels(column), ...samples };
    });
  }
}
