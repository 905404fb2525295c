/**
 * Reduces the series of each histogram or summary to one change: that of its mean or of its count. A bucket
 * misleads, because its rate falls when the observations grow.
 */
import { formatLabels, METRIC_NAME, type Labels, type Series } from '@ringwatch/promql';
import { isCounterReset } from '@ringwatch/promql/internal';
import { ChangeRanking } from './change-ranking.ts';
import {
  formatChartQuery,
  SERIES_PER_METRIC_MAX,
  type Change,
  type ChangeScorer,
  type Scored,
} from './change.ts';
import type { UsableSeries } from './usable-samples.ts';

interface Family {
  /** The changes of its stored series. They apply unless it has a mean. */
  readonly parts: ChangeRanking<Change>;
  hasBuckets: boolean;
  hasMean: boolean;
  best: Change | undefined;
}

const PART = /_(bucket|sum|count)$/;
/** The series that wait for their `_sum` or `_count`. Beyond it, the oldest is not paired. */
const UNPAIRED_MAX = 10_000;

/** Returns the metric name without the suffix of a histogram's series. */
export function familyOf(labels: Labels): string {
  return (labels[METRIC_NAME] ?? '').replace(PART, '');
}

export function isHistogramPart(labels: Labels): boolean {
  return PART.test(labels[METRIC_NAME] ?? '');
}

export class HistogramChanges {
  readonly #families = new Map<string, Family>();
  readonly #unpaired = new Map<string, Series>();

  constructor(private readonly scorer: ChangeScorer) {}

  /** @param change the change of the series itself, if it has one. */
  add(hostId: string, series: Series, change: Change | undefined): void {
    const name = familyOf(series.labels);
    const part = PART.exec(series.labels[METRIC_NAME] ?? '')?.[1];
    const family = this.#familyNamed(name);
    if (change !== undefined) family.parts.add(change);
    if (part === 'bucket') {
      family.hasBuckets ||= 'le' in series.labels;
      return;
    }
    if (part === 'count') keepBest(family, change);
    const labels = { ...series.labels, [METRIC_NAME]: name };
    const partner = this.#takePartner(formatLabels(labels), series);
    if (partner === undefined) return;
    const [sum, count] = part === 'sum' ? [series, partner] : [partner, series];
    family.hasMean = true;
    keepBest(family, scoreMean(this.scorer, hostId, labels, sum, count));
  }

  /** @param change the result of {@link scoreNativeHistogram}. */
  addNative(labels: Labels, change: Change | undefined): void {
    const family = this.#familyNamed(labels[METRIC_NAME] ?? '');
    family.hasMean = true;
    keepBest(family, change);
  }

  /** A gauge such as `thread_count` is no histogram, and keeps its series. */
  list(): Change[] {
    return [...this.#families.values()].flatMap(({ parts, hasBuckets, hasMean, best }) => {
      if (hasMean) return best ?? [];
      return hasBuckets ? parts.top().slice(0, 1) : parts.top();
    });
  }

  #familyNamed(name: string): Family {
    const family = this.#families.get(name) ?? {
      parts: new ChangeRanking<Change>(SERIES_PER_METRIC_MAX, SERIES_PER_METRIC_MAX),
      hasBuckets: false,
      hasMean: false,
      best: undefined,
    };
    this.#families.set(name, family);
    return family;
  }

  #takePartner(key: string, series: Series): Series | undefined {
    const partner = this.#unpaired.get(key);
    if (partner !== undefined) {
      this.#unpaired.delete(key);
      return partner;
    }
    this.#unpaired.set(key, series);
    const [oldest = ''] = this.#unpaired.keys();
    if (this.#unpaired.size > UNPAIRED_MAX) this.#unpaired.delete(oldest);
    return undefined;
  }
}

/** The change of a native histogram is that of its count or of its mean, whichever is larger. */
export function scoreNativeHistogram(
  scorer: ChangeScorer,
  hostId: string,
  count: UsableSeries,
  sums: Float64Array,
): Scored {
  const { departure, change } = scorer.score(hostId, count);
  if (departure === undefined) return {};
  const mean = departure.isRate
    ? scoreMean(scorer, hostId, count.labels, { ...count, values: sums }, count)
    : undefined;
  if (mean !== undefined && mean.score > (change?.score ?? 0)) {
    const expr = `histogram_avg(${formatChartQuery(count, true, scorer.periods.stepMs)})`;
    return { departure, change: { ...mean, expr } };
  }
  return { departure, ...(change && { change: { ...change, expr: `histogram_count(${change.expr})` } }) };
}

/** A pause of the mean is one of the count, which reports it. */
function scoreMean(
  scorer: ChangeScorer,
  hostId: string,
  labels: Labels,
  sum: Series,
  count: Series,
): Change | undefined {
  const mean = { labels, ...divideIncreases(sum, count) };
  if (mean.values.length === 0) return undefined;
  const { change } = scorer.score(hostId, mean);
  if (change?.kind !== 'rose' && change?.kind !== 'fell') return undefined;
  const expr = [sum, count]
    .map((series) => formatChartQuery(series, true, scorer.periods.stepMs))
    .join(' / ');
  return { ...change, expr };
}

function keepBest(family: Family, change: Change | undefined): void {
  if (change !== undefined && change.score > (family.best?.score ?? 0)) family.best = change;
}

/** Returns the mean of the observations between each two samples that both series have. */
function divideIncreases(sum: Series, count: Series): Pick<Series, 'timestamps' | 'values'> {
  const sums = new Map(Array.from(sum.timestamps, (timeMs, i) => [timeMs, sum.values[i] as number]));
  const timestamps: number[] = [];
  const values: number[] = [];
  let previous: { readonly sum: number; readonly count: number } | undefined;
  for (const [i, timeMs] of count.timestamps.entries()) {
    const total = sums.get(timeMs);
    if (total === undefined || !Number.isFinite(total)) continue;
    const current = { sum: total, count: count.values[i] as number };
    const base = previous && isCounterReset(previous.count, current.count) ? { sum: 0, count: 0 } : previous;
    previous = current;
    if (base === undefined || current.count <= base.count) continue;
    timestamps.push(timeMs);
    values.push((current.sum - base.sum) / (current.count - base.count));
  }
  return { timestamps: Float64Array.from(timestamps), values: Float64Array.from(values) };
}
