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
import { hasEnded } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import { ChartCard } from './chart-card.tsx';
import { SERIES_MAX, type ChartShape } from './chart-shape.ts';
import { compareSeconds, frozen } from './chart-time.ts';
import { queryEarlier } from './compared-query.ts';
import { queryRange, type QueryResult, type Steps } from './prometheus-api.ts';
import { linesOf, type ChartQuery } from './query-lines.ts';
import { QueryNotes } from './query-notes.tsx';
import { lastSeconds, refreshMsFor, stepFor, stepsWithin } from './query-steps.ts';
import { settle, settleAll, warningsOf } from './settled-queries.ts';
import { usePolled } from './use-polled.ts';

/** The chart picks its highest lines from this many series per query. */
const LOADED_SERIES_MAX = 100;

export interface QueryChartProps extends Pick<
  ChartShape,
  'id' | 'title' | 'label' | 'note' | 'unit' | 'full' | 'paint'
> {
  readonly queries: readonly ChartQuery[];
  /** How far back the chart reaches while the page follows live data. */
  readonly rangeSeconds: number;
  /** The default is `lines`. */
  readonly kind?: ChartShape['kind'];
  /** The plot's height in CSS pixels. By default it follows the width. */
  readonly height?: number;
  /** The refresh interval. The default is one step, between 5 s and 60 s. */
  readonly refreshMs?: number;
  /** The shortest step in seconds, for series that have few samples. */
  readonly stepMin?: number;
  /** Replaces the page's time. */
  readonly span?: TimeSpan;
  /** Shown below the legend. */
  readonly children?: ComponentChildren;
}

export function QueryChart(props: QueryChartProps): JSX.Element {
  const {
    queries,
    rangeSeconds,
    refreshMs,
    stepMin = 0,
    height,
    kind = 'lines',
    span: ownSpan,
    children,
    ...shape
  } = props;
  const fixed = ownSpan ?? frozen.value;
  const { value: shift } = compareSeconds;
  const step = Math.max(stepMin, stepFor(fixed ? fixed.end - fixed.start : rangeSeconds));
  const expressions = queries.map(({ expr }) => expr);
  const polled = usePolled(
    JSON.stringify([expressions, step, fixed ?? rangeSeconds, shift]),
    async (signal) => {
      const span = fixed ?? lastSeconds(rangeSeconds);
      const steps = stepsWithin(span, step);
      const runs = expressions.map((expr) => (at: Steps) => queryRange(expr, at, LOADED_SERIES_MAX, signal));
      const [results, earlier] = await Promise.all([
        settleAll(runs.map((run) => run(steps))),
        shift ? Promise.all(runs.map((run) => settle(queryEarlier(steps, shift, run)))) : undefined,
      ]);
      return { span, steps, queries, results, earlier };
    },
    // The link of a notification can reach into the future.
    hasEnded(fixed) ? undefined : (refreshMs ?? refreshMsFor(step)),
  );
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
      span={value?.span ?? fixed ?? lastSeconds(rangeSeconds)}
      height={height}
      loading={loading}
      emptyText={loading ? 'Loading …' : problem ? undefined : 'No value in the time shown.'}
      queries={expressions}
    >
      {children}
      <QueryNotes polled={polled} warnings={warningsOf(value?.results, value?.earlier)} />
    </ChartCard>
  );
}

function describeSelection(results: readonly QueryResult[]): string {
  const loaded = results.reduce((sum, { series }) => sum + series.length, 0);
  const hasMore = results.some(({ truncated }) => truncated);
  return `highest ${SERIES_MAX} of ${hasMore ? 'the first ' : ''}${loaded} series`;
}
