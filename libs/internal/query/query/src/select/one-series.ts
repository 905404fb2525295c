/**
 * Each source decides which series it may summarise. Only a join can show that other data lies within a
 * summary. Such a series is selected alone, with its samples, before the consumer receives it.
 */
import { formatLabels, METRIC_NAME, type Matcher } from '@ringwatch/promql';
import { hasOverlappedRun, type KeyedSeries } from '../model/rolled-series.ts';
import { createBatch, type Batch } from '../sources/batch.ts';
import type { BatchStream, SeriesRequest } from '../sources/source.ts';

const NO_SAMPLES = { timestamps: new Float64Array(0), values: new Float64Array(0) };

/** Replaces each series in its place, because the bits of a sum depend on the order of its series. */
export async function* completeSeries(
  stream: BatchStream,
  selectSamples: (series: KeyedSeries) => Promise<KeyedSeries>,
): BatchStream {
  for await (const batches of stream) {
    if (!batches.some(hasIncomplete)) {
      yield batches;
      continue;
    }
    for (const batch of batches) {
      if (!hasIncomplete(batch)) yield [batch];
      else
        for (const series of batch.series)
          yield [createBatch(batch, [isIncomplete(series) ? await selectSamples(series) : series])];
    }
  }
}

/** Narrows a request to the labels of one series, and allows only the rollups of expired samples. */
export function requestSamples(request: SeriesRequest, { labels, lacksSamples }: KeyedSeries): SeriesRequest {
  // The request's matchers of the name decide which derived sources take part.
  const own = Object.entries(labels)
    .filter(([name]) => name !== METRIC_NAME)
    .map(([name, value]): Matcher => ({ name, type: '=', value }));
  return {
    ...request,
    matchers: [...request.matchers, ...own],
    rollups: request.rollups && { use: request.rollups.use },
    firstInstantMs: lacksSamples === true ? undefined : request.firstInstantMs,
  };
}

/** Returns the series of the stream that has the given labels. It is empty if it was deleted meanwhile. */
export async function findSeries(stream: BatchStream, { key, labels }: KeyedSeries): Promise<KeyedSeries> {
  const wanted = formatLabels(labels);
  let found: KeyedSeries | undefined;
  for await (const batches of stream)
    found ??= batches.flatMap(({ series }) => series).find((one) => formatLabels(one.labels) === wanted);
  return found ?? { key, labels, ...NO_SAMPLES };
}

/** Hot path. */
function hasIncomplete(batch: Batch): boolean {
  return batch.table === undefined && batch.series.some(isIncomplete);
}

function isIncomplete(series: KeyedSeries): boolean {
  return series.lacksSamples === true || hasOverlappedRun(series);
}
