/** The alerts about checks, which belong to no host. */
import type { JSX } from 'preact';
import type { Labels } from '../chart/prometheus-api.ts';
import { ALERTS, TARGETS } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { ViewLink } from '../shell/view-link.tsx';
import { checkOf, type ActiveAlert } from './active-alerts.ts';

const LISTED_MAX = 3;

/** Lists the most urgent alerts on the fleet's page. Each leads to its check in Targets. */
export function CheckAlerts({ alerts }: { readonly alerts: readonly ActiveAlert[] }): JSX.Element {
  return (
    <ul class="host-alerts" aria-label="Alerts about checks">
      {alerts.slice(0, LISTED_MAX).map(({ labels, annotations, rule, level }) => {
        const check = checkOf(labels) ?? '';
        return (
          <li key={JSON.stringify(labels)} class={`card alert-edge level-${level}`}>
            <ViewLink to={{ ...TARGETS, find: check }}>
              <bdi>{annotations['summary'] ?? shownName(`${rule.name}: ${check}`)}</bdi>
            </ViewLink>
          </li>
        );
      })}
      {alerts.length > LISTED_MAX && (
        <li>
          <ViewLink to={{ ...ALERTS, find: 'alertname=Check' }}>
            All {alerts.length} alerts about checks
          </ViewLink>
        </li>
      )}
    </ul>
  );
}

/** Opens the row of an alert's check in Targets. */
export function CheckLink({ labels }: { readonly labels: Labels }): JSX.Element | null {
  const check = checkOf(labels);
  if (check === undefined) return null;
  return (
    <ViewLink class="button" to={{ ...TARGETS, find: check }}>
      Show in Targets
    </ViewLink>
  );
}
