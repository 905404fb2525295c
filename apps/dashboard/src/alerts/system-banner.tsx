/** A line on every page while ringwatch itself has an alert, because the page may then be incomplete. */
import type { JSX } from 'preact';
import { ALERTS, formatRoute, navigate } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { SYSTEM_RULE_PREFIX, systemAlerts } from './alert-state.ts';

export function SystemBanner(): JSX.Element | null {
  const [first, ...others] = systemAlerts.value;
  if (first === undefined) return null;
  const to = { ...ALERTS, find: SYSTEM_RULE_PREFIX };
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
