/** The page of the firing and pending alerts, and of the rules. */
import type { JSX } from 'preact';
import { PausedBar } from '../chart/paused-bar.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { lastSeconds } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { formatTime } from '../format/units.ts';
import { navigate, RANGES, type AlertsRoute } from '../route.ts';
import { FindField } from '../shell/find-field.tsx';
import { shownName } from '../shell/shown-name.ts';
import { alertMatches, type ActiveAlert } from './active-alerts.ts';
import { AlertCard } from './alert-card.tsx';
import { alerts, isIncomplete, polledRules } from './alert-state.ts';
import './alerts.css';
import type { RuleGroup } from './rules-api.ts';
import { RulesTable } from './rules-table.tsx';

const ALERTS_MAX = 100;
/** Each chart polls two queries, so further charts load only on request. */
const CHARTS_MAX = 6;
const ERRORS_MAX = 5;
const STATES = [
  ['firing', 'Firing'],
  ['pending', 'Pending'],
] as const;

export function AlertsView({ route }: { readonly route: AlertsRoute }): JSX.Element {
  const { value: polled } = polledRules;
  const { value: listing, problem, atMs } = polled;
  const { find, host } = route;
  const matching = alerts.value.filter(
    (alert) => (host === undefined || alert.hostId === host) && alertMatches(alert, find),
  );
  return (
    <main class="page" aria-busy={listing === undefined && problem === undefined}>
      <div class="page-head range-head">
        <div class="host-title">
          <h1>Alerts</h1>
          {listing && <span class="muted">updated {formatTime(atMs / 1_000)}</span>}
        </div>
        <RangeControls route={route} span={() => route.frozen ?? lastSeconds(RANGES[route.range])} />
      </div>
      <RefusedTime />
      <Filter route={route} />
      <QueryNotes polled={polled} warnings={listing?.warnings ?? []} />
      {listing === undefined && problem === undefined && <p class="muted">Loading the alerts …</p>}
      {listing && (
        <>
          <RuleErrors groups={listing.groups} />
          {matching.length === 0 && !isIncomplete.value && (
            <p class="card no-alerts" role="status">
              {alerts.value.length === 0 ? 'No alert is firing or pending.' : 'No alert matches the filter.'}
            </p>
          )}
          <AlertLists matching={matching} route={route} />
          <RulesTable groups={listing.groups} find={find} />
        </>
      )}
      <PausedBar counts={false} />
    </main>
  );
}

function Filter({ route }: { readonly route: AlertsRoute }): JSX.Element {
  return (
    <div class="toolbar alert-filter">
      <FindField route={route} placeholder="Name, label=value or annotation" />
      {route.host !== undefined && (
        <button type="button" class="button" onClick={() => navigate({ ...route, host: undefined })}>
          Show all hosts, not only <bdi>{shownName(route.host)}</bdi>
        </button>
      )}
    </div>
  );
}

/** Broken and failing rules. They are above the alerts, because their alerts may be missing or outdated. */
function RuleErrors({ groups }: { readonly groups: readonly RuleGroup[] }): JSX.Element | null {
  const failing = groups.flatMap(({ rules }) => rules.filter(({ health }) => health === 'err'));
  if (failing.length === 0) return null;
  return (
    <div class="note note-error query-note" role="status">
      <b>{failing.length === 1 ? '1 rule is' : `${failing.length} rules are`} broken or failing.</b> Alerts
      may be missing or outdated.
      <ul>
        {failing.slice(0, ERRORS_MAX).map(({ name, lastError }, i) => (
          <li key={i}>
            {shownName(name)}: {lastError}
          </li>
        ))}
        {failing.length > ERRORS_MAX && <li>The table of rules shows the other errors.</li>}
      </ul>
    </div>
  );
}

interface AlertListsProps {
  readonly matching: readonly ActiveAlert[];
  readonly route: AlertsRoute;
}

function AlertLists({ matching, route }: AlertListsProps): JSX.Element {
  const shown = matching.slice(0, ALERTS_MAX);
  const charted = shown.slice(0, CHARTS_MAX);
  return (
    <>
      {matching.length > ALERTS_MAX && (
        <p class="note note-info">
          Only the first {ALERTS_MAX} of {matching.length} alerts are shown. Use Find to narrow the list.
        </p>
      )}
      {STATES.map(([state, title]) => {
        const count = matching.filter((alert) => alert.state === state).length;
        const cards = shown
          .filter((alert) => alert.state === state)
          .map((alert) => (
            <AlertCard
              key={JSON.stringify([alert.rule.query, alert.labels])}
              {...{ alert, route }}
              hasChart={charted.includes(alert)}
            />
          ));
        return (
          count > 0 && (
            <section key={state} class="alert-list" aria-label={title}>
              <h2>
                {title} <span class="muted">{count}</span>
              </h2>
              <ul>{cards}</ul>
            </section>
          )
        );
      })}
    </>
  );
}
