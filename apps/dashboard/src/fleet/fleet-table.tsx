/** The fleet as a table, for screen readers, sorting and copying. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { findMeasure } from '@ringwatch/host-measures';
import { AlertBadge } from '../alerts/alert-marks.tsx';
import { shareOfScale, type Ends } from '../format/axis.ts';
import { takeLeftHost, type FleetRoute } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { palette } from '../theme.ts';
import { FLEET_METRICS, type FleetMetric } from './fleet-metrics.ts';
import { groundOf, inkOn } from './fleet-painter.ts';
import { isDemo, valueOf, type FleetHost, type FleetStore } from './fleet-store.ts';
import { orderHosts } from './fleet-order.ts';
import { FLEET_ORDERS, type FleetOrder } from './fleet-orders.ts';
import { formatReading, type HostStatus } from './host-status.ts';
import { parseThresholds, SEVERITY_SIGNS, severityOf, type Thresholds } from './thresholds.ts';

const PAGE_ROWS = 100;

/** The colours of the store's metric, as on the map. */
interface Colouring {
  readonly store: FleetStore;
  readonly scale: Ends;
  readonly thresholds: Thresholds | undefined;
}

export interface FleetTableProps extends Colouring {
  readonly hosts: readonly FleetHost[];
  readonly route: FleetRoute;
  change(change: Partial<FleetRoute>, how?: 'replace'): void;
}

export function FleetTable({ hosts, route, change, ...colouring }: FleetTableProps): JSX.Element {
  const { store } = colouring;
  const { sort: order } = route;
  // The other measures follow the status, so that a narrow screen shows the status without scrolling.
  const columns = FLEET_METRICS.filter((metric) => metric !== store.metric);
  const orderOf = (metric: FleetMetric): FleetOrder => {
    const isSortedByValue = metric === store.metric && order === 'value';
    return isSortedByValue ? 'value' : (findMeasure(metric.id)?.id ?? 'value');
  };
  const body = useRef<HTMLTableSectionElement>(null);
  const isReversed = route.options?.['reverse']?.[0] === order;
  const direction = (FLEET_ORDERS[order] === 'ascending') === isReversed ? 'descending' : 'ascending';
  const sorted = orderHosts(hosts, order, (host) => store.statusOf(host, store.time.nowMs.value), isReversed);
  const sortBy = (of: FleetOrder): void => {
    change({ sort: of, options: { ...route.options, reverse: of === order && !isReversed ? [of] : [] } });
  };
  const pages = Math.max(1, Math.ceil(sorted.length / PAGE_ROWS));
  const shown = Math.min(route.tablePage, pages) - 1;
  useEffect(() => {
    const leftHost = takeLeftHost();
    const index = sorted.findIndex(({ id }) => id === leftHost);
    if (index < 0) return;
    change({ tablePage: Math.floor(index / PAGE_ROWS) + 1 }, 'replace');
    // Wait until the table page with the host's row has rendered.
    requestAnimationFrame(() => body.current?.rows[index % PAGE_ROWS]?.querySelector('a')?.focus());
  }, []);
  const header = (of: FleetOrder, title: string): JSX.Element => (
    <th key={title} scope="col" aria-sort={order === of ? direction : 'none'}>
      <button type="button" class="sort" onClick={() => sortBy(of)}>
        {title}
        <span aria-hidden="true">{order === of && (direction === 'ascending' ? ' ▲' : ' ▼')}</span>
      </button>
    </th>
  );
  return (
    <div class="card table-card fleet-table">
      <table>
        <caption class="visually-hidden">Hosts with their newest values</caption>
        <thead>
          <tr>
            {header('name', 'Host')}
            {header(orderOf(store.metric), store.metric.title)}
            {header('status', 'Status')}
            {header('age', 'Last report')}
            {columns.map((metric) => header(orderOf(metric), metric.title))}
            <th scope="col" class="wide-only">
              Labels
            </th>
          </tr>
        </thead>
        <tbody ref={body}>
          {sorted.slice(shown * PAGE_ROWS, (shown + 1) * PAGE_ROWS).map((host) => (
            <Row key={host.id} {...colouring} columns={columns} host={host} frozen={route.frozen} />
          ))}
        </tbody>
      </table>
      {pages > 1 && <Pager page={shown} pages={pages} turn={(next) => change({ tablePage: next + 1 })} />}
    </div>
  );
}

interface RowProps extends Pick<FleetRoute, 'frozen'>, Colouring {
  readonly columns: readonly FleetMetric[];
  readonly host: FleetHost;
}

function Row({ columns, host, frozen, ...colouring }: RowProps): JSX.Element {
  const { store } = colouring;
  const status = store.statusOf(host, store.time.nowMs.value);
  const labels = Object.entries(host.labels).filter(([name]) => name !== 'synthetic');
  const text = labels.map(([name, value]) => `${shownName(name)}=${shownName(value)}`).join(' ');
  const cell = (metric: FleetMetric): JSX.Element => (
    <ValueCell key={metric.id} {...colouring} metric={metric} status={status} value={valueOf(host, metric)} />
  );
  return (
    <tr>
      <th scope="row">
        <span class="host-cell">
          <HostLink hostId={host.id} frozen={frozen} />
          {isDemo(host.labels) && <span class="badge">demo</span>}
          {frozen === undefined && <AlertBadge hostId={host.id} />}
        </span>
      </th>
      {cell(store.metric)}
      <td class={`status-text status-${status}`}>{status}</td>
      <td class="number">{store.ageOf(host)}</td>
      {columns.map(cell)}
      <td class="muted wide-only clipped" title={text}>
        {text}
      </td>
    </tr>
  );
}

interface ValueCellProps extends Colouring {
  readonly metric: FleetMetric;
  readonly status: HostStatus;
  readonly value: number | undefined;
}

/** The selected metric has the map's colours. Other measures are coloured beyond their default thresholds. */
function ValueCell({ store, scale, thresholds, metric, status, value }: ValueCellProps): JSX.Element {
  const text = formatReading(value, metric.unit, status);
  if (value === undefined || status === 'offline' || status === 'unknown')
    return (
      <td class="number muted">
        <span class="reading">{text}</span>
      </td>
    );
  const isSelected = metric === store.metric;
  const limits = isSelected ? thresholds : parseThresholds('', metric);
  const severity = severityOf(value, typeof limits === 'string' ? undefined : limits);
  const look = { status, severity, ratio: shareOfScale(value, scale), demo: false };
  const style =
    isSelected || severity
      ? { background: groundOf(palette.value, look), color: inkOn(palette.value, look) }
      : {};
  return (
    <td class="number">
      <span class="reading" style={style} title={severity} data-sign={severity && SEVERITY_SIGNS[severity]}>
        {text}
      </span>
    </td>
  );
}

function Pager({
  page,
  pages,
  turn,
}: {
  page: number;
  pages: number;
  turn(page: number): void;
}): JSX.Element {
  return (
    <nav class="pager" aria-label="Pages of hosts">
      <button type="button" class="button" disabled={page === 0} onClick={() => turn(page - 1)}>
        Previous
      </button>
      <span class="muted">
        {page + 1} of {pages}
      </span>
      <button type="button" class="button" disabled={page === pages - 1} onClick={() => turn(page + 1)}>
        Next
      </button>
    </nav>
  );
}
