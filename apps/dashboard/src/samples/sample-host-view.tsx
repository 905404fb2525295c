/** The page of a host that has samples and no reports. */
import type { JSX } from 'preact';
import { HostAlerts } from '../alerts/alert-marks.tsx';
import { PausedBar } from '../chart/paused-bar.tsx';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { FaultList } from '../host/health/fault-list.tsx';
import { HealthSection } from '../host/health/health-section.tsx';
import { exporterSource } from '../host/health/machine-source.ts';
import { useHealth } from '../host/health/use-health.ts';
import { HostActions } from '../host/host-actions.tsx';
import { HostServices } from '../host/host-services.tsx';
import { LinkedChart } from '../host/linked-chart.tsx';
import { brokerOutage } from '../live/live-state.ts';
import type { KnownHost } from '../live/rest.ts';
import type { HostRoute } from '../route.ts';
import { shownName } from '../shell/shown-name.ts';
import { SampleAge } from './sample-age.tsx';
import { SeriesCharts } from './series-charts.tsx';
import { useHostMetrics } from './use-host-metrics.ts';

export interface SampleHostViewProps {
  readonly route: HostRoute;
  readonly host: KnownHost;
}

export function SampleHostView({ route, host }: SampleHostViewProps): JSX.Element {
  const metrics = useHostMetrics(route, 'samples');
  const health = useHealth(route, [exporterSource(metrics.byName, metrics.window)], host.lastSeen);
  return (
    <main class="page">
      <div class="page-head range-head">
        <div class="host-title">
          <h1 dir="auto">{shownName(route.hostId)}</h1>
          {host.status === 'offline' && !brokerOutage.value && (
            <b class="status-text status-offline">offline</b>
          )}
          <span class="muted">
            last samples received <SampleAge host={host} />
          </span>
        </div>
        <RangeControls range={route.range} />
      </div>
      <div class="host-bar">
        <HostActions hostId={route.hostId} />
      </div>
      <RefusedTime />
      {route.chart && !metrics.polled.loading && <LinkedChart topic={route.chart} />}
      <FaultList route={route} health={health} />
      <HostAlerts hostId={route.hostId} />
      <HostServices route={route} />
      <SeriesCharts route={route} metrics={metrics}>
        <HealthSection route={route} health={health} />
      </SeriesCharts>
      <PausedBar counts={false} />
    </main>
  );
}
