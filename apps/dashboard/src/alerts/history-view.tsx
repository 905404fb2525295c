/** The page of past alerts and recent deliveries. The link in a notification opens it with a chart. */
import type { JSX } from 'preact';
import { PausedBar } from '../chart/paused-bar.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { shownSpan } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { formatInstant } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import { hasEnded, presentSeconds } from '../live/server-clock.ts';
import { formatRoute, navigate, type AlertsRoute } from '../route.ts';
import { FindField } from '../shell/find-field.tsx';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { hasWords, hostOf, labelPairs, toMatchers } from './active-alerts.ts';
import { AlertDetails } from './alert-details.tsx';
import { AlertTabs } from './alert-tabs.tsx';
import './alerts.css';
import { DeliveryList } from './delivery-list.tsx';
import { getHistory, type Period } from './history-api.ts';
import { RuleDialog } from './rule-dialogs.tsx';
import { usePages } from './use-pages.tsx';

const REFRESH_MS = 30_000;
const FIRST_PERIODS = 50;
/** A chart shows this much before and after its alert. */
const MARGIN_SECONDS = 1_800;
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
/** Such a search selects the alerts at the server. Other words narrow the loaded list. */
const MATCHERS = new RegExp(String.raw`^(?:(?:\w+|${QUOTED})(?:=~?|![=~])${QUOTED}[\s,]*)+$`);

export function AlertHistoryView({ route }: { readonly route: AlertsRoute }): JSX.Element {
  const { find, host, frozen, range } = route;
  const matchers = MATCHERS.test(find.trim()) ? find : '';
  const polled = usePolled(
    JSON.stringify([matchers, frozen ?? range]),
    (signal) => getHistory(shownSpan(route), matchers, signal),
    hasEnded(frozen) ? undefined : REFRESH_MS,
  );
  const { value: history } = polled;
  const periods = (history?.periods ?? []).filter(
    ({ labels }) =>
      (host === undefined || hostOf(labels) === host) &&
      (matchers !== '' || hasWords(find, labelPairs(labels))),
  );
  // The link of a period starts one margin before it, and its range may have later periods too.
  const linkedStart = frozen ? frozen.start + MARGIN_SECONDS : Infinity;
  const selected = periods.findLast(({ end }) => end > linkedStart) ?? periods[0];
  return (
    <main class="page" aria-busy={polled.loading}>
      <div class="page-head range-head">
        <div class="host-title">
          <h1>Alert history</h1>
          {history && <span class="muted">accurate to {formatAge(history.stepSeconds * 1_000)}</span>}
        </div>
        <RangeControls range={range} />
      </div>
      <RefusedTime />
      <div class="toolbar alert-filter">
        <AlertTabs route={route} />
        <FindField route={route} placeholder='Words, or matchers such as severity="critical"' />
        {host !== undefined && (
          <button type="button" class="button" onClick={() => navigate({ ...route, host: undefined })}>
            Show all hosts, not only <bdi>{shownName(host)}</bdi>
          </button>
        )}
      </div>
      <QueryNotes polled={polled} warnings={history?.warnings ?? []} />
      {matchers !== '' && history && selected && (
        <AlertDetails period={selected} stepSeconds={history.stepSeconds} route={route} />
      )}
      {history && <PeriodTable periods={periods} route={route} />}
      <DeliveryList />
      <PausedBar counts={false} />
      <RuleDialog />
    </main>
  );
}

function PeriodTable({
  periods,
  route,
}: {
  readonly periods: readonly Period[];
  readonly route: AlertsRoute;
}): JSX.Element {
  const { shown, more } = usePages(periods, FIRST_PERIODS, 'alerts');
  if (periods.length === 0)
    return (
      <p class="card no-alerts" role="status">
        {route.find === '' ? 'No alert fired in this time.' : 'No alert of this time matches the search.'}
      </p>
    );
  return (
    <section class="alert-list" aria-label="Past alerts">
      <div class="card table-card" tabIndex={0} role="group" aria-label="Periods">
        <table class="history-table period-table">
          <thead>
            <tr>
              <th scope="col">Alert</th>
              <th scope="col">Start</th>
              <th scope="col">Duration</th>
              <th scope="col">Labels</th>
            </tr>
          </thead>
          <tbody>
            {shown.map((period) => (
              <PeriodRow key={JSON.stringify(period)} period={period} route={route} />
            ))}
          </tbody>
        </table>
      </div>
      {more}
    </section>
  );
}

function PeriodRow({ period, route }: { readonly period: Period; readonly route: AlertsRoute }): JSX.Element {
  const { labels, start, end, isFiring } = period;
  const { alertname = '', ...others } = labels;
  const frozen = {
    start: start - MARGIN_SECONDS,
    end: Math.min(end + MARGIN_SECONDS, Math.ceil(presentSeconds())),
  };
  const chart = { ...route, find: toMatchers(labels).join(', '), frozen };
  return (
    <tr>
      <th scope="row">
        <a href={formatRoute(chart)} onClick={(event) => followLink(event, () => navigate(chart))}>
          {shownName(alertname)}
        </a>
      </th>
      <td>{formatInstant(start)}</td>
      <td>
        {formatAge((end - start) * 1_000)}
        {isFiring && ', ongoing'}
      </td>
      <td class="wide">
        <ul class="labels">
          {labelPairs(others).map((pair) => (
            <li key={pair}>{shownName(pair)}</li>
          ))}
        </ul>
      </td>
    </tr>
  );
}
