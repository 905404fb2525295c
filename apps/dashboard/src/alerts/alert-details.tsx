/** One alert of the history, with its annotations, its actions and its chart. */
import type { JSX } from 'preact';
import type { Labels } from '../chart/prometheus-api.ts';
import { usePolled } from '../chart/use-polled.ts';
import type { AlertsRoute } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { SYSTEM_JOB } from '../system/system-job.ts';
import { hostOf, toMatchers } from './active-alerts.ts';
import { AlertChart } from './alert-card.tsx';
import { AlertChangesLink } from './alert-changes-link.tsx';
import { AlertSince } from './alert-marks.tsx';
import { RoutingNote } from './alert-routing.tsx';
import { allAlerts, ruleChanges } from './alert-state.ts';
import { fillAnnotations } from './annotation-links.ts';
import { OtherAnnotations, RunbookLink, Summary } from './annotations.tsx';
import { CheckLink } from './check-alerts.tsx';
import { HostChartLink } from './host-chart-link.tsx';
import { EditRuleButton } from './rule-dialogs.tsx';
import { getRules, type AlertRule, type RuleListing } from './rules-api.ts';
import { MaySilence, SilenceButton, SilenceDialog } from './silence-dialog.tsx';
import { getSilences } from './silences-api.ts';

const CHART_HEIGHT = 220;

export interface AlertDetailsProps {
  readonly labels: Labels;
  /** Unix seconds. */
  readonly firedAt: number;
  readonly route: AlertsRoute;
}

export function AlertDetails({ labels, firedAt, route }: AlertDetailsProps): JSX.Element | null {
  const { value: listing } = usePolled(String(ruleChanges.value), getRules, undefined);
  const { value: silences } = usePolled('', getSilences, undefined);
  if (listing === undefined) return null;
  const rule = findRule(listing, labels);
  if (rule === undefined) return <p class="muted">The alert has no chart, because its rule was removed.</p>;
  const id = toMatchers(labels).join();
  const current = allAlerts.value.find(
    (alert) => alert.rule.name === rule.name && toMatchers(alert.labels).join() === id,
  );
  const annotations = current?.annotations ?? fillAnnotations(rule.annotations, labels);
  // The history cuts a period at the start of the displayed range.
  const activeAt = Math.min(firedAt - rule.duration, (current?.activeAtMs ?? Infinity) / 1_000);
  const hostId = labels['job'] === SYSTEM_JOB ? undefined : hostOf(labels);
  return (
    <MaySilence.Provider value={silences?.mayChange === true}>
      <section class="alert-list" aria-label="Selected alert">
        <h2>{shownName(rule.name)}</h2>
        <div class="card alert-text">
          <div class="alert-title">
            <Summary annotations={annotations} />
            {hostId !== undefined && <HostLink hostId={hostId} frozen={route.frozen} range={route.range} />}
            {current && <AlertSince alert={current} />}
          </div>
          {current && <RoutingNote alert={current} />}
          <OtherAnnotations annotations={annotations} />
          <div class="alert-actions">
            <HostChartLink annotations={annotations} frozen={route.frozen} />
            <CheckLink labels={labels} />
            <RunbookLink annotations={annotations} />
            <AlertChangesLink labels={labels} rule={rule} activeAt={activeAt} />
            {current?.isSilenced !== true && <SilenceButton labels={labels} text="Silence" />}
            <EditRuleButton rule={rule} text="Edit rule" />
          </div>
        </div>
        <AlertChart alert={{ rule, labels }} route={route} height={CHART_HEIGHT} />
      </section>
      <SilenceDialog />
    </MaySilence.Provider>
  );
}

/** Rules of one name differ in their labels. */
function findRule({ groups }: RuleListing, labels: Labels): AlertRule | undefined {
  const named = groups
    .flatMap(({ rules }) => rules)
    .filter((rule): rule is AlertRule => rule.type !== 'recording' && rule.name === labels['alertname']);
  const hasLabels = (rule: AlertRule): boolean =>
    Object.entries(rule.labels).every(([name, value]) => value.includes('{{') || labels[name] === value);
  return named.find(hasLabels) ?? named[0];
}
