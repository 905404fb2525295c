import type { JSX } from 'preact';
import type { Column } from '../chart/columns.ts';
import { axisEnds } from '../format/axis.ts';
import { formatTimeAmong } from '../format/instant.ts';
import { formatAge, formatValue, type Unit } from '../format/units.ts';
import { presentSeconds } from '../live/server-clock.ts';
import type { Range, TimeSpan } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import type { Histories } from './histories.ts';
import { onsetOf, type Onset } from './onset.ts';
import type { RankedHost, Ranking } from './ranking.ts';
import { Sparkline } from './sparkline.tsx';
import { FUNCTION_TITLES } from './top-params.ts';

export interface TopTableProps {
  readonly ranking: Ranking;
  readonly histories: Histories | undefined;
  /** The hosts that are offline now. It is empty for a range in the past. */
  readonly offline: ReadonlySet<string>;
  /** True while a missing history may still arrive. */
  readonly isLoading: boolean;
  /** The time range of the links to the hosts. */
  readonly link: { readonly frozen: TimeSpan | undefined; readonly range: Range };
}

export function TopTable({ ranking, histories, offline, isLoading, link }: TopTableProps): JSX.Element {
  const { times = [], byHost = new Map<string, Column>() } = histories ?? {};
  const { unit, function: reducer } = ranking.query;
  const values = [...byHost.values()].flat().filter((value) => value !== null);
  const ends = axisEnds(Math.min(0, ...values), Math.max(0, ...values), 'number');
  const shift = formatAge(ranking.shiftSeconds * 1_000);
  return (
    <div class="card table-card">
      <table class="top-table" aria-label="Ranking">
        <thead>
          <tr>
            <th scope="col" class="rank">
              Rank
            </th>
            <th scope="col" class="change" title={`Places gained or lost in ${shift}`}>
              In {shift}
            </th>
            <th scope="col" class="host">
              Host
            </th>
            <th scope="col" class="value">
              {FUNCTION_TITLES[reducer]}
            </th>
            <th scope="col" class="history">
              History
            </th>
            <th scope="col" class="since">
              Since
            </th>
          </tr>
        </thead>
        <tbody>
          {ranking.hosts.map(({ hostId, value, gained }, rank) => {
            const column = byHost.get(hostId) ?? [];
            const onset = onsetOf(column);
            const mark = onset?.kind === 'shift' || onset?.kind === 'peak' ? onset.at : undefined;
            const isPast = reducer === 'last' && (offline.has(hostId) || onset?.kind === 'ended');
            return (
              <tr key={hostId}>
                <td class="rank">{rank + 1}</td>
                <td class="change">
                  <RankChange gained={gained} />
                </td>
                <th scope="row" class="host">
                  <HostLink hostId={hostId} {...link} />
                  {offline.has(hostId) && <span class="status-text status-offline"> offline</span>}
                </th>
                <td class="value" title={String(value)}>
                  {isPast && <span class="muted">was </span>}
                  {formatValue(value, unit)}
                </td>
                <td class="history">
                  <Sparkline column={column} ends={ends} mark={mark} label={summaryOf(column, unit)} />
                </td>
                <td class="since">
                  {onset ? (
                    <Since onset={onset} times={times} unit={unit} />
                  ) : (
                    <span class="muted">{isLoading ? 'Loading …' : 'No history yet'}</span>
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

function RankChange({ gained }: Pick<RankedHost, 'gained'>): JSX.Element {
  if (gained === 'new') return <span class="rank-up">new</span>;
  if (gained === undefined)
    return (
      <span class="muted" role="img" aria-label="no earlier ranking">
        ·
      </span>
    );
  if (gained === 0)
    return (
      <span class="muted" role="img" aria-label="unchanged">
        –
      </span>
    );
  const places = Math.abs(gained);
  return (
    <span
      class={gained > 0 ? 'rank-up' : 'muted'}
      role="img"
      aria-label={`${gained > 0 ? 'up' : 'down'} ${places}`}
    >
      {gained > 0 ? '▲' : '▼'} {places}
    </span>
  );
}

interface SinceProps {
  readonly onset: Onset;
  readonly times: readonly number[];
  readonly unit: Unit;
}

function Since({ onset, times, unit }: SinceProps): JSX.Element {
  const time = 'at' in onset ? (times[onset.at] as number) : 0;
  const clock = formatTimeAmong(time, time, presentSeconds());
  const [from, to] = ['from' in onset ? onset.from : 0, 'to' in onset ? onset.to : 0];
  const change = `from ${formatValue(from, unit)} to ${formatValue(to, unit)}`;
  const [event, detail] = {
    shift: [`${to > from ? 'Rose' : 'Fell'} at ${clock}`, change],
    trend: [to > from ? 'Rising' : 'Falling', change],
    peak: [`Spike at ${clock}`, `to ${formatValue(to, unit)}`],
    started: ['', `First value at ${clock}`],
    ended: [`No value after ${clock}`, ''],
    steady: ['', `Steady since ${clock}${time === times[0] ? ' or earlier' : ''}`],
    varying: ['', 'Varies, with no lasting change'],
  }[onset.kind];
  return (
    <>
      {event && <b>{event}</b>} <span class="muted">{detail}</span>
    </>
  );
}

function summaryOf(column: Column, unit: Unit): string {
  const values = column.filter((value) => value !== null);
  if (values.length === 0) return 'No history';
  const [low, high, last] = [Math.min(...values), Math.max(...values), values.at(-1)].map((value) =>
    formatValue(value, unit),
  );
  return `Between ${low} and ${high}, last ${last}`;
}
