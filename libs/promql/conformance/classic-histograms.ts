/** `load_with_nhcb`: converts the series of classic histograms to native histograms with custom buckets. */
import { CUSTOM_SCHEMA, NO_BUCKETS, type Histogram } from '../src/histogram/histogram.ts';
import { keyOf, withLabels } from '../src/labels.ts';
import type { Labels } from '../src/series-source.ts';
import { parseSampleValue } from '../src/text.ts';
import type { SeriesLine } from './test-script.ts';

interface ClassicSample {
  /** Cumulative counts by upper bound. */
  readonly buckets: Map<number, number>;
  count?: number;
  sum?: number;
}

export function convertClassicHistograms(series: readonly SeriesLine[]): SeriesLine[] {
  const histograms = new Map<string, { labels: Labels; samples: (ClassicSample | undefined)[] }>();
  for (const { labels: own, points } of series) {
    const [, name, suffix] = /^(.*)_(bucket|count|sum)$/.exec(own['__name__'] ?? '') ?? [];
    const bound = parseSampleValue(own['le'] ?? '');
    if (name === undefined || (suffix === 'bucket' && bound === undefined)) continue;
    const labels = withLabels(own, Object.entries({ __name__: name, le: undefined }));
    const histogram = histograms.get(keyOf(labels)) ?? { labels, samples: [] };
    histograms.set(keyOf(labels), histogram);
    for (const [i, point] of points.entries()) {
      if (typeof point !== 'number') continue;
      const sample: ClassicSample = histogram.samples[i] ?? { buckets: new Map() };
      histogram.samples[i] = sample;
      if (suffix === 'bucket') sample.buckets.set(bound as number, point);
      else sample[suffix as 'count' | 'sum'] = point;
    }
  }
  return Array.from(histograms.values(), ({ labels, samples }) => ({
    labels,
    points: Array.from(samples, (sample) => sample && toNative(sample)),
    isStartTimes: false,
  }));
}

function toNative({ buckets, count: stated, sum = 0 }: ClassicSample): Histogram {
  const customBounds = [...buckets.keys()].filter((bound) => bound < Infinity).sort((a, b) => a - b);
  const totals = customBounds.map((bound) => buckets.get(bound) as number);
  const count = stated ?? buckets.get(Infinity) ?? totals.at(-1) ?? 0;
  const counts = [...totals, count].map((total, i) => total - (totals[i - 1] ?? 0));
  return {
    schema: CUSTOM_SCHEMA,
    count,
    sum,
    zeroThreshold: 0,
    zeroCount: 0,
    positive: { indexes: [...counts.keys()], counts },
    negative: NO_BUCKETS,
    customBounds,
    resetHint: 'unknown',
  };
}
