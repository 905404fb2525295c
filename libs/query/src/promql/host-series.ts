/** Turns the decoded columns of a host into the series and tables of PromQL. */
import type { SeriesKey } from '@ringwatch/metrics';
import type { Labels, Series, SeriesTable } from '@ringwatch/promql';
import type { HostColumns } from '../columns/host-decoder.ts';
import type { DecodedTable } from '../columns/scan-tables.ts';
import { seriesLabel, seriesLabels, targetLabels } from '../port/host-labels.ts';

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
  const [target, timestamps] = [targetLabels(host.hostId, host.labels), table.timestamps()];
  return tags.map((key, column) => {
    const [labels, values] = [seriesLabels(target, key), table.values(column)];
    return hasAbsent(values) ? compact(labels, timestamps, values) : { labels, timestamps, values };
  });
}

/** Drops absent values. Of several reports within one millisecond, the first counts. */
export function* seriesOf({ host, times, columns }: HostColumns<SeriesKey>): Generator<Series> {
  const target = targetLabels(host.hostId, host.labels);
  const timestamps = new Float64Array(times.length);
  let isDistinct = true;
  for (let row = 0; row < times.length; row++) {
    timestamps[row] = Math.round((times[row] as number) * 1_000);
    if (row > 0 && timestamps[row] === timestamps[row - 1]) isDistinct = false;
  }
  for (const { tag, values } of columns) {
    const labels = seriesLabels(target, tag);
    yield isDistinct && !hasAbsent(values)
      ? { labels, timestamps, values }
      : compact(labels, timestamps, values);
  }
}

function hasAbsent(values: Float64Array): boolean {
  for (let row = 0; row < values.length; row++) if (Number.isNaN(values[row])) return true;
  return false;
}

function compact(labels: Labels, timestamps: Float64Array, values: Float64Array): Series {
  return { labels, ...presentSamples(timestamps, values) };
}

/** Drops absent values, and keeps the first value of each timestamp. */
export function presentSamples(allTimestamps: Float64Array, allValues: Float64Array): Omit<Series, 'labels'> {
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
