/**
 * A chart of PromQL range queries. It refreshes itself, and follows the page's zoomed or paused range.
 *
 * ```tsx
 * <QueryChart id="load" title="Load" unit="number" rangeSeconds={3_600}
 *   queries={[{ expr: 'quantile(0.5, load1)', legend: 'median' }, { expr: 'max by (role) (load1)' }]} />
 * ```
 */
import type { ComponentChildren, JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { stepFor } from '@ringwatch/dashboards';
import { warnOfCounts } from '../histograms/histogram-counts.ts';
import type { TimeSpan } from '../route.ts';
import { ChartCard } from './chart-card.tsx';
import { SERIES_MAX, type ChartShape } from './chart-shape.ts';
import { frozen } from './chart-time.ts';
import { queryRange, type QueryResult } from './prometheus-api.ts';
import { linesOf, type ChartQuery } from './query-lines.ts';
import { QueryNotes } from './query-notes.tsx';
import { warningsOf } from './settled-queries.ts';
import { useRangeResults, type PolledRanges } from './use-range-results.ts';

/** The chart picks its highest lines from this many series per query. */
const LOADED_SERIES_MAX = 100;
const NO_VALUE = 'No value in the time shown.';

interface ChartProps extends Pick<
  ChartShape,
  'id' | 'topic' | 'title' | 'label' | 'note' | 'unit' | 'full' | 'paint'
> {
  /** The default is `lines`. */
  readonly kind?: ChartShape['kind'];
  /** The plot's height in CSS pixels. By default it follows the width. */
  readonly height?: number;
  /** Explains a chart without values. */
  readonly emptyText?: string;
  /** Shown below the legend. */
  readonly children?: ComponentChildren;
}

export interface QueryChartProps extends ChartProps {
  readonly queries: readonly ChartQuery[];
  /** How far back the chart reaches while the page follows live data. */
  readonly rangeSeconds: number;
  /** The refresh interval. The default is one step, between 5 s and 60 s. */
  readonly refreshMs?: number;
  /** The shortest step in seconds, for series that have few samples. */
  readonly stepMin?: number;
  /** Replaces the page's time. */
  readonly span?: TimeSpan;
}

export function QueryChart(props: QueryChartProps): JSX.Element {
  const { queries, rangeSeconds, refreshMs, stepMin = 0, span, ...chart } = props;
  const fixed = span ?? frozen.value;
  const expressions = queries.map(({ expr }) => expr);
  const polled = useRangeResults({
    key: JSON.stringify(expressions),
    queries,
    run: (steps, signal) => expressions.map((expr) => queryRange(expr, steps, LOADED_SERIES_MAX, signal)),
    fixed,
    rangeSeconds,
    step: Math.max(stepMin, stepFor(fixed ? fixed.end - fixed.start : rangeSeconds)),
    refreshMs,
  });
  return <ResultsChart {...chart} polled={polled} expressions={expressions} />;
}

interface ResultsChartProps extends ChartProps {
  readonly polled: PolledRanges;
  /** The expressions for "Open in Explore". */
  readonly expressions: readonly string[];
}

/** Draws results that its parent polls, so that several charts can share a query. */
export function ResultsChart(props: ResultsChartProps): JSX.Element {
  const { polled, expressions, height, kind = 'lines', emptyText = NO_VALUE, children, ...shape } = props;
  const { value, loading, problem } = polled;
  const { series, points, hosts, truncated } = useMemo(() => linesOf(value, SERIES_MAX), [value]);
  return (
    <ChartCard
      shape={{
        ...shape,
        kind,
        series,
        hosts,
        ...(truncated && { note: describeSelection(value?.results ?? []) }),
      }}
      points={points}
      span={polled.span}
      height={height}
      loading={loading}
      emptyText={loading ? 'Loading …' : problem ? undefined : emptyText}
      queries={expressions}
    >
      {children}
      <QueryNotes
        polled={polled}
        warnings={[...warningsOf(value?.results, value?.earlier), ...warnOfCounts(value?.results)]}
      />
    </ChartCard>
  );
}

function describeSelection(results: readonly QueryResult[]): string {
  const loaded = results.reduce((sum, { series }) => sum + series.length, 0);
  const hasMore = results.some(({ truncated }) => truncated);
  return `highest ${SERIES_MAX} of ${hasMore ? 'the first ' : ''}${loaded} series`;
}
