/** Charts of the map's metric for any number of hosts: the spread over hosts, and the average by group. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { SERIES_MAX } from '../chart/chart-shape.ts';
import { rateWindow } from '../chart/promql-text.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { refreshMsFor, stepFor } from '../chart/query-steps.ts';
import type { FleetRoute } from '../route.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { isImported, type FleetHost } from './fleet-store.ts';
import { labelNames } from './group-hosts.ts';
import { UNSTATED_INTERVAL_MS } from './host-status.ts';
import { groupQuery, hostFilter, INSTANT_STEP_MAX_SECONDS, spreadQueries } from './overview-queries.ts';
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

/** The cost of a query grows with the hosts, so a larger fleet gets a shorter range and fewer refreshes. */
export const LARGE_HOSTS = 300;
const REFRESH_MS_PER_HOST = 30;
const REFRESH_MS_PER_IMPORTED_HOST = 60;
/** A usual scrape interval. Shorter steps would repeat values. */
const IMPORTED_STEP_SECONDS = 15;
const REFRESH_STEP_MS = 5_000;
/** A host may have reported less often in the past. */
const PAST_WINDOW_SECONDS = 300;

export function FleetOverview(props: FleetOverviewProps): JSX.Element {
  const { route, metric, thresholds, hosts, all, rangeSeconds } = props;
  const isAgentOnly = !all.some(isImported);
  const filter = useMemo(() => hostFilter(idsOf(hosts), idsOf(all), isAgentOnly), [hosts, all, isAgentOnly]);
  const covered = filter === undefined ? all : hosts;
  const { intervalSeconds, usualLabel } = useMemo(() => traitsOf(covered), [covered]);
  const isLarge = covered.length > LARGE_HOSTS;
  const step = stepFor(route.frozen ? route.frozen.end - route.frozen.start : rangeSeconds);
  const window = rateWindow(Math.max(step, route.frozen ? PAST_WINDOW_SECONDS : 0), intervalSeconds);
  const isInstant = step <= INSTANT_STEP_MAX_SECONDS;
  const scope = { metric, hosts: filter, window, isLarge, isAgentOnly, isInstant };
  const importedCount = covered.filter(isImported).length;
  const refreshMs =
    (covered.length - importedCount) * REFRESH_MS_PER_HOST + importedCount * REFRESH_MS_PER_IMPORTED_HOST;
  const label = route.groups[0] ?? usualLabel;
  const shared = {
    unit: metric.unit,
    full: metric.full,
    rangeSeconds,
    stepMin: importedCount * 2 > covered.length ? IMPORTED_STEP_SECONDS : 0,
    refreshMs: Math.max(refreshMsFor(step), Math.ceil(refreshMs / REFRESH_STEP_MS) * REFRESH_STEP_MS),
  };
  return (
    <section class="overview" aria-label="Overview">
      <h2 class="visually-hidden">Overview</h2>
      <QueryChart
        key={`spread ${metric.id}`}
        {...shared}
        id="overview"
        title={`${metric.title}, ${covered === all ? 'all' : covered.length} hosts`}
        queries={spreadQueries(scope, thresholds && isFalling(thresholds) ? 'min' : 'max')}
      />
      {label !== undefined && (
        <QueryChart
          key={`groups ${metric.id}`}
          {...shared}
          id="overview-groups"
          title={`Average by ${label}`}
          queries={[groupQuery(scope, label)]}
        />
      )}
    </section>
  );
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
