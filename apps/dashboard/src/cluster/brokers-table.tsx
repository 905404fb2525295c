import type { JSX } from 'preact';
import { formatAge, formatValue } from '../format/units.ts';
import type { HostStatus } from '../fleet/host-status.ts';
import type { BrokerRow, BrokerState, Duty } from './broker-rows.ts';

/** Each broker state uses the colour of the corresponding host status. */
const LOOKS: Readonly<Record<BrokerState, HostStatus>> = {
  active: 'online',
  silent: 'late',
  maintenance: 'unknown',
  leaving: 'unknown',
  down: 'offline',
};

/** The table of brokers. */
export function BrokersTable({ rows }: { readonly rows: readonly BrokerRow[] }): JSX.Element {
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
            <th scope="col">Leads</th>
            <th scope="col">Votes</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row key={row.id} row={row} hasZones={hasZones} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Row({ row, hasZones }: { readonly row: BrokerRow; readonly hasZones: boolean }): JSX.Element {
  const { name, address, state, silentMs, zone, share, targetShare, isClusterLeader, duties } = row;
  const count = (...counted: readonly Duty[]): number =>
    duties.filter((duty) => counted.includes(duty)).length;
  const silence = `silent for ${formatAge(silentMs)}`;
  return (
    <tr>
      <th scope="row">
        <span class="broker-name">{name}</span>
        <small>{address}</small>
        {isClusterLeader && <small>cluster leader</small>}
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
      <td class="number">{count('leads')}</td>
      <td class="number">{count('leads', 'votes', 'leaves')}</td>
    </tr>
  );
}
