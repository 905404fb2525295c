/**
 * The URL holds the entire view state: `/?metric=memory&group=rack&sort=value`, `/hosts/web-1?range=15m`,
 * `/cluster`, or `/?from=1764398000&to=1764398300` for history. Views can therefore be shared and reloaded,
 * and the Back button undoes each change.
 */
import { signal } from '@preact/signals';
import { ADD_SUBJECTS, type AddSubject } from './add/add-subjects.ts';
import { followAlertmanagerPath } from './alerts/alertmanager-paths.ts';
import { addChartViews, addFrozen, chartsOf, type ChartsRoute, type TimeSpan } from './chart/chart-params.ts';
import type { Range } from './chart/ranges.ts';
import {
  configurationQueryOf,
  parseConfigurationParams,
  type ConfigurationParams,
} from './configuration/configuration-params.ts';
import { addVariableParams, parseVariableParams, type VariableParams } from './dashboards/variable-params.ts';
import { addExploreParams, parseExploreParams, type ExploreParams } from './explore/explore-params.ts';
import { FLEET_ORDERS, type FleetOrder } from './fleet/fleet-orders.ts';
import { HOST_STATUSES, type HostStatus } from './fleet/host-status.ts';
import { addHostParams, parseHostParams, type HostParams } from './host/host-params.ts';
import { withBase, withoutBase } from './live/base-path.ts';
import { formatViewOptions, parseViewOptions } from './shell/view-options.ts';
import { addTopParams, parseTopParams, type TopParams } from './top/top-params.ts';
import { mayDiscardInput } from './shell/unsaved-input.ts';

export type { TimeSpan } from './chart/chart-params.ts';
export { rangeOfSeconds, secondsOfRange, type Range } from './chart/ranges.ts';

export type Route =
  | FleetRoute
  | HostRoute
  | ClusterRoute
  | CardinalityRoute
  | LoadRoute
  | TargetsRoute
  | AddRoute
  | TopRoute
  | ChangesRoute
  | ExploreRoute
  | DashboardsRoute
  | AlertsRoute
  | SystemRoute
  | ConfigurationRoute;

export interface FleetRoute extends ChartsRoute {
  readonly page: 'fleet';
  /** The range of the charts. Undefined chooses it by the size of the fleet. */
  readonly range: Range | undefined;
  readonly metric: string;
  readonly view: 'map' | 'table';
  readonly find: string;
  /** The text of the warning and critical thresholds, such as `75, 90`. Empty uses the metric's default. */
  readonly thresholds: string;
  /** Only hosts of this status; undefined for all. */
  readonly status: HostStatus | undefined;
  /** Labels that hosts are grouped by, at most two. */
  readonly groups: readonly string[];
  readonly sort: FleetOrder;
  /** Shows all hosts, or only hosts with the metric. Undefined uses the metric's default. */
  readonly hosts: 'all' | 'with' | undefined;
  /** The table's page number, starting at 1. */
  readonly tablePage: number;
}

export interface HostRoute extends ChartsRoute, HostParams {
  readonly page: 'host';
  readonly hostId: string;
  readonly range: Range;
}

/** The brokers page, which has no options or charts. */
export interface ClusterRoute extends ChartsRoute {
  readonly page: 'cluster';
}

export interface LoadRoute extends ChartsRoute {
  readonly page: 'load';
}

export interface CardinalityRoute extends ChartsRoute {
  readonly page: 'cardinality';
}

export interface TargetsRoute extends ChartsRoute {
  readonly page: 'targets';
  readonly find: string;
}

export interface AddRoute extends ChartsRoute {
  readonly page: 'add';
  readonly what: AddSubject;
}

export interface TopRoute extends ChartsRoute, TopParams {
  readonly page: 'top';
  readonly range: Range;
}

export interface ChangesRoute extends ChartsRoute {
  readonly page: 'changes';
  readonly range: Range;
  /** Empty for all hosts. */
  readonly host: string;
  /** PromQL selectors or expressions. Empty for all series of the host. */
  readonly matches: readonly string[];
  /** Ranks the other metrics of the targets that have a matching series. */
  readonly ranksTargets?: true | undefined;
}

export interface ExploreRoute extends ChartsRoute, ExploreParams {
  readonly page: 'explore';
  readonly range: Range;
}

export interface DashboardsRoute extends ChartsRoute {
  readonly page: 'dashboards';
  /** The key of the open dashboard. Undefined shows the list. */
  readonly key: string | undefined;
  /** Without a key, shows the generated dashboard of this job. */
  readonly job?: string | undefined;
  /** `UID/SLUG` of a Grafana URL, until the view has found its key. */
  readonly grafanaPath?: string | undefined;
  /** Undefined uses the dashboard's own range. */
  readonly range: Range | undefined;
  readonly variables: VariableParams;
  /** The ids of the rows that the viewer has opened or collapsed, against the dashboard's setting. */
  readonly toggledRows: readonly string[];
}

export interface AlertsRoute extends ChartsRoute {
  readonly page: 'alerts';
  /** Shows the past alerts and the deliveries instead of the current alerts. */
  readonly isHistory?: true | undefined;
  readonly range: Range;
  readonly find: string;
  /** Only the alerts of this host; undefined for all. */
  readonly host: string | undefined;
}

export interface SystemRoute extends ChartsRoute {
  readonly page: 'system';
  readonly range: Range;
}

export interface ConfigurationRoute extends ChartsRoute, ConfigurationParams {
  readonly page: 'configuration';
}

/** The route of the brokers' page. */
export const CLUSTER: ClusterRoute = {
  page: 'cluster',
  frozen: undefined,
  refusedTime: undefined,
  tables: [],
};
export const LOAD: LoadRoute = { ...CLUSTER, page: 'load' };
export const CARDINALITY: CardinalityRoute = { ...CLUSTER, page: 'cardinality' };
export const TARGETS: TargetsRoute = { ...CLUSTER, page: 'targets', find: '' };
export const ADD: AddRoute = { ...CLUSTER, page: 'add', what: 'machine' };
const ADD_PATH = '/add';
const CLUSTER_PATH = '/cluster';
const LOAD_PATH = '/load';
const CARDINALITY_PATH = '/cardinality';
const TARGETS_PATH = '/targets';
const TOP_PATH = '/top';
const CHANGES_PATH = '/changes';
const EXPLORE_PATH = '/explore';
const DASHBOARDS_PATH = '/dashboards';
const GRAFANA_PREFIX = '/d/';
const ALERTS_PATH = '/alerts';
const ALERT_HISTORY_PATH = '/alerts/history';
const SYSTEM_PATH = '/system';
const CONFIGURATION_PATH = '/configuration';
const DEFAULT_RANGE: Range = '5m';
/** The default range of Top and Explore. */
const QUERY_RANGE: Range = '1h';
/** The default range of Alerts and System. The retained log covers it while the store is unreachable. */
const STATUS_RANGE: Range = '15m';
const CHANGES_RANGE: Range = '15m';
const HISTORY_RANGE: Range = '24h';
const DEFAULT_METRIC = 'cpu';
const DEFAULT_ORDER: FleetOrder = 'name';
/** Host ids that change in a path even when escaped: browsers resolve dots, and proxies decode slashes. */
const UNSAFE_IN_PATH = /^\.{1,2}$|[/\\]/;
const GROUPS_MAX = 2;

/** Parses a URL into a route. Unknown paths lead to the fleet. */
export function parseRoute(path: string, search: string): Route {
  const view = parseView(path, search);
  const options = parseViewOptions(new URLSearchParams(search));
  return options === undefined ? view : { ...view, options };
}

function parseView(path: string, search: string): Route {
  if (path === CLUSTER_PATH) return CLUSTER;
  if (path === LOAD_PATH) return LOAD;
  if (path === CARDINALITY_PATH) return CARDINALITY;
  const query = new URLSearchParams(search);
  if (path === TARGETS_PATH) return { ...TARGETS, find: query.get('find') ?? '' };
  if (path === ADD_PATH) return { ...ADD, what: keyOf(ADD_SUBJECTS, query.get('what')) ?? ADD.what };
  if (path === CONFIGURATION_PATH)
    return { ...CLUSTER, page: 'configuration', ...parseConfigurationParams(query) };
  if (path === TOP_PATH || path === EXPLORE_PATH) {
    const charts = chartsOf(query, QUERY_RANGE);
    if (path === TOP_PATH) return { page: 'top', ...parseTopParams(query), ...charts };
    return { page: 'explore', ...parseExploreParams(query), ...charts };
  }
  if (path === CHANGES_PATH) {
    const charts = chartsOf(query, CHANGES_RANGE);
    const ranksTargets = query.get('rank') === 'targets' || undefined;
    return {
      page: 'changes',
      host: query.get('host') ?? '',
      matches: query.getAll('match'),
      ranksTargets,
      ...charts,
    };
  }
  if (path === ALERT_HISTORY_PATH) {
    const alerts = parseRoute(ALERTS_PATH, search) as AlertsRoute;
    return { ...alerts, ...chartsOf(query, HISTORY_RANGE), isHistory: true };
  }
  if (path === ALERTS_PATH || path === SYSTEM_PATH) {
    const charts = chartsOf(query, STATUS_RANGE);
    if (path === SYSTEM_PATH) return { page: 'system', ...charts };
    return { page: 'alerts', find: query.get('find') ?? '', host: query.get('host') ?? undefined, ...charts };
  }
  if (path.startsWith(GRAFANA_PREFIX)) {
    const list = parseRoute(DASHBOARDS_PATH, search) as DashboardsRoute;
    return { ...list, grafanaPath: path.slice(GRAFANA_PREFIX.length) };
  }
  if (path === DASHBOARDS_PATH || path.startsWith(`${DASHBOARDS_PATH}/`)) {
    return {
      page: 'dashboards',
      key: decodeName(path.slice(DASHBOARDS_PATH.length + 1)),
      job: (path === DASHBOARDS_PATH && query.get('job')) || undefined,
      variables: parseVariableParams(query),
      toggledRows: query.getAll('row'),
      ...chartsOf(query, undefined),
    };
  }
  const hostId = hostIdOf(path, query);
  if (hostId !== undefined) {
    return {
      page: 'host',
      hostId,
      ...chartsOf(query, DEFAULT_RANGE),
      ...parseHostParams(query),
    };
  }
  const page = Number(query.get('page'));
  const hosts = query.get('hosts');
  return {
    page: 'fleet',
    metric: query.get('metric') || DEFAULT_METRIC,
    view: query.get('view') === 'table' ? 'table' : 'map',
    find: query.get('find') ?? '',
    thresholds: query.get('thresholds') ?? '',
    status: HOST_STATUSES.find((status) => status === query.get('status')),
    groups: query.getAll('group').filter(Boolean).slice(0, GROUPS_MAX),
    sort: keyOf(FLEET_ORDERS, query.get('sort')) ?? DEFAULT_ORDER,
    hosts: hosts === 'all' || hosts === 'with' ? hosts : undefined,
    tablePage: Number.isSafeInteger(page) && page > 1 ? page : 1,
    ...chartsOf(query, undefined),
  };
}

/** Formats a route as a URL for a link, including a reverse proxy's path prefix. Defaults are omitted. */
export function formatRoute(route: Route): string {
  const path = pathOf(route);
  const options = formatViewOptions(route.options);
  if (options === '') return withBase(path);
  return withBase(`${path}${path.includes('?') ? '&' : '?'}${options}`);
}

function pathOf(route: Route): string {
  if (route.page === 'cluster') return CLUSTER_PATH;
  if (route.page === 'load') return LOAD_PATH;
  if (route.page === 'cardinality') return CARDINALITY_PATH;
  if (route.page === 'add') return route.what === ADD.what ? ADD_PATH : `${ADD_PATH}?what=${route.what}`;
  if (route.page === 'targets')
    return withQuery(TARGETS_PATH, new URLSearchParams(route.find ? { find: route.find } : {}));
  if (route.page === 'configuration') return withQuery(CONFIGURATION_PATH, configurationQueryOf(route));
  const query = new URLSearchParams();
  if (route.page === 'top' || route.page === 'explore') {
    if (route.page === 'top') addTopParams(query, route);
    else addExploreParams(query, route);
    if (route.range !== QUERY_RANGE) query.set('range', route.range);
    addFrozen(query, route.frozen);
    addChartViews(query, route);
    return withQuery(route.page === 'top' ? TOP_PATH : EXPLORE_PATH, query);
  }
  if (route.page === 'alerts' || route.page === 'system') return statusPathOf(route);
  if (route.page === 'changes') return changesPathOf(route);
  if (route.page === 'dashboards') return dashboardsPathOf(route);
  if (route.page === 'host') {
    if (route.range !== DEFAULT_RANGE) query.set('range', route.range);
    addFrozen(query, route.frozen);
    addHostParams(query, route);
    addChartViews(query, route);
    if (!UNSAFE_IN_PATH.test(route.hostId))
      return withQuery(`/hosts/${encodeURIComponent(route.hostId)}`, query);
    query.set('id', route.hostId);
    return withQuery('/hosts/', query);
  }
  if (route.metric !== DEFAULT_METRIC) query.set('metric', route.metric);
  if (route.view !== 'map') query.set('view', route.view);
  if (route.find !== '') query.set('find', route.find);
  if (route.thresholds !== '') query.set('thresholds', route.thresholds);
  if (route.status !== undefined) query.set('status', route.status);
  for (const group of route.groups) query.append('group', group);
  if (route.sort !== DEFAULT_ORDER) query.set('sort', route.sort);
  if (route.hosts !== undefined) query.set('hosts', route.hosts);
  if (route.tablePage !== 1) query.set('page', String(route.tablePage));
  if (route.range !== undefined) query.set('range', route.range);
  addFrozen(query, route.frozen);
  addChartViews(query, route);
  return withQuery('/', query);
}

function statusPathOf(route: AlertsRoute | SystemRoute): string {
  const query = new URLSearchParams();
  if (route.page === 'alerts' && route.find !== '') query.set('find', route.find);
  if (route.page === 'alerts' && route.host !== undefined) query.set('host', route.host);
  const isHistory = route.page === 'alerts' && route.isHistory === true;
  if (route.range !== (isHistory ? HISTORY_RANGE : STATUS_RANGE)) query.set('range', route.range);
  addFrozen(query, route.frozen);
  addChartViews(query, route);
  if (isHistory) return withQuery(ALERT_HISTORY_PATH, query);
  return withQuery(route.page === 'alerts' ? ALERTS_PATH : SYSTEM_PATH, query);
}

function changesPathOf(route: ChangesRoute): string {
  const query = new URLSearchParams();
  if (route.host !== '') query.set('host', route.host);
  for (const match of route.matches) query.append('match', match);
  if (route.ranksTargets) query.set('rank', 'targets');
  if (route.range !== CHANGES_RANGE) query.set('range', route.range);
  addFrozen(query, route.frozen);
  addChartViews(query, route);
  return withQuery(CHANGES_PATH, query);
}

function dashboardsPathOf(route: DashboardsRoute): string {
  const query = new URLSearchParams();
  if (route.key === undefined && route.job !== undefined) query.set('job', route.job);
  if (route.range !== undefined) query.set('range', route.range);
  addVariableParams(query, route.variables);
  for (const id of route.toggledRows) query.append('row', id);
  addFrozen(query, route.frozen);
  addChartViews(query, route);
  if (route.grafanaPath) return withQuery(GRAFANA_PREFIX + route.grafanaPath, query);
  if (route.key === undefined) return withQuery(DASHBOARDS_PATH, query);
  return withQuery(`${DASHBOARDS_PATH}/${encodeURIComponent(route.key)}`, query);
}

/** The default route of the fleet page. */
export const FLEET = parseRoute('/', '') as FleetRoute;

/** The default route of the Top page. */
export const TOP = parseRoute(TOP_PATH, '') as TopRoute;

/** The route of "What changed?" without a host or a selector. */
export const CHANGES = parseRoute(CHANGES_PATH, '') as ChangesRoute;

/** The route of the Explore page without a query. */
export const EXPLORE = parseRoute(EXPLORE_PATH, '') as ExploreRoute;

/** The route of the list of saved dashboards. */
export const DASHBOARDS = parseRoute(DASHBOARDS_PATH, '') as DashboardsRoute;

/** The route of the Alerts view without a filter. */
export const ALERTS = parseRoute(ALERTS_PATH, '') as AlertsRoute;

/** The route of the history of alerts without a filter. */
export const ALERT_HISTORY = parseRoute(ALERT_HISTORY_PATH, '') as AlertsRoute;

/** The default route of the System view. */
export const SYSTEM = parseRoute(SYSTEM_PATH, '') as SystemRoute;

/** The default route of the Configuration view. */
export const CONFIGURATION = parseRoute(CONFIGURATION_PATH, '');

/** The route of a host's page, whose charts show a span or follow the newest data. */
export function hostRoute(hostId: string, frozen?: TimeSpan): HostRoute {
  return {
    page: 'host',
    hostId,
    range: DEFAULT_RANGE,
    frozen,
    refusedTime: undefined,
    details: false,
    tables: [],
  };
}

/** The current route. Only {@link navigate} and browser history navigation change it. */
export const route = signal<Route>(FLEET);

/** Reads the URL and follows the browser's Back and Forward. Call it once at startup. */
export function followAddress(): void {
  addEventListener('popstate', () => {
    if (mayDiscardInput()) readAddress();
    else history.pushState(null, '', formatRoute(route.value));
  });
  readAddress();
}

/** Shows the view of the browser's URL. */
export function readAddress(): void {
  if (followAlertmanagerPath(location.hash)) navigate(ALERTS, 'replace');
  else arrive(parseRoute(withoutBase(location.pathname), location.search));
}

/**
 * Navigates to `next` and adds a history entry. Use `replace` to continue the previous entry instead, such as
 * for each further letter of a search.
 */
export function navigate(next: Route, how: 'push' | 'replace' = 'push'): void {
  const address = formatRoute(next);
  const same = address === `${location.pathname}${location.search}`;
  if (how === 'push' && !same) history.pushState(null, '', address);
  else history.replaceState(null, '', address);
  if (next.page !== route.value.page) scrollTo(0, 0);
  arrive({ ...next, refusedTime: undefined }); // The URL no longer has the invalid range.
}

let leftHostId: string | undefined;

function arrive(next: Route): void {
  const { value: left } = route;
  if (left.page !== next.page) leftHostId = left.page === 'host' ? left.hostId : undefined;
  route.value = next;
}

/**
 * Returns the host whose page the user just left, so that the fleet can restore the focus. Returns it once.
 */
export function takeLeftHost(): string | undefined {
  const hostId = leftHostId;
  leftHostId = undefined;
  return hostId;
}

function hostIdOf(path: string, query: URLSearchParams): string | undefined {
  if (!path.startsWith('/hosts/')) return undefined;
  if (path === '/hosts/') return query.get('id') ?? undefined;
  return decodeName(path.slice('/hosts/'.length));
}

/** Returns undefined for an empty path segment or a malformed escape. */
function decodeName(segment: string): string | undefined {
  try {
    return decodeURIComponent(segment) || undefined;
  } catch {
    return undefined;
  }
}

function keyOf<K extends string>(record: Readonly<Record<K, unknown>>, key: string | null): K | undefined {
  return key !== null && Object.hasOwn(record, key) ? (key as K) : undefined;
}

function withQuery(path: string, query: URLSearchParams): string {
  const text = query.toString();
  return text === '' ? path : `${path}?${text}`;
}
