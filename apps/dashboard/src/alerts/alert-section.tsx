/** The alerts of one state, grouped by the name and the labels of their rule. */
import type { JSX } from 'preact';
import type { Labels } from '../chart/prometheus-api.ts';
import type { AlertsRoute } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { needsAttention, withholdingOf, type ActiveAlert } from './active-alerts.ts';
import { AlertCard } from './alert-card.tsx';
import { describeSource } from './alert-routing.tsx';
import { SilenceButton } from './silence-dialog.tsx';
import { usePages } from './use-pages.tsx';
import { useViewText } from '../shell/use-view-option.ts';

interface SectionProps {
  readonly title: string;
  readonly alerts: readonly ActiveAlert[];
  readonly route: AlertsRoute;
}

interface GroupProps extends Omit<SectionProps, 'title'> {
  readonly startsOpen: boolean;
}

const FIRST_GROUPS = 25;
const FIRST_ALERTS = 10;
/** The first groups start open if they have few alerts. */
const OPEN = { groups: 3, alerts: 3 };
/** Each chart polls two queries, so further charts of a group load only on request. */
const CHARTS_MAX = 2;
const NAMED_HOSTS_MAX = 4;

export function AlertSection({ title, alerts, route }: SectionProps): JSX.Element | null {
  const groups = Map.groupBy(alerts, ({ rule }) => JSON.stringify([rule.name, rule.labels]));
  const { shown, more } = usePages([...groups], FIRST_GROUPS, 'rules');
  if (groups.size === 0) return null;
  const isSearched = groups.size === 1 && (route.find !== '' || route.host !== undefined);
  const startsOpen = (members: readonly ActiveAlert[], position: number): boolean =>
    isSearched || (position < OPEN.groups && members.length <= OPEN.alerts && members.some(needsAttention));
  return (
    <section class="alert-list" aria-label={title}>
      <h2>
        {title} <span class="muted">{alerts.length}</span>
      </h2>
      <ul>
        {shown.map(([key, members], i) => (
          <AlertGroup key={key} alerts={members} route={route} startsOpen={startsOpen(members, i)} />
        ))}
      </ul>
      {more}
    </section>
  );
}

function AlertGroup({ alerts, route, startsOpen }: GroupProps): JSX.Element {
  const { shown, more } = usePages(alerts, FIRST_ALERTS, 'alerts');
  const first = alerts[0] as ActiveAlert;
  const { rule, state, level, labels, inhibitedBy } = first;
  const [chosen, setChosen] = useViewText(`open.${state}.${rule.name}.${rule.labels?.['severity'] ?? ''}`);
  const isOpen = chosen === '' ? startsOpen : chosen === 'true';
  const withholding = withholdingOf(first);
  const isQuiet = state === 'resolved' || withholding === 'silenced';
  const cause =
    withholding === 'inhibited' && inhibitedBy ? [`inhibited by ${describeSource(inhibitedBy)}`] : [];
  return (
    <li class={`card alert-group alert-edge ${state} level-${isQuiet ? 'info' : level}`}>
      <div class="alert-group-head">
        <h3>
          <button type="button" aria-expanded={isOpen} onClick={() => setChosen(String(!isOpen), 'replace')}>
            {shownName(rule.name)} <span class="muted">{alerts.length}</span>
          </button>
        </h3>
        {labels['severity'] && <span class="badge alert-badge">{shownName(labels['severity'])}</span>}
        {!isOpen && state !== 'resolved' && alerts.every(({ isUnrouted }) => isUnrouted) && (
          <span class="badge">no receiver</span>
        )}
        <bdi class="muted alert-preview">
          {!isOpen && [...cause, ...fixedLabelsOf(first), previewOf(alerts)].join(' · ')}
        </bdi>
        {!isQuiet && (alerts.length > 1 || !isOpen) && (
          <SilenceButton labels={sharedLabels(alerts)} text={alerts.length > 1 ? 'Silence all' : 'Silence'} />
        )}
      </div>
      {isOpen && (
        <ul>
          {shown.map((alert, i) => (
            <AlertCard
              key={JSON.stringify([alert.rule.query, alert.labels])}
              {...{ alert, route }}
              hasChart={i < CHARTS_MAX}
            />
          ))}
        </ul>
      )}
      {isOpen && more}
    </li>
  );
}

/** Labels such as `team` tell rules of one name apart. */
function fixedLabelsOf({ rule, labels }: ActiveAlert): string[] {
  const fixed = Object.entries(rule.labels).filter(
    ([name, value]) => name !== 'severity' && labels[name] === value,
  );
  return fixed.map(([name, value]) => shownName(`${name}=${value}`));
}

function previewOf(alerts: readonly ActiveAlert[]): string {
  const hosts = [...new Set(alerts.flatMap(({ hostId }) => hostId ?? []))];
  const { annotations } = alerts[0] as ActiveAlert;
  const summary = annotations['summary'] || annotations['description'] || annotations['message'];
  if (hosts.length < 2 && summary) return summary;
  const others = hosts.length - NAMED_HOSTS_MAX;
  const names = hosts.slice(0, NAMED_HOSTS_MAX).map((host) => shownName(host));
  return names.join(', ') + (others > 0 ? ` and ${others} more` : '');
}

function sharedLabels(alerts: readonly ActiveAlert[]): Labels {
  const pairs = Object.entries(alerts[0]?.labels ?? {});
  return Object.fromEntries(
    pairs.filter(([name, value]) => alerts.every(({ labels }) => labels[name] === value)),
  );
}
