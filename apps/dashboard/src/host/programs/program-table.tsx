/** The programs, services and containers of a host, at the time under the cursor. */
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { shownPoint } from '../../chart/shown-point.ts';
import { topicAttributes } from '../../chart/topic-attributes.ts';
import { formatValue } from '../../format/units.ts';
import { navigate, type HostRoute, type TimeSpan } from '../../route.ts';
import { shownName } from '../../shell/shown-name.ts';
import type { ColumnReader } from '../column-reader.ts';
import type { ProgramColumn } from '../host-params.ts';
import { isResource, readRows, sortRows, type ProgramRow, type ProgramSeries } from './program-rows.ts';
import { RESOURCE_OF_TOPIC, RESOURCE_UNITS } from './resources.ts';
import { TimeSlider } from './time-slider.tsx';
import { useViewFlag } from '../../shell/use-view-option.ts';
import './programs.css';

const FIRST_ROWS = 10;
const TITLES: Readonly<Record<ProgramColumn, string>> = {
  name: 'Name',
  kind: 'Kind',
  user: 'User',
  cpu: 'CPU',
  memory: 'Memory',
  read: 'Disk read',
  written: 'Disk write',
};
const COLUMNS = Object.keys(TITLES) as ProgramColumn[];

export interface ProgramTableProps {
  readonly route: HostRoute;
  readonly series: readonly ProgramSeries[];
  readonly reader: ColumnReader;
  readonly span: TimeSpan;
}

export function ProgramTable({ route, series, reader, span }: ProgramTableProps): JSX.Element {
  const [showsAll, setShowsAll] = useViewFlag('all.programs');
  const order = route.sort ?? (route.chart && RESOURCE_OF_TOPIC[route.chart]) ?? 'cpu';
  const isReversed = route.options?.['reverse']?.[0] === order;
  const direction = isResource(order) === isReversed ? 'ascending' : 'descending';
  const at = shownPoint(reader, span);
  const rows = sortRows(readRows(series, reader.window, at), order, isReversed);
  const shown = showsAll ? rows : rows.slice(0, FIRST_ROWS);
  // A table that shrank with the cursor would move the charts below it away from the pointer.
  const mostRows = useRef(1);
  mostRows.current = Math.max(mostRows.current, rows.length);
  const reservedRows = showsAll ? mostRows.current : Math.min(FIRST_ROWS, mostRows.current);
  const sortBy = (column: ProgramColumn): void => {
    const reverse = column === order && !isReversed ? [column] : [];
    navigate({ ...route, sort: column, options: { ...route.options, reverse } }, 'replace');
  };
  return (
    <section class="card programs" aria-labelledby="programs-title" {...topicAttributes('programs')}>
      <header>
        <h2 id="programs-title">Programs, services and containers</h2>
        <TimeSlider reader={reader} span={span} at={at} />
      </header>
      <div class="program-rows" style={{ '--rows': reservedRows }}>
        <table>
          <thead>
            <tr>
              {COLUMNS.map((column) => (
                <th key={column} scope="col" class={column} aria-sort={column === order ? direction : 'none'}>
                  <button type="button" class="sort" onClick={() => sortBy(column)}>
                    {TITLES[column]}
                    <span aria-hidden="true">
                      {column === order && (direction === 'ascending' ? '\u00a0▲' : '\u00a0▼')}
                    </span>
                  </button>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => (
              <Row key={row.id} row={row} />
            ))}
            {rows.length === 0 && (
              <tr>
                <td class="muted">No data at this time.</td>
              </tr>
            )}
          </tbody>
        </table>
      </div>
      <footer>
        <p class="muted">
          CPU is a share of one core. Services and containers include their programs and their page cache. I/O
          is unavailable if the agent may not read it, and for idle services and containers.
        </p>
        {mostRows.current > FIRST_ROWS && (
          <button type="button" class="button" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? `Show the first ${FIRST_ROWS}` : `Show all ${rows.length}`}
          </button>
        )}
      </footer>
    </section>
  );
}

function Row({ row }: { readonly row: ProgramRow }): JSX.Element {
  const name = shownName(row.name);
  const user = row.user === undefined ? undefined : shownName(row.user);
  const hasIo = row.read !== undefined || row.written !== undefined;
  const resources = hasIo ? (['cpu', 'memory', 'read', 'written'] as const) : (['cpu', 'memory'] as const);
  return (
    <tr>
      <th
        scope="row"
        class="name"
        title={row.alias === undefined ? name : `${name} (${shownName(row.alias)})`}
      >
        <bdi>{name}</bdi>
        <span class="muted owner">
          {shownName(row.kind)}
          {user && `, ${user}`}
        </span>
      </th>
      <td class="kind muted">{shownName(row.kind)}</td>
      <td class="user" title={user}>
        {user ?? '–'}
      </td>
      {resources.map((resource) => (
        <td key={resource} class={resource}>
          {formatValue(row[resource], RESOURCE_UNITS[resource])}
        </td>
      ))}
      {!hasIo && (
        <td colSpan={2} class="unavailable muted">
          unavailable
        </td>
      )}
    </tr>
  );
}
