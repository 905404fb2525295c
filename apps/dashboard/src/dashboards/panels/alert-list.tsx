/** The panel of the current alerts, the most urgent first. It does not follow the time range. */
import { compileAlertFilter, type Panel, type Scope } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { labelPairs, toMatchers, type ActiveAlert } from '../../alerts/active-alerts.ts';
import { AlertSince } from '../../alerts/alert-marks.tsx';
import { alerts, isIncomplete, polledRules } from '../../alerts/alert-state.ts';
import { QueryNotes } from '../../chart/query-notes.tsx';
import { ALERTS } from '../../route.ts';
import { shownName, shownText } from '../../shell/shown-name.ts';
import { ViewLink } from '../../shell/view-link.tsx';
import { useBoard } from '../board-state.ts';
import { ErrorNote } from '../use-action.tsx';

const DEFAULT_LIMIT = 20;

export function AlertList({ panel, scope }: { readonly panel: Panel; readonly scope: Scope }): JSX.Element {
  const { frozen } = useBoard().time;
  const polled = polledRules.value;
  const limit = panel.alerts?.limit ?? DEFAULT_LIMIT;
  let found: ActiveAlert[];
  try {
    found = alerts.value.filter(compileAlertFilter(panel, scope));
  } catch (error) {
    return <ErrorNote error={error} />;
  }
  const isKnown = polled.value !== undefined && !isIncomplete.value;
  return (
    <>
      <QueryNotes polled={polled} warnings={polled.value?.warnings ?? []} />
      {frozen && <p class="muted">The list shows the present, not the selected time.</p>}
      {found.length === 0 && isKnown && <p class="panel-empty">No alerts</p>}
      <ul class="panel-alert-list">
        {found.slice(0, limit).map((alert) => (
          <AlertItem key={toMatchers(alert.labels).join()} alert={alert} />
        ))}
      </ul>
      {found.length > limit && <p class="muted">and {found.length - limit} more</p>}
    </>
  );
}

function AlertItem({ alert }: { readonly alert: ActiveAlert }): JSX.Element {
  const { alertname: _name, ...labels } = alert.labels;
  const { summary } = alert.annotations;
  return (
    <li class={`${alert.state} level-${alert.level}`}>
      <ViewLink to={{ ...ALERTS, find: labelPairs(alert.labels).join(' ') }}>
        {shownName(alert.rule.name)}
      </ViewLink>{' '}
      <AlertSince alert={alert} />
      {summary && <p>{shownText(summary)}</p>}
      <p class="muted">{shownText(labelPairs(labels).join(', '))}</p>
    </li>
  );
}
