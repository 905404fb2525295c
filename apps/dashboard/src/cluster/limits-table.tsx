import type { ClientUse } from '@ringwatch/contracts';
import type { JSX } from 'preact';
import { formatValue } from '../format/units.ts';

const LIMITS: Readonly<Record<string, string>> = {
  reportsPerSecond: 'reports per second',
  samplesPerSecond: 'samples per second',
  newHostsPerHour: 'new hosts per hour',
  queries: 'concurrent queries',
  viewers: 'open pages',
};
/** Usage above this fraction of a limit is highlighted. */
const WARN_FRACTION = 0.8;

/** Shows each client's usage of its limits. */
export function LimitsTable({ limits }: { readonly limits: readonly ClientUse[] }): JSX.Element {
  return (
    <div class="card table-card" role="region" aria-label="Limits" tabIndex={0}>
      <table class="brokers">
        <caption class="visually-hidden">Limits of clients</caption>
        <thead>
          <tr>
            <th scope="col">Client</th>
            <th scope="col">Limit</th>
            <th scope="col">Usage</th>
          </tr>
        </thead>
        <tbody>
          {limits.map(({ client, name, limit, used, max }) => (
            <tr key={`${client} ${limit}`}>
              <th scope="row">
                <span class="broker-name">{name}</span>
                <small>{client}</small>
              </th>
              <td>
                {max.toLocaleString('en')} {LIMITS[limit] ?? limit}
              </td>
              <td class="number">
                <span class={used > max * WARN_FRACTION ? 'status-text status-late' : undefined}>
                  {formatValue(used / max, 'percent')}
                </span>
                <small>{formatValue(used, 'number')}</small>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
