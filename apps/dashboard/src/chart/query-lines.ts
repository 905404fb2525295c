/** Converts the results of range queries to the lines of a chart. */
import { chartedHosts } from '../alerts/charted-hosts.ts';
import { withCounts } from '../histograms/histogram-counts.ts';
import type { ChartPoints, SeriesShape } from './chart-shape.ts';
import type { Labels, QueryResult, Sample, Steps } from './prometheus-api.ts';
import { seriesNames } from './promql-text.ts';
import { columnOf, timesOf } from './query-steps.ts';
import type { SettledResult } from './settled-queries.ts';

export interface ChartQuery {
  readonly expr: string;
  /**
   * Names the lines. A text names a single series, and precedes the labels if there are several. By default a
   * line is named by the labels that distinguish it, or by the title.
   */
  readonly legend?: string | ((labels: Labels) => string);
  /** A short name of the query. The default is the expression. */
  readonly title?: string | undefined;
  /** The palette index of the lines. By default each line gets the next colour. */
  readonly colour?: number;
}

/** The results of range queries that were evaluated at the same steps. */
export interface RangeResults {
  readonly steps: Steps;
  readonly queries: readonly ChartQuery[];
  /** One result per query. */
  readonly results: readonly SettledResult[];
  /** One result per query for the compared period, at the same steps. */
  readonly earlier?: readonly SettledResult[] | undefined;
}

export interface QueryLines {
  readonly series: readonly SeriesShape[];
  readonly points: ChartPoints;
  readonly hosts: readonly string[];
  /** True if some series are not drawn. */
  readonly truncated: boolean;
}

const NO_LINES: QueryLines = {
  series: [],
  points: { times: [], columns: [], gapSeconds: 0 },
  hosts: [],
  truncated: false,
};

/**
 * Returns the `seriesMax` lines with the highest peaks, in the order of the results.
 * The queries share that limit evenly.
 */
export function linesOf(loaded: RangeResults | undefined, seriesMax: number): QueryLines {
  if (loaded === undefined) return NO_LINES;
  const { steps, queries, results, earlier } = loaded;
  const all = results.flatMap((result, q) => {
    const series = pairSeries(result, earlier?.[q]);
    const names = namesOf(
      queries[q] as ChartQuery,
      series.map(({ metric }) => metric),
    );
    const ranks = ranksOf(series.map(({ values }) => peakOf(values)));
    return series.map((each, i) => ({ ...each, label: names[i] as string, rank: ranks[i] as number, q }));
  });
  const kept = new Set(all.toSorted((a, b) => a.rank - b.rank).slice(0, seriesMax));
  const lines = all.filter((line) => kept.has(line));
  const pointsOf = (period: 'values' | 'earlierValues'): ChartPoints => ({
    times: timesOf(steps),
    columns: lines.map((line) => columnOf(line[period], steps)),
    gapSeconds: Infinity,
  });
  return {
    series: lines.map(({ label, q }, i) => ({ label, colour: queries[q]?.colour ?? i })),
    points: { ...pointsOf('values'), earlier: earlier && pointsOf('earlierValues') },
    hosts: chartedHosts(
      lines.map(({ metric }) => metric),
      queries.map(({ expr }) => expr),
    ),
    truncated: lines.length < all.length || results.some(({ truncated }) => truncated),
  };
}

interface PairedSeries {
  readonly metric: Labels;
  readonly values: readonly Sample[];
  readonly earlierValues: readonly Sample[];
}

/** A series that exists only in the compared period is kept, because its absence may be the incident. */
function pairSeries(result: QueryResult, earlier: QueryResult | undefined): PairedSeries[] {
  const keyOf = (metric: Labels): string => JSON.stringify(metric, Object.keys(metric).sort());
  const pairs = new Map<string, PairedSeries>();
  for (const { metric, values } of result.series.map(withCounts))
    pairs.set(keyOf(metric), { metric, values, earlierValues: [] });
  for (const { metric, values } of earlier?.series.map(withCounts) ?? [])
    pairs.set(keyOf(metric), { metric, values: [], ...pairs.get(keyOf(metric)), earlierValues: values });
  return [...pairs.values()];
}

/** Returns the highest value that can be drawn. A series without such a value ranks last. */
function peakOf(samples: readonly Sample[]): number {
  const values = samples.map(([, text]) => Number(text)).filter(Number.isFinite);
  return values.reduce((peak, value) => Math.max(peak, value), -Number.MAX_VALUE);
}

/** Returns the position of each value in descending order. Equal values keep their order. */
function ranksOf(values: readonly number[]): number[] {
  const descending = [...values.entries()].toSorted(([, a], [, b]) => b - a);
  const ranks = values.map(() => 0);
  for (const [rank, [index]] of descending.entries()) ranks[index] = rank;
  return ranks;
}

function namesOf({ expr, legend, title = expr }: ChartQuery, all: readonly Labels[]): string[] {
  if (typeof legend === 'function') return all.map((labels) => legend(labels));
  if (legend !== undefined && all.length === 1) return [legend];
  return seriesNames(all).map((name) => `${legend ?? ''} ${name}`.trim() || title);
}
