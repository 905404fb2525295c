/** Charts of the map's metric for any number of hosts: the spread over hosts, and the average by group. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import {
  overviewRequest,
  planOverview,
  summariseOverview,
  type OverviewLines,
  type OverviewPlan,
} from '@ringwatch/dashboards';
import { SERIES_MAX } from '../chart/chart-shape.ts';
import { queryRange, type QueryResult, type Steps } from '../chart/prometheus-api.ts';
import { ResultsChart } from '../chart/query-chart.tsx';
import type { RangeResults } from '../chart/query-lines.ts';
import { refreshMsFor } from '../chart/query-steps.ts';
import { useRangeResults } from '../chart/use-range-results.ts';
import type { FleetRoute } from '../route.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { isImported, type FleetHost } from './fleet-store.ts';
import { labelNames } from './group-hosts.ts';
import { UNSTATED_INTERVAL_MS } from './host-status.ts';
import { groupLabels, groupQuery, hostFilter, spreadQueries } from './overview-queries.ts';
import { isFalling, type Thresholds } from './thresholds.ts';

export interface FleetOverviewProps {
  readonly route: FleetRoute;
  readonly metric: FleetMetric;
  readonly thresholds: Thresholds | undefined;
  /** The hosts whose names and labels match the search. */
  readonly hosts: readonly FleetHost[];
  readonly all: readonly FleetHost[];
  readonly rangeSeconds: number;
}

/** The cost of a query grows with the hosts, so a larger fleet gets fewer refreshes. */
const REFRESH_MS_PER_HOST = 30;
const REFRESH_MS_PER_IMPORTED_HOST = 60;
const REFRESH_STEP_MS = 5_000;
const NO_LIMIT = 0;
/** The results of both charts, in the order of their queries. */
const LINES: readonly (keyof OverviewLines)[] = ['median', 'tail', 'worst', 'groups'];
const GROUPS_INDEX = LINES.indexOf('groups');

export function FleetOverview(props: FleetOverviewProps): JSX.Element {
  const { route, metric, thresholds, hosts, all, rangeSeconds } = props;
  const isAgentOnly = !all.some(isImported);
  const filter = useMemo(() => hostFilter(idsOf(hosts), idsOf(all), isAgentOnly), [hosts, all, isAgentOnly]);
  const covered = filter === undefined ? all : hosts;
  const { intervalSeconds, usualLabel } = useMemo(() => traitsOf(covered), [covered]);
  const importedCount = covered.filter(isImported).length;
  const label = route.groups[0] ?? usualLabel;
  const { frozen } = route;
  const plan = planOverview({
    measure: metric,
    worst: thresholds && isFalling(thresholds) ? 'min' : 'max',
    rangeSeconds: frozen ? frozen.end - frozen.start : rangeSeconds,
    isFixed: frozen !== undefined,
    hosts: filter,
    hostCount: covered.length,
    importedCount,
    isAgentOnly,
    intervalSeconds,
    by: label === undefined ? [] : groupLabels(label, isAgentOnly),
  });
  const spread = spreadQueries(metric, plan);
  const groups = label === undefined ? [] : [groupQuery(metric, plan, label)];
  const refreshMs =
    (covered.length - importedCount) * REFRESH_MS_PER_HOST + importedCount * REFRESH_MS_PER_IMPORTED_HOST;
  const polled = useRangeResults({
    key: JSON.stringify(plan),
    queries: [...spread, ...groups],
    run: (steps, signal) => loadLines(plan, steps, signal),
    fixed: frozen,
    rangeSeconds,
    step: plan.step,
    refreshMs: Math.max(refreshMsFor(plan.step), Math.ceil(refreshMs / REFRESH_STEP_MS) * REFRESH_STEP_MS),
  });
  const { value } = polled;
  const spreadResults = useMemo(() => value && sliceResults(value, 0, GROUPS_INDEX), [value]);
  const groupResults = useMemo(() => value && sliceResults(value, GROUPS_INDEX, LINES.length), [value]);
  const axis = { unit: metric.unit, full: metric.full };
  return (
    <section class="overview" aria-label="Overview">
      <h2 class="visually-hidden">Overview</h2>
      <ResultsChart
        {...axis}
        id="overview"
        title={`${metric.title}, ${covered === all ? 'all' : covered.length} hosts`}
        polled={{ ...polled, value: spreadResults }}
        expressions={spread.map(({ expr }) => expr)}
      />
      {label !== undefined && (
        <ResultsChart
          {...axis}
          id="overview-groups"
          title={`Average by ${label}`}
          polled={{ ...polled, value: groupResults }}
          expressions={groups.map(({ expr }) => expr)}
        />
      )}
    </section>
  );
}

/** Sends one query, and returns a result for each line that the plan has. */
function loadLines(plan: OverviewPlan, steps: Steps, signal: AbortSignal): Promise<QueryResult>[] {
  const request = overviewRequest(plan, steps);
  const loaded = queryRange(request.query, request, NO_LIMIT, signal).then((result) => ({
    result,
    lines: summariseOverview(plan, steps, result.series),
  }));
  const names = plan.by.length === 0 ? LINES.slice(0, GROUPS_INDEX) : LINES;
  return names.map((name) => loaded.then(({ result, lines }) => ({ ...result, series: lines[name] })));
}

function sliceResults(
  { steps, queries, results, earlier }: RangeResults,
  from: number,
  to: number,
): RangeResults {
  return {
    steps,
    queries: queries.slice(from, to),
    results: results.slice(from, to),
    earlier: earlier?.slice(from, to),
  };
}

function idsOf(hosts: readonly FleetHost[]): readonly string[] {
  return hosts.map(({ id }) => id);
}

/** Returns the longest reporting interval, and the first label that splits the hosts into a few groups. */
function traitsOf(hosts: readonly FleetHost[]): { intervalSeconds: number; usualLabel: string | undefined } {
  const reporting = hosts.filter((host) => !isImported(host));
  const longestMs = reporting.reduce(
    (most, host) => Math.max(most, host.intervalMs || UNSTATED_INTERVAL_MS),
    0,
  );
  const usualLabel = labelNames(hosts).find((name) => {
    const values = hosts.flatMap(({ labels }) => (Object.hasOwn(labels, name) ? [labels[name]] : []));
    const { size } = new Set(values);
    return size > 1 && size < SERIES_MAX && values.length * 2 >= hosts.length;
  });
  return { intervalSeconds: longestMs / 1_000, usualLabel };
}
