/** One alert of the history, with its annotations, its actions and its chart. */
import type { JSX } from 'preact';
import { usePolled } from '../chart/use-polled.ts';
import { ErrorNote } from '../dashboards/use-action.tsx';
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
import { OtherAnnotations, RunbookLink, Summary } from './annotations.tsx';
import { CheckLink } from './check-alerts.tsx';
import { getPastAlert, type Period } from './history-api.ts';
import { HostChartLink } from './host-chart-link.tsx';
import { EditRuleButton } from './rule-dialogs.tsx';
import { MaySilence, SilenceButton, SilenceDialog } from './silence-dialog.tsx';
import { getSilences } from './silences-api.ts';

const CHART_HEIGHT = 220;
/** A live range moves the start of a period that it cuts. */
const RELOAD_SECONDS = 60;
const CURRENT_RULE = 'The text and the chart use the current rule, which may have changed since this alert.';
const UNKNOWN_RULE = 'The alert has no text or chart, because its rule is no longer known.';

export interface AlertDetailsProps {
  readonly period: Period;
  /** The precision of the period's times. */
  readonly stepSeconds: number;
  readonly route: AlertsRoute;
}

export function AlertDetails({ period, stepSeconds, route }: AlertDetailsProps): JSX.Element | null {
  const { labels, start, end, isFiring } = period;
  const id = toMatchers(labels).join();
  const firedAt = Math.min(end, start + stepSeconds);
  const { value: past, problem } = usePolled(
    JSON.stringify([id, Math.floor(firedAt / RELOAD_SECONDS), ruleChanges.value]),
    (signal) => getPastAlert(id, firedAt, signal),
    undefined,
  );
  const { value: silences } = usePolled('', getSilences, undefined);
  if (past === undefined) return <ErrorNote error={problem} />;
  const { rule, isPastRule } = past;
  // The alert may have fired again since the displayed range.
  const current = allAlerts.value.find(
    (alert) => isFiring && alert.activeAtMs <= end * 1_000 && toMatchers(alert.labels).join() === id,
  );
  const { annotations } = current ?? past;
  // The history cuts a period at the start of the displayed range.
  const activeAt = Math.min(start - (rule?.duration ?? 0), (current?.activeAtMs ?? Infinity) / 1_000);
  const hostId = labels['job'] === SYSTEM_JOB ? undefined : hostOf(labels);
  return (
    <MaySilence.Provider value={silences?.mayChange === true}>
      <section class="alert-list" aria-label="Selected alert">
        <h2>{shownName(labels['alertname'] ?? '')}</h2>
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
            {rule && <AlertChangesLink labels={labels} rule={rule} activeAt={activeAt} />}
            {current?.isSilenced !== true && <SilenceButton labels={labels} text="Silence" />}
            {rule && <EditRuleButton rule={rule} text="Edit rule" />}
          </div>
        </div>
        {rule && <AlertChart alert={{ rule, labels }} route={route} height={CHART_HEIGHT} />}
        {!isPastRule && <p class="muted">{rule ? CURRENT_RULE : UNKNOWN_RULE}</p>}
      </section>
      <SilenceDialog />
    </MaySilence.Provider>
  );
}
