import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Labels } from '../chart/prometheus-api.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { formatTimeAmong } from '../format/instant.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { secondsOfRange, type AlertsRoute } from '../route.ts';
import { HostLink } from '../shell/host-link.tsx';
import { shownName } from '../shell/shown-name.ts';
import { SYSTEM_JOB } from '../system/system-job.ts';
import { labelPairs, type ActiveAlert } from './active-alerts.ts';
import { AlertChangesLink } from './alert-changes-link.tsx';
import { AlertSince } from './alert-marks.tsx';
import { alertQueries } from './alert-queries.ts';
import { AlertmanagerLink, forwardedMatchersOf, RoutingNote } from './alert-routing.tsx';
import { OtherAnnotations, RunbookLink, Summary } from './annotations.tsx';
import { CheckLink } from './check-alerts.tsx';
import { HostChartLink } from './host-chart-link.tsx';
import { EditRuleButton } from './rule-dialogs.tsx';
import type { ChartedRule } from './rules-api.ts';
import { SilenceButton } from './silence-dialog.tsx';

/** A chart of a longer expression has the name of the rule as its title. */
const TITLE_LENGTH_MAX = 200;

export interface AlertCardProps {
  readonly alert: ActiveAlert;
  readonly route: AlertsRoute;
  /** False if the chart loads only on request. */
  readonly hasChart: boolean;
}

const CHART_HEIGHT = 130;
/** The palette's red, which is drawn dashed. */
const THRESHOLD_COLOUR = 9;

/** One alert with its annotations, labels and chart. */
export function AlertCard({ alert, route, hasChart }: AlertCardProps): JSX.Element {
  const [isRequested, setRequested] = useState(false);
  const { rule, state, level, hostId, annotations } = alert;
  const showsChart = hasChart || isRequested;
  const firesAt = alert.activeAtMs / 1_000 + rule.duration;
  const { alertname: _name, ...labels } = alert.labels;
  return (
    <li class={`alert-card ${state} level-${level}`}>
      <div class="alert-text">
        <div class="alert-title">
          <Summary annotations={annotations} />
          {hostId !== undefined && labels['job'] !== SYSTEM_JOB && (
            <HostLink hostId={hostId} frozen={route.frozen} range={route.range} />
          )}
        </div>
        <p>
          <AlertSince alert={alert} />
          {state === 'pending' && (
            <span class="muted">, fires at {formatTimeAmong(firesAt, firesAt, presentSeconds())}</span>
          )}
        </p>
        <RoutingNote alert={alert} />
        <OtherAnnotations annotations={annotations} />
        <ul class="labels" aria-label="Labels">
          {labelPairs(labels).map((pair) => (
            <li key={pair}>{shownName(pair)}</li>
          ))}
        </ul>
        <div class="alert-actions">
          <HostChartLink annotations={annotations} frozen={route.frozen} />
          <CheckLink labels={alert.labels} />
          <RunbookLink annotations={annotations} />
          <AlertChangesLink labels={alert.labels} rule={rule} activeAt={alert.activeAtMs / 1_000} />
          {!showsChart && rule.query !== '' && (
            <button type="button" class="button" onClick={() => setRequested(true)}>
              Show chart
            </button>
          )}
          {state !== 'resolved' && alert.isSilenced !== true && (
            <SilenceButton labels={alert.labels} text="Silence" />
          )}
          <EditRuleButton rule={rule} text="Edit rule" />
          {alert.isForwarded && <AlertmanagerLink matchers={forwardedMatchersOf(alert)} />}
        </div>
      </div>
      {showsChart && rule.query !== '' && <AlertChart alert={alert} route={route} />}
    </li>
  );
}

export function AlertChart({
  alert: { rule, labels },
  route,
  height = CHART_HEIGHT,
}: {
  readonly alert: { readonly rule: ChartedRule; readonly labels: Labels };
  readonly route: AlertsRoute;
  readonly height?: number;
}): JSX.Element {
  const id = labelPairs(labels).join(' ');
  const { title, value, threshold, unit } = useMemo(() => alertQueries(rule, labels), [rule, id]);
  const limit = threshold === undefined ? [] : [{ expr: threshold, legend: 'threshold' }];
  return (
    <QueryChart
      id={id}
      label={`Chart of ${id}`}
      title={title.length > TITLE_LENGTH_MAX ? rule.name : title.replaceAll(/\s+/g, ' ')}
      unit={unit}
      height={height}
      rangeSeconds={secondsOfRange(route.range)}
      queries={[
        { expr: value, legend: 'value' },
        ...limit.map((query) => ({ ...query, colour: THRESHOLD_COLOUR })),
      ]}
    />
  );
}
