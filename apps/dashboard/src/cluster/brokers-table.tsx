import type { JSX } from 'preact';
import { formatAge, formatValue } from '../format/units.ts';
import type { HostStatus } from '../fleet/host-status.ts';
import { partitionsWith, type BrokerRow } from './broker-rows.ts';
import type { BrokerState } from './cluster-health.ts';
import { colourOf } from './ring-layout.ts';

/** Each broker state uses the colour of the corresponding host status. */
const LOOKS: Readonly<Record<BrokerState, HostStatus>> = {
  active: 'online',
  silent: 'late',
  maintenance: 'unknown',
  leaving: 'unknown',
  down: 'offline',
};

export interface BrokerSelection {
  readonly rows: readonly BrokerRow[];
  /** The broker that the ring highlights. */
  readonly selected: BrokerRow | undefined;
  /** An empty id clears the selection. */
  readonly onSelect: (id: string) => void;
}

/** The table of brokers, which is also the legend of the ring. */
export function BrokersTable(props: BrokerSelection): JSX.Element {
  const { rows } = props;
  const hasZones = rows.some(({ zone }) => zone !== '');
  return (
    <div class="card table-card" role="region" aria-label="Brokers" tabIndex={0}>
      <table class="brokers">
        <caption class="visually-hidden">Brokers</caption>
        <thead>
          <tr>
            <th scope="col">Broker</th>
            <th scope="col">State</th>
            {hasZones && <th scope="col">Zone</th>}
            <th scope="col">Share of hosts</th>
            <th scope="col">CPU cores</th>
            <th scope="col">Data size</th>
            <th scope="col">Leads</th>
            <th scope="col">Votes</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row key={row.id} {...props} row={row} hasZones={hasZones} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface RowProps extends BrokerSelection {
  readonly row: BrokerRow;
  readonly hasZones: boolean;
}

function Row({ rows, row, selected, onSelect, hasZones }: RowProps): JSX.Element {
  const { id, name, address, state, silentMs, zone, share, targetShare, isClusterLeader, load } = row;
  const silence = `silent for ${formatAge(silentMs)}`;
  const isSelected = row === selected;
  const colour = colourOf(rows, id);
  return (
    <tr class={isSelected ? 'selected' : undefined}>
      <th scope="row">
        <button
          type="button"
          class="broker-name"
          title="Highlight on the ring"
          aria-pressed={isSelected}
          onClick={() => onSelect(isSelected ? '' : id)}
        >
          {colour !== undefined && <span class="broker-colour" style={{ background: colour }} />}
          {name}
        </button>
        <small>{address}</small>
        {isClusterLeader && <small>control leader</small>}
      </th>
      <td>
        <span class={`status-text status-${LOOKS[state]}`}>{state === 'silent' ? silence : state}</span>
        {state === 'down' && <small>{silence}</small>}
      </td>
      {hasZones && <td>{zone || '–'}</td>}
      <td class="number">
        {formatValue(share, 'percent')}
        <small>target {formatValue(targetShare, 'percent')}</small>
      </td>
      <td class="number">{load?.cpuCores.toFixed(2) ?? '–'}</td>
      <td class="number">{formatValue(diskBytesOf(row), 'bytes')}</td>
      <td class="number">{partitionsWith(row, 'leads').length}</td>
      <td class="number">{partitionsWith(row, 'leads', 'votes', 'leaves').length}</td>
    </tr>
  );
}

function diskBytesOf({ load }: BrokerRow): number | undefined {
  return load?.replicas.reduce((sum, { historyBytes }) => sum + historyBytes, load.logBytes);
}
