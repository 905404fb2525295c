/** Turns the decoded columns of a host into the series and tables of PromQL. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { Series, SeriesTable } from '@ringwatch/promql';
import { seriesLabel, seriesLabels, targetLabels } from '../../model/host-labels.ts';
import type { HostColumns } from './host-decoder.ts';
import type { DecodedTable } from './scan-tables.ts';

export function labelledTable({ host, tags, table }: DecodedTable<SeriesKey>): SeriesTable {
  const target = targetLabels(host.hostId, host.labels);
  return {
    samples: table,
    size: tags.length,
    labels: (column) => seriesLabels(target, tags[column] as SeriesKey),
    label: (column, name) => seriesLabel(target, tags[column] as SeriesKey, name),
  };
}

/** Copies the series out of the kernel's memory, without their absent values. */
export function copiedSeries({ host, tags, table }: DecodedTable<SeriesKey>): Series[] {
  const target = targetLabels(host.hostId, host.labels);
  const timestamps = table.timestamps();
  return tags.map((key, column) => ({
    labels: seriesLabels(target, key),
    ...presentSamples(timestamps, table.values(column)),
  }));
}

/** Drops absent values. Of several reports within one millisecond, the first counts. */
export function* seriesOf({ host, times, columns }: HostColumns<SeriesKey>): Generator<Series> {
  const target = targetLabels(host.hostId, host.labels);
  const timestamps = times.map((time) => Math.round(time * 1_000));
  for (const { tag, values } of columns)
    yield { labels: seriesLabels(target, tag), ...presentSamples(timestamps, values) };
}

function hasAbsent(values: Float64Array): boolean {
  for (let row = 0; row < values.length; row++) if (Number.isNaN(values[row])) return true;
  return false;
}

function hasRepeats(timestamps: Float64Array): boolean {
  for (let row = 1; row < timestamps.length; row++) if (timestamps[row] === timestamps[row - 1]) return true;
  return false;
}

/** Drops absent values, and keeps the first value of each timestamp. */
export function presentSamples(allTimestamps: Float64Array, allValues: Float64Array): Omit<Series, 'labels'> {
  if (!hasAbsent(allValues) && !hasRepeats(allTimestamps))
    return { timestamps: allTimestamps, values: allValues };
  const timestamps = new Float64Array(allValues.length);
  const values = new Float64Array(allValues.length);
  let count = 0;
  for (let row = 0; row < allValues.length; row++) {
    if (Number.isNaN(allValues[row]) || (count > 0 && timestamps[count - 1] === allTimestamps[row])) continue;
    timestamps[count] = allTimestamps[row] as number;
    values[count++] = allValues[row] as number;
  }
  return { timestamps: timestamps.slice(0, count), values: values.slice(0, count) };
}
