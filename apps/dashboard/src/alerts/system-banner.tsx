/** A line on every page while ringwatch itself has an alert, because the page may then be incomplete. */
import type { JSX } from 'preact';
import { ALERTS, formatRoute, navigate } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { needsAttention, type ActiveAlert } from './active-alerts.ts';
import { alerts } from './alert-state.ts';

const RULE_PREFIX = 'Ringwatch';

export function SystemBanner(): JSX.Element | null {
  const [first, ...others] = alerts.value.filter(isAboutRingwatch);
  if (first === undefined) return null;
  const to = { ...ALERTS, find: RULE_PREFIX };
  return (
    <div class={`banner system-banner note-${first.level === 'critical' ? 'error' : 'warn'}`} role="status">
      <span>
        <b>ringwatch needs attention.</b> <bdi>{first.annotations['summary'] ?? first.rule.name}</bdi>
      </span>
      <a class="button" href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
        {others.length === 0 ? 'Show the remedy' : `Show all ${others.length + 1}`}
      </a>
    </div>
  );
}

/** A large fleet nearly always has a target that is down. */
function isAboutRingwatch(alert: ActiveAlert): boolean {
  const { name } = alert.rule;
  return needsAttention(alert) && name.startsWith(RULE_PREFIX) && name !== 'RingwatchTargetDown';
}
