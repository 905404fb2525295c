/** The page that ranks hosts, and shows since when each has had its value. */
import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { historyStep, hostFilters, LARGE_HOSTS, stepFor } from '@ringwatch/dashboards';
import { PausedBar } from '../chart/paused-bar.tsx';
import { Progress } from '../chart/progress.tsx';
import type { Labels } from '../chart/prometheus-api.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { refreshMsFor, shownSpan } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { QueryError } from '../explore/query-error.tsx';
import { formatTime } from '../format/instant.ts';
import { countHosts, knownHosts } from '../live/rest.ts';
import { hasEnded, untilPresent } from '../live/server-clock.ts';
import { secondsOfRange, type TimeSpan, type TopRoute } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { loadHistories } from './histories.ts';
import { loadRanking, type Ranking } from './ranking.ts';
import { TopControls } from './top-controls.tsx';
import { topQueryOf } from './top-query.ts';
import { TopTable } from './top-table.tsx';

/** The chart has at most as many lines as are drawn solid. */
const CHART_HOSTS_MAX = 8;
const CHART_HEIGHT = 240;
const OVER_LIMIT = 422;

export function TopView({ route }: { readonly route: TopRoute }): JSX.Element {
  const [isOverLimit, setOverLimit] = useState(false);
  const hostCount = usePolled('hosts', countHosts, undefined);
  const isLarge = isOverLimit || (hostCount.value ?? 0) > LARGE_HOSTS;
  const { frozen, range, k, source } = route;
  const span = (): TimeSpan => shownSpan(route);
  const query = topQueryOf(route, historyStep(span()), isLarge);
  const key = JSON.stringify([query?.parameters, k, frozen ?? range, hostCount.loading]);
  const refreshMs = hasEnded(frozen) ? undefined : refreshMsFor(stepFor(secondsOfRange(range)));
  const polled = usePolled(
    key,
    async (signal) => (query && !hostCount.loading ? loadRanking(query, k, span(), signal) : undefined),
    refreshMs,
  );
  const { value, problem, atMs } = polled;
  const loading = polled.loading || hostCount.loading;
  // The histories have their own poll, so that they delay neither the table nor the chart.
  const hostIds = loading ? [] : (value?.hosts ?? []).map(({ hostId }) => hostId).sort();
  const histories = usePolled(
    JSON.stringify([key, hostIds]),
    async (signal) => query && loadHistories(query, hostIds, untilPresent(span()), signal),
    refreshMs,
  );
  const { value: offlineHosts = [] } = usePolled(
    `offline ${refreshMs}`,
    async (signal) => (hasEnded(frozen) ? [] : knownHosts(signal, { kind: 'machine', status: 'offline' })),
    refreshMs,
  );
  const offline = new Set(offlineHosts.map(({ hostId }) => hostId));
  const isBusy = loading || histories.loading;
  useLayoutEffect(() => {
    if (problem?.status === OVER_LIMIT) setOverLimit(true);
  }, [problem]);
  const warnings = [...(value?.warnings ?? []), ...(histories.value?.warnings ?? [])];
  return (
    <main class="page" aria-busy={loading}>
      <div class="page-head range-head">
        <div class="host-title">
          <h1>Top hosts</h1>
          {value && (
            <span class="muted">
              {value.hosts.length} of {value.total}
              {!frozen && `, updated ${formatTime(atMs / 1_000)}`}
            </span>
          )}
          {isBusy && <Progress />}
        </div>
        <RangeControls range={range} />
      </div>
      <RefusedTime />
      <TopControls route={route} reducer={query?.function ?? route.function ?? 'avg'} />
      {problem?.status === 400 && !value ? (
        <QueryError expression={source.text} error={problem.detail} />
      ) : (
        <QueryNotes polled={polled} warnings={warnings} />
      )}
      {query === undefined && <p class="muted">Choose or enter the quantity to rank the hosts by.</p>}
      {query && loading && !value && <p class="muted">Ranking the hosts …</p>}
      {value?.hosts.length === 0 && <p class="muted">No host has a value in this range.</p>}
      {value && value.hosts.length > 0 && (
        <>
          <TopTable
            ranking={value}
            histories={histories.value}
            offline={offline}
            isLoading={isBusy}
            link={{ frozen, range }}
          />
          <h2 class="visually-hidden">Chart</h2>
          <TopChart ranking={value} rangeSeconds={secondsOfRange(range)} />
        </>
      )}
      <PausedBar counts={false} />
    </main>
  );
}

interface TopChartProps {
  readonly ranking: Ranking;
  readonly rangeSeconds: number;
}

/** The histories of the first hosts. Dragging over the chart ranks the hosts for the selected range. */
function TopChart({ ranking: { query, hosts }, rangeSeconds }: TopChartProps): JSX.Element {
  // The order by id keeps the query, and the colours, when only the ranks change.
  const hostIds = hosts
    .slice(0, CHART_HOSTS_MAX)
    .map(({ hostId }) => hostId)
    .sort();
  const legend = (labels: Labels): string => shownName(labels['instance'] ?? '');
  return (
    <QueryChart
      id="top"
      title={query.title}
      note={hostIds.length < hosts.length ? `first ${hostIds.length} hosts` : undefined}
      unit={query.unit}
      height={CHART_HEIGHT}
      rangeSeconds={rangeSeconds}
      queries={hostFilters(hostIds).map((filter) => ({ expr: query.history(filter), legend }))}
    />
  );
}
