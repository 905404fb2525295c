/** The fleet as a table, for screen readers, sorting and copying. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { AlertBadge } from '../alerts/alert-marks.tsx';
import { formatValue } from '../format/units.ts';
import { takeLeftHost, type FleetRoute } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { isDemo, type FleetHost, type FleetStore } from './fleet-store.ts';
import { orderHosts } from './fleet-order.ts';
import { FLEET_ORDERS, type FleetOrder } from './fleet-orders.ts';

const PAGE_ROWS = 100;

export interface FleetTableProps {
  readonly store: FleetStore;
  readonly hosts: readonly FleetHost[];
  readonly route: FleetRoute;
  change(change: Partial<FleetRoute>, how?: 'replace'): void;
}

export function FleetTable({ store, hosts, route, change }: FleetTableProps): JSX.Element {
  const { sort: order } = route;
  const body = useRef<HTMLTableSectionElement>(null);
  const sorted = orderHosts(hosts, order, (host) => store.statusOf(host, store.time.nowMs.value));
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
    <th scope="col" aria-sort={order === of ? FLEET_ORDERS[of] : 'none'}>
      <button type="button" class="sort" onClick={() => change({ sort: of })}>
        {title}
        <span aria-hidden="true">{order === of && (FLEET_ORDERS[of] === 'ascending' ? ' ▲' : ' ▼')}</span>
      </button>
    </th>
  );
  return (
    <div class="card table-card">
      <table>
        <caption class="visually-hidden">Hosts with their newest values</caption>
        <thead>
          <tr>
            {header('name', 'Host')}
            {header('value', store.metric.title)}
            {header('status', 'Status')}
            {header('age', 'Last report')}
            <th scope="col" class="wide-only">
              Labels
            </th>
          </tr>
        </thead>
        <tbody ref={body}>
          {sorted.slice(shown * PAGE_ROWS, (shown + 1) * PAGE_ROWS).map((host) => (
            <Row key={host.id} store={store} host={host} frozen={route.frozen} />
          ))}
        </tbody>
      </table>
      {pages > 1 && <Pager page={shown} pages={pages} turn={(next) => change({ tablePage: next + 1 })} />}
    </div>
  );
}

interface RowProps extends Pick<FleetRoute, 'frozen'> {
  readonly store: FleetStore;
  readonly host: FleetHost;
}

function Row({ store, host, frozen }: RowProps): JSX.Element {
  const status = store.statusOf(host, store.time.nowMs.value);
  const labels = Object.entries(host.labels).filter(([name]) => name !== 'synthetic');
  const text = labels.map(([name, value]) => `${shownName(name)}=${shownName(value)}`).join(' ');
  return (
    <tr>
      <th scope="row">
        <span class="host-cell">
          <HostLink hostId={host.id} frozen={frozen} />
          {isDemo(host.labels) && <span class="badge">demo</span>}
          {frozen === undefined && <AlertBadge hostId={host.id} />}
        </span>
      </th>
      <td class="number">{formatValue(host.value, store.metric.unit)}</td>
      <td class={`status-text status-${status}`}>{status}</td>
      <td class="number">{store.ageOf(host)}</td>
      <td class="muted wide-only clipped" title={text}>
        {text}
      </td>
    </tr>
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
