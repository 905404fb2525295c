/** The fleet page: an overview of all hosts. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { LARGE_HOSTS } from '@ringwatch/dashboards';
import { isCutOff } from '@ringwatch/live-client';
import { checkAlerts } from '../alerts/alert-state.ts';
import { scaleEnds, type Ends } from '../format/axis.ts';
import { PastNote } from '../host/past-note.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { live } from '../live/live-state.ts';
import { navigate, secondsOfRange, type FleetRoute, type Range } from '../route.ts';
import { lazyPart } from '../shell/lazy-view.tsx';
import { shownName } from '../shell/shown-name.ts';
import { Waiting } from '../shell/waiting.tsx';
import { CriticalHosts } from './critical-hosts.tsx';
import { compileFind } from './find-hosts.ts';
import { FleetCounts } from './fleet-counts.tsx';
import { FLEET_METRICS, fleetMetric, type FleetMetric } from './fleet-metrics.ts';
import { FleetMap } from './fleet-map.tsx';
import { isImported, valueOf, type FleetHost } from './fleet-store.ts';
import { FleetToolbar } from './fleet-toolbar.tsx';
import { HeatLegend } from './heat-legend.tsx';
import { NoHistory, PastBar } from './past-bar.tsx';
import { parseThresholds } from './thresholds.ts';
import { TREND_SECONDS, TrendCharts } from './trend-charts.tsx';
import { useFleet } from './use-fleet.ts';
import { useRetiredHosts } from './use-retired-hosts.ts';
import { onlyWithMetric, useShownHosts } from './use-shown-hosts.ts';
import { useViewFlag } from '../shell/use-view-option.ts';

const CheckAlerts = lazyPart(async () => (await import('../alerts/check-alerts.tsx')).CheckAlerts);
const FleetOverview = lazyPart(async () => (await import('./fleet-overview.tsx')).FleetOverview);
const FleetTable = lazyPart(async () => (await import('./fleet-table.tsx')).FleetTable);
const MeasureCharts = lazyPart(async () => (await import('./measure-charts.tsx')).MeasureCharts);
const SampleFleet = lazyPart(async () => (await import('../samples/sample-hosts.tsx')).SampleFleet);
const SampleHosts = lazyPart(async () => (await import('../samples/sample-hosts.tsx')).SampleHosts);

/** Up to this many hosts, the page also shows their charts. */
const FEW_HOSTS = 12;
/** Cards of a small fleet, in CSS pixels. */
const CARD = { width: 230, height: 96 };

export function FleetView({ route }: { route: FleetRoute }): JSX.Element {
  const metric = useMemo(() => fleetMetric(route.metric), [route.metric]);
  const { frozen } = route;
  const search = useMemo(() => compileFind(route.find, metric), [route.find, metric]);
  const columns = FLEET_METRICS.filter(({ id }) => route.view === 'table' || id === route.sort);
  const { store, version, past, imported } = useFleet(metric, [...search.metrics, ...columns], frozen?.end);
  const retired = useRetiredHosts(store, frozen?.end);
  const [showsRetired, setShowsRetired] = useViewFlag('retired');
  const hidden = showsRetired ? undefined : retired;
  const { root, named, statuses, lacking } = useShownHosts(store, route, search, hidden);
  const given = useMemo(() => parseThresholds(route.thresholds, store.metric), [route.thresholds, store]);
  const thresholds = typeof given === 'string' ? undefined : given;
  const { hosts } = root;
  const all = store.hosts();
  const hasNoReports = live.state.value.phase === 'empty';
  if (all.length === 0 && frozen === undefined && !(hasNoReports && imported.problem)) {
    return hasNoReports && imported.value?.machines.size === 0 ? (
      <SampleFleet route={route} />
    ) : (
      <Waiting what="the fleet" />
    );
  }
  const scale = scaleOf(store.metric, hosts);
  const change = (part: Partial<FleetRoute>, how?: 'replace'): void => {
    navigate({ ...route, tablePage: 1, ...part }, how);
  };
  const few = hosts.length <= FEW_HOSTS;
  const range = route.range ?? defaultRange(named.length);
  const rangeSeconds = secondsOfRange(range);
  // Live reports cover only the default range.
  const isTrend = frozen ? frozen.end - frozen.start <= TREND_SECONDS : rangeSeconds === TREND_SECONDS;
  const needsQueries = !isTrend || route.compare !== undefined || hosts.some(isImported);
  const HostCharts = needsQueries ? MeasureCharts : TrendCharts;
  const isStrip = few && route.view === 'map' && hosts.length > 0;
  return (
    <main
      class={few || route.view === 'table' ? 'page' : 'page filling'}
      aria-busy={past.state === 'loading' || imported.loading}
    >
      <div class="page-head range-head">
        <div class="page-head fleet-title">
          <h1>Fleet</h1>
          <FleetCounts
            statuses={statuses}
            total={all.length - (hidden?.size ?? 0)}
            chosen={route.status}
            choose={(status) => change({ status })}
          />
          <MissingMetricToggle route={route} metric={store.metric} lacking={lacking} change={change} />
          {retired.size > 0 && (
            <button type="button" class="quiet lacking" onClick={() => setShowsRetired(!showsRetired)}>
              {showsRetired ? 'Hide' : 'Show'} {retired.size} retired
            </button>
          )}
          {route.view === 'map' && <HeatLegend metric={store.metric} scale={scale} thresholds={thresholds} />}
        </div>
        <RangeControls range={range} />
      </div>
      <FleetToolbar route={route} metric={metric} hosts={all} change={change} />
      <RefusedTime />
      {given === 'invalid' && <InvalidThresholds />}
      {search.hint !== undefined && (
        <p class="note note-warn" role="status">
          {search.hint}
        </p>
      )}
      {frozen && <PastBar frozen={frozen} />}
      {!frozen && checkAlerts.value.length > 0 && <CheckAlerts alerts={checkAlerts.value} />}
      <PastNote past={past} />
      {!isCutOff(live.state.value) && (
        <QueryNotes polled={imported} warnings={imported.value?.warnings ?? []} />
      )}
      {route.view === 'map' && !few && <CriticalHosts {...{ store, hosts, thresholds, frozen }} />}
      {frozen && all.length === 0 && <NoHistory past={past} />}
      {all.length > (hidden?.size ?? 0) && hosts.length === 0 && !imported.loading && !search.hint && (
        <NoneFound route={route} metric={store.metric} absent={findAbsent(search.metrics, all)} />
      )}
      {route.view === 'map' && hosts.length > 0 && (
        <div class={few || route.groups.length > 1 ? 'fleet-body' : 'fleet-body beside'}>
          <FleetMap
            {...{ store, root, scale, thresholds, version, frozen }}
            stripHeight={few ? stripHeight(hosts.length) : undefined}
          />
          {isStrip && <SampleHosts route={route} />}
          {few && <HostCharts hostIds={hosts.map(({ id }) => id).sort()} rangeSeconds={rangeSeconds} />}
          {named.length > 1 && (
            <FleetOverview
              key={store.metric.id}
              {...{ route, thresholds, all, rangeSeconds }}
              metric={store.metric}
              hosts={named}
            />
          )}
        </div>
      )}
      {route.view === 'table' && hosts.length > 0 && (
        <FleetTable {...{ store, hosts, route, change, scale, thresholds }} />
      )}
      {!isStrip && <SampleHosts route={route} />}
    </main>
  );
}

/** A small fleet has live charts, and the cost of a large fleet's queries grows with their range. */
function defaultRange(hosts: number): Range {
  return hosts <= FEW_HOSTS || hosts > LARGE_HOSTS ? '5m' : '15m';
}

interface LackingProps {
  readonly route: FleetRoute;
  readonly metric: FleetMetric;
  readonly lacking: number;
  change(part: Partial<FleetRoute>): void;
}

/** Toggles whether hosts without the metric are shown. Hidden if there are no such hosts. */
function MissingMetricToggle({ route, metric, lacking, change }: LackingProps): JSX.Element | null {
  const only = onlyWithMetric(route, metric);
  if (only && lacking === 0 && route.hosts === undefined) return null;
  if (!only && route.hosts === undefined) return null;
  return (
    <button type="button" class="quiet lacking" onClick={() => change({ hosts: only ? 'all' : 'with' })}>
      {only ? `Show ${lacking} more without ${metric.title}` : `Only hosts with ${metric.title}`}
    </button>
  );
}

function InvalidThresholds(): JSX.Element {
  return (
    <p class="note note-warn" role="status">
      The thresholds are invalid. Enter a warning and a critical value, such as “75, 90”, or “off”.
    </p>
  );
}

/** Returns a compared metric that no host has, which may be a misspelt measure. */
function findAbsent(metrics: readonly FleetMetric[], hosts: readonly FleetHost[]): FleetMetric | undefined {
  const custom = metrics.filter((metric) => !FLEET_METRICS.includes(metric));
  return custom.find((metric) => hosts.every((host) => valueOf(host, metric) === undefined));
}

interface NoneFoundProps {
  readonly route: FleetRoute;
  readonly metric: FleetMetric;
  readonly absent: FleetMetric | undefined;
}

function NoneFound({ route, metric, absent }: NoneFoundProps): JSX.Element {
  const { find, status } = route;
  const conditions = [
    status !== undefined && `is ${status}`,
    find !== '' && `matches “${shownName(find.trim())}”`,
    onlyWithMetric(route, metric) && `has ${metric.title}`,
  ].filter((part) => part !== false);
  return (
    <p class="muted none-found" role="status">
      No host {conditions.join(' and ')}.
      {absent &&
        ` No host has ${absent.title}. The measures are ${FLEET_METRICS.map(({ id }) => id).join(', ')}.`}
    </p>
  );
}

/** Returns the value range of the colour scale. */
function scaleOf({ full, unit }: FleetMetric, hosts: readonly FleetHost[]): Ends {
  if (full !== undefined) return { low: 0, high: full };
  let least = Infinity;
  let most = -Infinity;
  for (const { value } of hosts) {
    if (value === undefined) continue;
    least = Math.min(least, value);
    most = Math.max(most, value);
  }
  return most < least ? scaleEnds(0, 0, unit) : scaleEnds(least, most, unit);
}

/** Returns the height of the rows of cards for a small fleet. */
function stripHeight(hosts: number): number {
  const columns = Math.max(2, Math.floor(innerWidth / CARD.width));
  return Math.ceil(hosts / columns) * CARD.height;
}
