import type { JSX } from 'preact';
import { toMatchers } from '../alerts/active-alerts.ts';
import type { AlertPeriod } from '../alerts/alert-periods.ts';
import { formatTimeAmong } from '../format/instant.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { ALERT_HISTORY, formatRoute, navigate, rangeOfSeconds, route, type TimeSpan } from '../route.ts';
import { followLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';

const NAMED_MAX = 3;

export interface ChartAlertsProps {
  readonly periods: readonly AlertPeriod[];
  readonly span: TimeSpan;
  /** True if the chart has several hosts. */
  readonly namesHosts: boolean;
}

/** Names the newest alerts that a chart marks. Each name opens the alert's history over the same time. */
export function ChartAlerts({ periods, span, namesHosts }: ChartAlertsProps): JSX.Element | null {
  if (periods.length === 0) return null;
  const { frozen, compare } = route.value;
  const history = { ...ALERT_HISTORY, frozen, compare, range: rangeOfSeconds(span.end - span.start) };
  return (
    <ul class="chart-alerts" aria-label="Marked alerts">
      {periods.slice(0, NAMED_MAX).map(({ name, labels, hostId, level, start }, index) => {
        const to = { ...history, find: toMatchers(labels).join(', ') };
        return (
          <li key={index} data-level={level}>
            <a href={formatRoute(to)} onClick={(event) => followLink(event, () => navigate(to))}>
              {shownName(name)}
              {namesHosts && ` on ${shownName(hostId)}`}{' '}
              {start > span.start
                ? `from ${formatTimeAmong(start, span.start, presentSeconds())}`
                : 'from earlier'}
            </a>
          </li>
        );
      })}
      {periods.length > NAMED_MAX && <li>and {periods.length - NAMED_MAX} more</li>}
    </ul>
  );
}

/** Names the alerts that fired at `time`, for a tooltip. */
export function AlertsAt({
  periods,
  time,
}: Pick<ChartAlertsProps, 'periods'> & { readonly time: number }): JSX.Element | null {
  const firing = periods.filter(({ start, end }) => start <= time && time <= end);
  if (firing.length === 0) return null;
  return (
    <ul class="chart-alerts">
      {firing.slice(0, NAMED_MAX).map(({ name, hostId, level }, index) => (
        <li key={index} data-level={level}>
          {shownName(name)} on {shownName(hostId)}
        </li>
      ))}
      {firing.length > NAMED_MAX && <li>and {firing.length - NAMED_MAX} more</li>}
    </ul>
  );
}
