/** Sends imported series to a {@link QueryBench}, and keeps the samples that queries must see. */
import { formatSeriesKey } from '@ringwatch/metrics';
import { MemorySource } from '@ringwatch/promql';
import { NO_BUCKETS, type Histogram } from '@ringwatch/promql/internal/histograms';
import { hostOfSeries, SampleBatch, splitHistogram } from '@ringwatch/samples';
import type { QueryBench } from './query-bench.suite.ts';

type Value = number | 'stale';
type PlainLabels = Readonly<Record<string, string>>;
export type Sample = readonly [labels: PlainLabels, timeMs: number, value: Value];

export type HistogramSample = readonly [labels: PlainLabels, timeMs: number, value: Histogram];

/** A histogram of schema 0. `counts` are those of the buckets (0.5, 1], (1, 2] and so on. */
export function histogramOf(sum: number, ...counts: number[]): Histogram {
  return {
    schema: 0,
    count: counts.reduce((total, count) => total + count, 0),
    sum,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes: [...counts.keys()], counts },
    negative: NO_BUCKETS,
    resetHint: 'unknown',
  };
}

export async function submitSamples(
  bench: QueryBench,
  samples: readonly (Sample | HistogramSample)[],
): Promise<void> {
  const batch = new SampleBatch();
  for (const [{ __name__: name = '', ...labels }, timeMs, value] of samples) {
    const ofHost = batch.of(hostOfSeries((label) => labels[label]));
    const key = formatSeriesKey(name, labels);
    if (typeof value === 'object') splitHistogram(ofHost, key, timeMs, value);
    else ofHost.add(key, timeMs, Number(value), value === 'stale');
  }
  const sent = Promise.all(
    batch.hosts.map((host) =>
      bench.benchOf(host.hostId).replica.writer.submitSamples({ hosts: [host], metadata: [] }),
    ),
  );
  await bench.advance(0.002);
  for (const { refusals } of await sent) if (refusals[0] !== undefined) throw refusals[0].fault;
}

/** The series of `samples`, in which the first value of a timestamp wins. */
export function memorySourceOf(samples: readonly Sample[]): MemorySource {
  const bySeries = new Map<string, Map<number, Value>>();
  for (const [labels, timeMs, value] of samples) {
    const key = JSON.stringify(labels);
    const byTime = bySeries.get(key) ?? new Map<number, Value>();
    if (!byTime.has(timeMs)) bySeries.set(key, byTime.set(timeMs, value));
  }
  const source = new MemorySource();
  for (const [key, byTime] of bySeries) {
    const ascending = [...byTime].sort(([a], [b]) => a - b);
    source.add(JSON.parse(key) as PlainLabels, ascending);
  }
  return source;
}
