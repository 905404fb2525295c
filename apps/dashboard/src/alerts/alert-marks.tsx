/** The small displays of alerts outside the Alerts view. */
import type { JSX } from 'preact';
import { formatTimeAmong } from '../format/instant.ts';
import { formatAge } from '../format/units.ts';
import { serverNowMs } from '../live/live-state.ts';
import { ALERTS, formatRoute, navigate } from '../route.ts';
import { withCarriedTime } from '../shell/carried-time.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { needsAttention, withholdingOf, type ActiveAlert } from './active-alerts.ts';
import { alerts, hostAlerts, isIncomplete, polledRules, useRulePolling } from './alert-state.ts';

const COUNT_MAX = 999;
/** The host page lists at most this many alerts. */
const HOST_ALERTS_MAX = 5;
/** A tooltip or a hover card names at most this many rules. */
const NAMES_MAX = 3;

/** The number of firing alerts, for the header. It is `?` while the alerts cannot be loaded. */
export function AlertCount(): JSX.Element | null {
  useRulePolling();
  const firing = alerts.value.filter(needsAttention);
  if (polledRules.value.problem !== undefined || (isIncomplete.value && firing.length === 0)) {
    return (
      <span class="alert-count level-info" title="The alerts cannot be loaded">
        ?<span class="visually-hidden"> unknown</span>
      </span>
    );
  }
  if (firing[0] === undefined) return null;
  return (
    <span class={`alert-count level-${firing[0].level}`}>
      {firing.length > COUNT_MAX ? `${COUNT_MAX}+` : firing.length}
      <span class="visually-hidden"> firing</span>
    </span>
  );
}

/** Lists the distinct names of some alerts. */
export function alertNames(some: readonly ActiveAlert[]): string {
  const names = [...new Set(some.map(({ rule }) => shownName(rule.name)))];
  const more = names.length - NAMES_MAX;
  return names.slice(0, NAMES_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** The number of a host's firing alerts, for the fleet table. */
export function AlertBadge({ hostId }: { readonly hostId: string }): JSX.Element | null {
  const firing = hostAlerts.value.get(hostId) ?? [];
  if (firing[0] === undefined) return null;
  return (
    <span class={`badge alert-badge level-${firing[0].level}`} title={alertNames(firing)}>
      {firing.length} {firing.length === 1 ? 'alert' : 'alerts'}
    </span>
  );
}

/** An alert's state, and when its condition became true. */
export function AlertSince({ alert }: { readonly alert: ActiveAlert }): JSX.Element {
  const { state, activeAtMs, resolvedAt } = alert;
  const now = serverNowMs();
  const timeOf = (ms: number): string => formatTimeAmong(ms / 1_000, ms / 1_000, now / 1_000);
  if (resolvedAt !== undefined)
    return <span class="muted">Resolved at {timeOf(Date.parse(resolvedAt))}</span>;
  return (
    <span class="muted">
      {state === 'firing' ? 'Firing, active' : 'Pending'} since {timeOf(activeAtMs)} (
      {formatAge(now - activeAtMs)}){withholdingOf(alert) && `, ${withholdingOf(alert)}`}
    </span>
  );
}

/** The current alerts of one host, for its page. */
export function HostAlerts({ hostId }: { readonly hostId: string }): JSX.Element | null {
  const own = alerts.value.filter((alert) => alert.hostId === hostId);
  if (own.length === 0) return null;
  const to = { ...withCarriedTime(ALERTS), host: hostId };
  const link = (text: string): JSX.Element => (
    <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
      {text}
    </a>
  );
  return (
    <ul class="host-alerts" aria-label="Current alerts">
      {own.slice(0, HOST_ALERTS_MAX).map((alert) => (
        <li key={JSON.stringify(alert.labels)} class={`card alert-edge ${alert.state} level-${alert.level}`}>
          {link(shownName(alert.rule.name))}
          <bdi>{alert.annotations['summary']}</bdi>
          <AlertSince alert={alert} />
        </li>
      ))}
      {own.length > HOST_ALERTS_MAX && <li>{link(`All ${own.length} alerts`)}</li>}
    </ul>
  );
}
