/** The page of ringwatch's own metrics. */
import { Fragment, type JSX } from 'preact';
import { rateWindow, stepFor } from '@ringwatch/dashboards';
import { PausedBar } from '../chart/paused-bar.tsx';
import { queryInstant } from '../chart/prometheus-api.ts';
import { QueryChart } from '../chart/query-chart.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { refreshMsFor, shownSpan } from '../chart/query-steps.ts';
import { RangeControls } from '../chart/range-controls.tsx';
import { RefusedTime } from '../chart/refused-time.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { BackupAges } from '../cluster/backup-ages.tsx';
import { getCluster } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { secondsOfRange, type SystemRoute, type TimeSpan } from '../route.ts';
import { HealthFindings } from './health-findings.tsx';
import { systemSections, systemSelector } from './system-charts.ts';
import { SYSTEM_JOB } from './system-job.ts';

/** The interval at which processes report their own metrics. */
const REPORT_SECONDS = 15;
const CHART_HEIGHT = 150;
const BACKUPS_REFRESH_MS = 10_000;

export function SystemView({ route }: { readonly route: SystemRoute }): JSX.Element {
  const { rights } = viewer.value;
  const span = (): TimeSpan => shownSpan(route);
  const mayRead = rights.includes('read:*');
  return (
    <main class="page">
      <div class="page-head range-head">
        <div class="host-title">
          <h1>System</h1>
          <span class="muted">Metrics of brokers, gateways and config-sync</span>
        </div>
        {mayRead && <RangeControls range={route.range} />}
      </div>
      <RefusedTime />
      <HealthFindings />
      {mayRead && <Backups />}
      {mayRead && <SystemCharts route={route} span={span} />}
      {!mayRead && rights.length > 0 && (
        <p class="note note-info query-note" role="status">
          <b>Your token is limited to some hosts.</b> The metrics of ringwatch itself require the right{' '}
          <code>read:*</code>.
        </p>
      )}
      <PausedBar counts={false} />
    </main>
  );
}

function Backups(): JSX.Element {
  const { value } = usePolled('backups', (signal) => getCluster(signal), BACKUPS_REFRESH_MS);
  return <BackupAges backups={value?.backups} />;
}

function SystemCharts({ route, span }: { readonly route: SystemRoute; span(): TimeSpan }): JSX.Element {
  const { start, end } = span();
  const seconds = Math.ceil(end - start);
  const step = stepFor(seconds);
  const refreshMs = refreshMsFor(Math.max(step, REPORT_SECONDS));
  const window = rateWindow(step, REPORT_SECONDS);
  const anySeries = `count(last_over_time(${systemSelector('ringwatch_ready')}[${rateWindow(seconds)}]))`;
  const polled = usePolled(
    JSON.stringify(route.frozen ?? route.range),
    (signal) => queryInstant(anySeries, span().end, 1, signal),
    route.frozen ? undefined : refreshMs,
  );
  const { value, loading } = polled;
  if (value === undefined || value.series.length === 0) {
    return (
      <>
        <QueryNotes polled={polled} warnings={value?.warnings ?? []} />
        {loading ? <p class="muted">Loading …</p> : value && <NoSeries />}
      </>
    );
  }
  return (
    <>
      {systemSections(window).map(([title, charts]) => (
        <Fragment key={title}>
          <h2>{title}</h2>
          <div class="charts main">
            {charts.map((chart) => (
              <QueryChart
                key={chart.id}
                {...chart}
                height={CHART_HEIGHT}
                rangeSeconds={secondsOfRange(route.range)}
                refreshMs={refreshMs}
              />
            ))}
          </div>
        </Fragment>
      ))}
    </>
  );
}

function NoSeries(): JSX.Element {
  return (
    <p class="note note-info query-note" role="status">
      <b>
        This range has no series with <code>job="{SYSTEM_JOB}"</code>.
      </b>{' '}
      Brokers, gateways and config-sync report their metrics every {REPORT_SECONDS} s. If none appear, check
      that the processes do not run with{' '}
      <code>--self-report-interval-ms 0 (RINGWATCH_SELF_REPORT_INTERVAL_MS=0)</code>.
    </p>
  );
}
